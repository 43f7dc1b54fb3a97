#pragma once

#include <atomic>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "orrery/base/slot.h"
#include "orrery/runtime/clock.h"

namespace orrery::server {

/// The arguments of HOTKEYS START.
struct HotKeyOptions {
  bool by_time = false;
  bool by_bytes = false;
  uint64_t count = 10;
  uint64_t duration_s = 0;  ///< 0: until HOTKEYS STOP
  uint64_t sample_ratio = 1;
  std::optional<std::bitset<kSlotCount>> slots;  ///< none: all
};

/// What some commands have cost: their duration, and the size of their requests and replies.
struct CommandCost {
  uint64_t usec = 0;
  uint64_t bytes = 0;

  void Add(const CommandCost& other) {
    usec += other.usec;
    bytes += other.bytes;
  }
};

/// A command with keys that was read while HOTKEYS was on.
struct KeyedCall {
  /// Longer names are cut, which bounds the memory.
  static constexpr size_t kKeyBytesMax = 1024;

  std::vector<std::pair<SlotId, std::string>> keys;
  size_t request_bytes = 0;
};

struct HotKeyReport {
  using Ranking = std::vector<std::pair<std::string, uint64_t>>;

  HotKeyOptions options;
  bool is_active = false;
  uint64_t started_unix_ms = 0;
  uint64_t duration_ms = 0;
  uint64_t user_ms = 0;  ///< processor time of the whole process
  uint64_t system_ms = 0;
  CommandCost all, selected, sampled;  ///< of all commands; of those in the slots; of the sample of these
  Ranking by_time, by_bytes;           ///< hottest first
};

/// The node's one session of HOTKEYS. Thread-safe. While it is off, a command only asks is_on(). While it is
/// on, each loop counts under a lock of its own.
class HotKeys {
 public:
  explicit HotKeys(size_t loops);
  ~HotKeys();

  bool is_on() const { return is_on_.load(std::memory_order_relaxed); }
  /// Start and Reset return false if a session is active, and Stop if none is.
  bool Start(const HotKeyOptions& options, const runtime::Clock& clock);
  bool Stop(const runtime::Clock& clock);
  bool Reset();
  /// Ends a session whose time is up. Call it regularly.
  void Tick(const runtime::Clock& clock);

  /// The keys share the cost equally.
  void Record(size_t loop, const KeyedCall& call, uint64_t usec, size_t reply_bytes);
  /// Nothing before the first session, and after Reset.
  std::optional<HotKeyReport> Report(const runtime::Clock& clock) const;

 private:
  struct Tally;
  struct Lane {
    mutable std::mutex mutex;
    std::unique_ptr<Tally> tally;
  };
  struct Moment {
    uint64_t monotonic_us = 0;
    double user_s = 0;
    double system_s = 0;
  };

  static Moment Now(const runtime::Clock& clock);
  void ReplaceTallies();

  std::atomic<bool> is_on_ = false;
  std::vector<Lane> lanes_;   ///< by loop
  mutable std::mutex mutex_;  ///< guards the rest, and is taken before that of a lane
  std::optional<HotKeyOptions> options_;
  uint64_t started_unix_ms_ = 0;
  Moment started_, stopped_;
};

}  // namespace orrery::server
