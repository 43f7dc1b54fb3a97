#pragma once

#include <condition_variable>
#include <cstddef>
#include <list>
#include <memory>
#include <mutex>

namespace orrery::storage {

/// Limits the bytes that have been read for the loops, but not yet taken by them. Otherwise the readers of
/// large values would keep all cores busy, and a loop would get hundreds of megabytes in one turn. Usable on
/// any thread.
class ReadRoom {
 public:
  /// The bytes of one group of reads. They take room until this object is destroyed.
  class Claim {
   public:
    explicit Claim(std::shared_ptr<ReadRoom> room);
    ~Claim();
    Claim(const Claim&) = delete;
    Claim& operator=(const Claim&) = delete;

    /// The oldest claim always has room, so the claims cannot all wait. So does a small one.
    bool HasRoom() const;
    void AwaitRoom() const;
    void Add(size_t bytes);

   private:
    bool HasRoomLocked() const;

    const std::shared_ptr<ReadRoom> room_;
    std::list<size_t>::iterator bytes_;
  };

  explicit ReadRoom(size_t bytes_max) : bytes_max_(bytes_max) {}
  /// Ends all waiting, now and later.
  void Lift();

 private:
  std::mutex mutex_;  // guards the members below
  std::condition_variable has_shrunk_;
  size_t bytes_max_;
  size_t bytes_ = 0;
  std::list<size_t> claims_;  // the oldest is first
};

}  // namespace orrery::storage
