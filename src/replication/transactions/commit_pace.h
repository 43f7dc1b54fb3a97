#pragma once

#include <algorithm>
#include <cstdint>

#include "orrery/base/marks.h"
#include "replication/context/tick.h"

namespace orrery::replication {

/// Tells a slow transaction from one that waits for a long holder. A commit waits for no other transaction,
/// so its duration shows how slow the nodes and the network are. Pure.
class CommitPace {
 public:
  explicit CommitPace(uint64_t slow_step_us_min) : slow_step_us_min_(slow_step_us_min) {}

  /// The first commit sets the pace, because a group forms right after it. A later one changes little.
  void OnCommit(uint64_t duration_us) {
    constexpr uint64_t kSmoothing = 8, kStepUs = 50'000;
    too_short_us_ /= 2;
    if (usual_us_ == 0) usual_us_ = duration_us;
    usual_us_ = (usual_us_ * (kSmoothing - 1) + std::min(duration_us, 2 * usual_us_ + kStepUs)) / kSmoothing;
  }

  /// How long a transaction may take if it waits only for others like it. Less than the usual time limit.
  uint64_t turn_ticks() const {
    constexpr uint64_t kCommitsPerTurn = 24;
    if (ORRERY_MUTATION("slow-transactions-count-as-stuck")) return 1;
    return std::clamp<uint64_t>(kCommitsPerTurn * usual_us_ / kTickUs, 1, kTicksMax);
  }

  /// A step that has taken this long has probably waited for something.
  uint64_t slow_step_us() const { return std::max(slow_step_us_min_, usual_us_); }
  /// A hold of this age is long work.
  uint64_t long_hold_us() const { return 2 * slow_step_us_min_ + kCommitsPerHold * usual_us_; }

  /// How long an attempt that can give way may keep its slots before it commits. On a fast network, their
  /// other clients hardly notice that.
  uint64_t patience_us() const {
    if (ORRERY_MUTATION("convoys-wait-for-a-whole-turn")) return turn_ticks() * kTickUs;
    constexpr uint64_t kUsMin = 30'000;
    return std::min(std::max(kUsMin + kCommitsPerHold * usual_us_, 2 * too_short_us_), kTicksMax * kTickUs);
  }
  /// This patience has run out. The network may have become slow, and only a commit can show that.
  void OnTimeout(uint64_t patience_us) {
    if (!ORRERY_MUTATION("convoys-never-learn-the-pace"))
      too_short_us_ = std::max(too_short_us_, patience_us);
  }

 private:
  static constexpr uint64_t kTicksMax = 30;
  static constexpr uint64_t kCommitsPerHold = 6;

  const uint64_t slow_step_us_min_;
  uint64_t usual_us_ = 0;
  uint64_t too_short_us_ = 0;
};

}  // namespace orrery::replication
