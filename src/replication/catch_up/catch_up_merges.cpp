// Merges an image that has arrived. A small merge ends at once. A large one first walks and then writes, both
// a slice in each turn.

#include <string>
#include <utility>

#include "orrery/base/marks.h"
#include "replication/catch_up/catch_up.h"

namespace orrery::replication {

void CatchUp::TakeImage(SlotId slot, MergeRequester::Fetched fetched) {
  context_.room.EndLack(slot);
  if (repair_.Has(slot)) return TakeForRepair(slot, std::move(fetched));
  if (!context_.Takes(slot)) return;
  if (!fetched.image.holes.empty()) return AskHomes(slot);  // only the repair of a damaged slot can use holes
  context_.stats.merge_rows += fetched.image.rows.size();
  const SlotReplica& replica = context_.slots->At(slot);
  MergeWalk walk(&replica, context_.store, std::move(fetched.image), std::move(fetched.where));
  merges_.emplace(slot, Merge{fetched.source, replica.clock(), std::move(walk)});
  context_.walked.Insert(slot);
  PutFirstInLine(slot, std::move(fetched.early));
  WalkOn(slot, context_.options.slices.WithoutSlices());
}

void CatchUp::WalkOn(SlotId slot, RowBudget budget) {
  Merge& merge = merges_.at(slot);
  const SlotReplica& replica = context_.slots->At(slot);
  if (!context_.Takes(slot)) return CancelMerge(slot);
  if (context_.frozen.Forbids(slot, merge.walk.theirs().clock)) {
    ORRERY_MARK("image with events of an incarnation that is being pruned");
    return CancelMerge(slot);
  }
  // Events wait for the walk, but the slot may be pruned or dropped.
  if (replica.clock() != merge.clock && !ORRERY_MUTATION("walked-slots-take-events")) {
    CancelMerge(slot);
    return AskHomes(slot);
  }
  const auto updates = merge.walk.Next(budget);
  if (!updates.ok()) return FailMerge(slot, updates.status());
  if (!merge.walk.done()) {
    ORRERY_MARK("walk of a merge takes a break");
    if (!updates->empty()) context_.slots->StoreMergeSlice(slot, merge.slices++, *updates);
    return;
  }
  if (Status s = context_.slots->Merge(slot, merge.walk.theirs(), *updates, merge.slices); !s.ok())
    return FailMerge(slot, s);
  context_.walked.Erase(slot);
  ++context_.stats.merges_done;
  context_.prune_candidates.Add(slot);
  if (!replica.is_unfinished()) EndMerge(slot);
  listener_.OnSlotAdvanced(slot);
}

void CatchUp::FailMerge(SlotId slot, const Status& why) {
  const NodeId source = merges_.at(slot).source;
  CancelMerge(slot);
  if (why.code() != StatusCode::kInvalid || context_.slots->At(slot).is_half_done())
    return OnHalfDone(slot, why);
  // A comparison cannot tell which node has skipped rows. With a whole image, each node checks its own walk.
  ORRERY_MARK("comparison does not add up");
  ++context_.stats.merges_refuted;
  if (context_.log)
    context_.log("slot " + std::to_string(slot) + ": " + why.message() + "; fetching all rows from " +
                 source.ToHex());
  requester_.Want(slot, source, MergeRequester::What::kWhole);
}

// If the clock has moved already, the replica keeps its slices.
void CatchUp::CancelMerge(SlotId slot) {
  const auto merge = merges_.extract(slot);
  if (merge.empty()) return;
  if (context_.walked.Erase(slot) && merge.mapped().slices > 0) context_.slots->At(slot).DeleteMergeSlices();
  listener_.OnSlotAdvanced(slot);  // commands that were waiting for the merge can go on
}

void CatchUp::EndMerge(SlotId slot) {
  const auto merge = merges_.extract(slot);
  if (merge.empty()) return;
  listener_.OnCopied(slot);
  // With our clock, the source can send the events that it has applied since it took the image, and can ask
  // for events that only we have.
  TellClockAfterLine(slot, merge.mapped().source);
}

}  // namespace orrery::replication
