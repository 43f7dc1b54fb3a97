#pragma once

#include <cstddef>
#include <vector>

#include "orrery/base/marks.h"
#include "replication/context/shard_options.h"
#include "replication/slots/slot_set.h"

namespace orrery::replication {

/// Keeps a turn short when it meets a pipeline of *bulk* events, which have many steps but need no slices.
/// Once these add up to a slice, a slot that applies one has used up its share. Its queue then sits out the
/// next turn, so that what has arrived meanwhile is answered before another bulk event. The Coordinator and
/// CatchUp each have one, so that neither can starve the other.
class TurnShare {
 public:
  explicit TurnShare(const ShardOptions* options) : options_(*options) {}

  /// steps: see causality::CountSteps.
  void OnApplied(SlotId slot, size_t steps) {
    // If each turn waits for the disk, more turns would only take longer.
    if (steps < options_.slices.bulk_min || options_.sync == SyncPolicy::kAlways) return;
    bulk_steps_ += steps;
    if (bulk_steps_ < options_.slices.slice || ORRERY_MUTATION("turns-take-all-bulk-events")) return;
    ORRERY_MARK("slot has used up its share of the turn");
    used_up_.Insert(slot);
  }
  bool IsUsedUp(SlotId slot) const { return !used_up_.empty() && used_up_.Contains(slot); }
  /// The same for events that wait in memory. A home that falls too far behind must take them, which slows
  /// down their senders. waiting_bytes: of all slots.
  bool PutsOff(SlotId slot, size_t waiting_bytes) const {
    return IsUsedUp(slot) &&
           (waiting_bytes <= options_.slices.put_off_bytes_max || ORRERY_MUTATION("bulk-events-pile-up"));
  }
  /// Whether slots wait for the end of another turn.
  bool has_work() const { return !used_up_.empty(); }
  /// Returns the slots that may go on.
  const std::vector<SlotId>& EndTurn() {
    bulk_steps_ = 0;
    taken_.clear();
    is_sitting_out_ = !is_sitting_out_ && has_work() && !ORRERY_MUTATION("bulk-events-in-every-turn");
    if (!is_sitting_out_) used_up_.TakeInto(&taken_);
    return taken_;
  }

 private:
  const ShardOptions& options_;
  size_t bulk_steps_ = 0;
  SlotSet used_up_;
  bool is_sitting_out_ = false;
  std::vector<SlotId> taken_;
};

}  // namespace orrery::replication
