#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "orrery/storage/rocks_database.h"
#include "storage/rocks/damage/rocks_rescue.h"

namespace orrery::storage {

/// Regularly reads all table files and verifies their checksums, so that damage is found while other
/// nodes still have the data. It has its own thread, reads one file at a time at a limited rate, and
/// bypasses all caches.
class RocksScrubber {
 public:
  struct Hooks {
    std::function<std::vector<TableFile>()> list;
    std::function<Status(const TableFile&)> check;
    /// Called on the scrubber's thread when a file of the database is damaged.
    std::function<void(const TableFile&, const Status&)> on_damage;
  };
  explicit RocksScrubber(Hooks hooks);
  ~RocksScrubber();
  RocksScrubber(const RocksScrubber&) = delete;
  RocksScrubber& operator=(const RocksScrubber&) = delete;

  /// Ends the thread once the current file is read. No hook is called afterwards. Must be called only once.
  void Stop();
  /// Changes the settings. An interval of 0 turns the scrubber off. May be called on any thread.
  void Set(const ScrubOptions& options);
  /// Starts a pass now, at full speed, even if the scrubber is off. For when a read has found damage. May be
  /// called on any thread.
  void Hurry();
  void AddNumbers(std::map<std::string, uint64_t>* out) const;

 private:
  using Clock = std::chrono::steady_clock;
  void Run();
  void Pass(std::unique_lock<std::mutex>* lock);

  const Hooks hooks_;
  mutable std::mutex mutex_;  // guards all members below except the thread
  std::condition_variable wake_;
  ScrubOptions options_;
  Clock::time_point next_;
  bool stopping_ = false;
  bool hurried_ = false;
  bool running_ = false;
  uint64_t passes_ = 0;
  uint64_t files_ = 0;
  uint64_t bytes_ = 0;
  uint64_t damaged_ = 0;
  std::thread thread_;
};

}  // namespace orrery::storage
