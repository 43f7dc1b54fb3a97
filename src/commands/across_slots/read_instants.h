#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "orrery/replication/request.h"

namespace orrery::commands {

/// Chooses the instants for the runs of one read over several slots. The read starts again if a part of it
/// is late, but only a few times. REQUIRES: no later command of the client has started, because a second run
/// could see newer data than that command.
class ReadInstants {
 public:
  replication::Instant Next(uint64_t wall_ms) const {
    return {std::max(wall_ms, not_before_ms_), late_runs_ < kLateRunsMax};
  }

  /// Takes note of a late reply, after which the read must start again. Returns false for any other reply.
  bool TakeIfLate(std::string_view reply) {
    const auto clock_ms = replication::ClockOfLateReply(reply);
    if (!clock_ms) return false;
    not_before_ms_ = *clock_ms;
    ++late_runs_;
    return true;
  }

 private:
  static constexpr int kLateRunsMax = 3;

  uint64_t not_before_ms_ = 0;  ///< the clock of the coordinator that has found the last run late
  int late_runs_ = 0;
};

}  // namespace orrery::commands
