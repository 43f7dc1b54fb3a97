#pragma once

#include <span>
#include <vector>

#include "orrery/base/prefetch.h"
#include "replication/context/shard_context.h"
#include "replication/coordinator/coordinated_slot.h"
#include "replication/coordinator/deferred_acks.h"
#include "replication/coordinator/turn_probes.h"
#include "replication/slots/slot_set.h"

namespace orrery::replication {

/// Prefetches the slots that a walk over commands or messages is about to reach
/// (docs/internals/storage.md). Each stage follows the pointers that the previous one has loaded. Owned by
/// the Coordinator; used on its loop.
class SlotPrefetcher {
 public:
  /// What one command or message will probably use.
  struct Need {
    SlotId slot = 0;
    storage::RowHints rows = {};
  };
  static constexpr size_t kGroupSize = 16;

  SlotPrefetcher(const ShardContext* context, const CoordinatedSlots* slots, const DeferredAcks* acks)
      : context_(*context), slots_(*slots), acks_(*acks) {}

  /// Stage 1: the pointers to the slot's state.
  void Pointers(SlotId id) const {
    PointerAndOwners(id);
    context_.slots->PrefetchFind(id);
    if (acks_.Has(id)) acks_.Prefetch(id);
  }
  /// All that it takes to add an acknowledgement to the DeferredAcks.
  void ForDeferring(SlotId id) const {
    PointerAndOwners(id);
    acks_.Prefetch(id);
  }
  /// Stage 2, for several needs at once: their rows, and the pages that have their states.
  void Group(std::span<const Need> needs) const;
  /// Stage 3: the state itself.
  void State(SlotId id) const;
  /// Stage 4: the queues that the next event is added to.
  void Queues(SlotId id) const;

  /// Runs the stages that AheadOf would miss for the first requests. A turn often has only a few.
  void FirstOf(const std::vector<PendingPtr>& arrived) const;
  /// These run all stages for the elements after index `at`, and prefetch their first rows.
  void AheadOf(const std::vector<PendingPtr>& arrived, size_t at) const;
  void AheadOf(const SlotSet& slots, size_t at) const;
  void AheadOf(const std::vector<TurnProbes::Asked>& asked, size_t at) const;
  /// For a walk that reads no rows.
  void AheadOfGrant(const std::vector<SlotId>& asked, size_t at) const;
  /// For a walk that only releases replies.
  void AheadOfRelease(const std::vector<SlotId>& due, size_t at) const;

 private:
  void PointerAndOwners(SlotId id) const {
    PrefetchBytes(&slots_[id], sizeof(slots_[id]));
    context_.placements.PrefetchOwners(id);
  }
  void GroupAt(const std::vector<PendingPtr>& arrived, size_t first) const;
  void QueuedKey(SlotId id) const;
  void QueuedRow(SlotId id) const;

  const ShardContext& context_;
  const CoordinatedSlots& slots_;
  const DeferredAcks& acks_;
};

}  // namespace orrery::replication
