#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {

/// Lets long work rest after a slow step. A step is meant to be short, but it may wait for the disk, or for a
/// core. A request needs several turns on several nodes, and would wait for such a step in each. During a
/// rest, turns are quick, and the loop leaves its core to other threads. One per loop. Pure: the caller
/// supplies the monotonic time, and ends each rest.
class Rests {
 public:
  /// Long work rests for the time by which its steps exceed this.
  static constexpr uint64_t kStepUs = 2'000;
  static constexpr uint64_t kRestUsMax = 20'000;

  /// Work that has only just begun need not rest for its slow steps, because it will probably end soon.
  void Allow(bool is_allowed) { is_allowed_ = is_allowed; }

  bool is_resting() const { return is_resting_; }
  /// Returns whether long work may take a step now. The step counts until the end of the turn.
  bool TryStep(uint64_t now_us) {
    if (!is_resting_ && !stepped_us_) stepped_us_ = now_us;
    return !is_resting_;
  }
  bool has_stepped() const { return stepped_us_.has_value(); }

  /// Returns the length of the rest that begins now, or 0. REQUIRES: has_stepped().
  uint64_t EndTurn(uint64_t now_us, uint64_t rest_us_min = 0) {
    constexpr uint64_t kTimerUs = 1'000;  // no timer is shorter
    const uint64_t took_us = now_us - std::exchange(stepped_us_, std::nullopt).value_or(now_us);
    if (is_allowed_) owed_us_ = std::min(owed_us_ + took_us - std::min(took_us, kStepUs), kRestUsMax);
    const uint64_t rest_us = std::max(owed_us_ < kTimerUs ? 0 : std::exchange(owed_us_, 0), rest_us_min);
    is_resting_ = rest_us > 0;
    return rest_us;
  }
  /// Call this when a rest for the store is over. Returns whether another one follows. If a second of rest
  /// does not help, long work is not the cause, and must go on.
  bool WaitsForStore(bool is_behind) {
    constexpr uint64_t kRestsMax = 1'000'000 / kRestUsMax;
    rests_for_store_ = is_behind ? rests_for_store_ + 1 : 0;
    return is_behind && rests_for_store_ < kRestsMax && !ORRERY_MUTATION("long-work-rests-only-once");
  }
  void EndRest() { is_resting_ = false; }

 private:
  bool is_allowed_ = false;
  bool is_resting_ = false;
  std::optional<uint64_t> stepped_us_;  ///< when this turn's first step began
  uint64_t owed_us_ = 0;
  uint64_t rests_for_store_ = 0;  ///< since the last one that helped
};

}  // namespace orrery::replication
