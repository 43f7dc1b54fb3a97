#pragma once

#include <cstdint>

#include "orrery/commands/batch.h"

namespace orrery::commands {

/// What TIME tells the scripts of one batch: the instant of its commands, as since Redis 7.2.
///
/// In Redis 7.0, TIME goes on during a script, and some scripts wait for that. So that they still end, the
/// clock starts to run once they have read it many times.
class BatchClock {
 public:
  static constexpr uint64_t kStillReadsMax = 100;

  BatchClock(const ScriptHost* host, uint64_t instant_ms) : host_(*host), instant_ms_(instant_ms) {}

  /// An instant has no microseconds, so this takes them from the node's clock. Optional: the first Read does
  /// it.
  void Start();
  /// The next Read acts like the first one of a later batch.
  void Reset() { time_us_ = reads_ = 0; }
  /// Microseconds since the epoch.
  uint64_t Read();

 private:
  const ScriptHost& host_;
  const uint64_t instant_ms_;
  uint64_t time_us_ = 0;
  uint64_t started_us_ = 0;  ///< by the node's clock
  uint64_t reads_ = 0;
  uint64_t last_read_us_ = 0;  ///< survives Reset
};

}  // namespace orrery::commands
