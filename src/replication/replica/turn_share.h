#pragma once

#include <cstddef>
#include <vector>

#include "orrery/base/marks.h"
#include "replication/replica/slice_sizes.h"
#include "replication/slots/slot_set.h"

namespace orrery::replication {

/// Keeps a turn short when it meets a pipeline of *bulk* events, which have many changes but need no slices.
/// Once these add up to a slice, a slot that applies one has had its share. Its further commands and events
/// wait for the next turn. So each slot still advances in every turn. Owned by the SlotTable.
class TurnShare {
 public:
  void OnEvent(SlotId slot, size_t changes, const SliceSizes& sizes) {
    if (changes < sizes.bulk_min) return;
    bulk_changes_ += changes;
    if (bulk_changes_ < sizes.slice || ORRERY_MUTATION("turns-take-all-bulk-events")) return;
    ORRERY_MARK("slot has had its share of the turn");
    served_.Insert(slot);
  }
  bool IsUsedUp(SlotId slot) const { return !served_.empty() && served_.Contains(slot); }
  /// Returns the slots that have had their share.
  const std::vector<SlotId>& EndTurn() {
    bulk_changes_ = 0;
    served_.TakeInto(&taken_);
    return taken_;
  }

 private:
  size_t bulk_changes_ = 0;
  SlotSet served_;
  std::vector<SlotId> taken_;
};

}  // namespace orrery::replication
