#include "replication/cluster/client_drain.h"

#include <utility>

namespace orrery::replication {
namespace {

// How long the node must be idle before it counts as empty, or as unused by clients. Until then, nodes that
// do not know that it is leaving may still send it something.
constexpr uint64_t kQuietUs = 2'000'000;
// How long it waits for commands in flight. The minimum lets the loops update their counts. The maximum ends
// the wait for blocked clients.
constexpr uint64_t kRefusesUs = 1'000'000;
constexpr uint64_t kRefusesMaxUs = 10'000'000;

}  // namespace

void ClientDrain::Enter(DrainStage stage, uint64_t now_us) {
  stage_ = stage;
  since_us_ = now_us;
}

DrainStage ClientDrain::Look(const DrainSituation& situation, uint64_t patience_us) {
  const uint64_t now_us = situation.now_us;
  if (std::exchange(forwarded_, situation.forwarded) != situation.forwarded) used_us_ = now_us;
  if (situation.holdings > 0) {
    nothing_held_since_us_ = 0;
    if (stage_ != DrainStage::kHandsOver) Enter(DrainStage::kHandsOver, now_us);
    return stage_;
  }
  if (nothing_held_since_us_ == 0) nothing_held_since_us_ = now_us;
  if (stage_ == DrainStage::kHandsOver && now_us >= nothing_held_since_us_ + kQuietUs)
    Enter(DrainStage::kForwards, now_us);
  if (stage_ == DrainStage::kForwards) {
    const bool is_used = now_us < used_us_ + kQuietUs;
    if (!is_used || now_us >= since_us_ + patience_us) Enter(DrainStage::kRefuses, now_us);
    return stage_;
  }
  if (stage_ != DrainStage::kRefuses || now_us < since_us_ + kRefusesUs) return stage_;
  const bool is_waited_for = situation.requests > 0 && now_us < since_us_ + kRefusesMaxUs;
  if (!is_waited_for) Enter(DrainStage::kOver, now_us);
  return stage_;
}

}  // namespace orrery::replication
