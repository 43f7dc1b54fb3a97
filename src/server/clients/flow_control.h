#pragma once

#include <cstddef>
#include <cstdint>

#include "server/config/config.h"

namespace orrery::server {

// The rules that bound the memory of one connection. They only decide; ClientConnection acts.

struct RequestSize {
  size_t bytes = 0;
  size_t words = 0;
};

/// Limits a client's commands in flight. Reply sizes are not known in advance, so the window starts small,
/// grows with small replies and shrinks with large ones.
class ReplyWindow {
 public:
  /// pending: the replies that the client is still owed, finished or not.
  bool HasRoom(size_t pending) const {
    return pending < size_ && requests_.bytes < kRequestsMax.bytes && requests_.words < kRequestsMax.words;
  }
  bool IsHalfFree(size_t pending) const {
    return pending <= size_ / 2 && requests_.words <= kRequestsMax.words / 2;
  }

  void OnStart(RequestSize request) {
    ++in_flight_;
    requests_.bytes += request.bytes;
    requests_.words += request.words;
  }
  void OnEnd(RequestSize request) {
    --in_flight_;
    requests_.bytes -= request.bytes;
    requests_.words -= request.words;
  }
  void AdaptTo(size_t reply_bytes);
  bool is_widest() const { return size_ == kSizeMax; }
  /// Adds a place, for a command whose reply needs no room. REQUIRES: !is_widest().
  void Widen() { ++size_; }
  /// For a client that has been idle, and may now ask for something else.
  void ForgetSizes();

  size_t in_flight() const { return in_flight_; }
  /// The total size of the requests in flight.
  size_t request_bytes() const { return requests_.bytes; }
  size_t typical_reply_bytes() const { return typical_reply_bytes_; }

 private:
  static constexpr size_t kFirstSize = 16;
  static constexpr size_t kSizeMax = 1024;
  /// Requests in flight are copied, so their bytes are limited. So are their words, because each makes work
  /// for the homes, which delays the events of other clients. One request is always allowed.
  static constexpr RequestSize kRequestsMax = {.bytes = size_t{8} << 20, .words = 6144};

  size_t size_ = kFirstSize;
  size_t in_flight_ = 0;
  RequestSize requests_;  ///< in flight
  size_t typical_reply_bytes_ = 0;
};

/// Decides whether a client with much unread output may send more commands. The node waits for a client that
/// is reading, to save memory. It never waits for one that writes all its commands before it reads the first
/// reply, because that would deadlock. Redis never waits.
class OutputThrottle {
 public:
  /// A client with less output than this is never throttled. After this much new output, it yields to the
  /// loop's other clients.
  static constexpr size_t kStepBytes = size_t{1} << 20;
  /// A client that accepts no output for this long counts as not reading.
  static constexpr uint64_t kPatienceUs = 50'000;

  enum class Advice : uint8_t {
    kGoOn,
    kWait,
    kWatchReader,  ///< wait, and call OnWatched after kPatienceUs
    kYield,        ///< wait, and call OnYielded in the next turn
  };

  void BeginCommands(size_t unread_bytes) { unread_before_ = unread_bytes; }
  /// sent_bytes: all that the client has accepted so far. has_memory: see ClientMemory::has_room.
  /// REQUIRES: unread_bytes >= kStepBytes.
  Advice Advise(size_t unread_bytes, uint64_t sent_bytes, bool has_memory);
  /// Whether a client with kStepBytes or more of output may get even more.
  bool AllowsMore(bool has_memory) const { return leaves_unread_ && !yields_ && has_memory; }

  void OnWatched(uint64_t sent_bytes);
  void OnYielded() { yields_ = false; }
  void OnDrained() { leaves_unread_ = false; }

 private:
  size_t unread_before_ = 0;    ///< at BeginCommands
  uint64_t sent_before_ = 0;    ///< when the watch began
  bool leaves_unread_ = false;  ///< the client is not reading, so the node does not wait for it
  bool is_watched_ = false;
  bool yields_ = false;
};

/// Applies client-output-buffer-limit.
class OutputLimitWatch {
 public:
  bool IsExceeded(const OutputLimit& limit, size_t unread_bytes, uint64_t now_us);
  void OnDrained() { above_soft_since_us_ = 0; }

 private:
  uint64_t above_soft_since_us_ = 0;
};

}  // namespace orrery::server
