#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "replication/replica/row_listener.h"
#include "replication/replica/slot_replica.h"
#include "replication/slots/old_incarnations.h"
#include "replication/slots/remote_changes.h"
#include "replication/slots/slot_rota.h"
#include "replication/slots/slot_set.h"

namespace orrery::replication {

/// The replicas of a shard's slots, and the set of slots that the current turn has changed. Owned by the
/// Shard; used on its loop.
class SlotTable {
 public:
  SlotTable(storage::RowStore* store, storage::RowObserver* observer, size_t backlog_bytes_max)
      : store_(store), observer_(observer), slots_(kSlotCount), backlog_bytes_max_(backlog_bytes_max) {
    if (storage::DeferredEntries* deferred = observer->deferred()) deferred->DeferFor(store);
  }

  /// Loads every slot that is in the store and that owns(slot) accepts. Lists the slots that are corrupt or
  /// have lost rows, with the reason.
  template <typename Owns>
  Status LoadAll(const Owns& owns, std::vector<std::pair<SlotId, Status>>* corrupt) {
    const auto losses = LoadLosses(*store_);
    if (!losses.ok()) return losses.status();
    const StoredStates states(*store_);
    for (SlotId slot = 0; slot < kSlotCount; ++slot) {
      if (!owns(slot)) continue;
      const auto loss = losses->find(slot);
      if (Status s = LoadOne(slot, states, loss == losses->end() ? nullptr : &loss->second, corrupt); !s.ok())
        return s;
      if (states.HasSlices(slot)) At(slot).DeleteUnusedSlices();
    }
    return Status::Ok();
  }

  /// Creates an empty replica on first use.
  SlotReplica& At(SlotId slot);
  /// Returns nullptr if the slot has never held anything.
  SlotReplica* Find(SlotId slot) { return slots_[slot].get(); }
  const SlotReplica* Find(SlotId slot) const { return slots_[slot].get(); }
  /// Prefetches the memory that Find reads.
  void PrefetchFind(SlotId slot) const { PrefetchBytes(&slots_[slot], sizeof(slots_[slot])); }
  /// Slots that have ever held something, ascending.
  const std::set<SlotId>& known() const { return known_; }

  /// Reports all changes to this object from now on. Not owned. nullptr: to none.
  void CountRemote(RemoteChanges* remote_changes) { remote_changes_ = remote_changes; }
  /// Applies the event to its replica. by: the node that sent the event, or zero.
  [[nodiscard]] Status Apply(const causality::Event& event, const causality::EventPtr& encoded,
                             NodeId by = {});
  /// Like Apply above, for an encoded event. kInvalid: the event is malformed, and nothing has changed.
  [[nodiscard]] Status Apply(const causality::EventPtr& encoded, NodeId by = {});
  /// Calls SlotReplica::ApplyOwn if the event allows it, otherwise Apply.
  [[nodiscard]] Status ApplyOwn(const causality::Event& event, const std::vector<storage::RowUpdate>& rows,
                                const causality::EventPtr& encoded);

  /// From now on, Apply only begins an event that is long work (SlotReplica::BeginSlices). The
  /// listener is not owned.
  void SliceEvents(const SliceSizes& sizes, RowListener* listener) {
    slice_sizes_ = sizes;
    slice_listener_ = listener;
  }
  bool NeedsSlices(const causality::EncodedEvent& event) const;
  /// Calls SlotReplica::StoreAhead.
  bool StoreAhead(const causality::EventPtr& event) {
    wrote_a_slice_ = true;
    return At(event->slot).StoreAhead(event, slice_sizes_);
  }
  /// Calls SlotReplica::StoreMergeSlice.
  void StoreMergeSlice(SlotId slot, uint64_t number, const std::vector<KeyedUpdate>& updates) {
    wrote_a_slice_ = true;
    At(slot).StoreMergeSlice(number, updates);
  }
  /// Whether one of these two or ApplySlice has run since the last call.
  bool TakeWroteASlice() { return std::exchange(wrote_a_slice_, false); }
  bool IsUnfinished(SlotId slot) const { return unfinished_.Contains(slot); }
  size_t unfinished() const { return unfinished_.size(); }
  bool HasUnfinishedMerge() const;
  /// The unfinished slots take turns. REQUIRES: there is one.
  SlotId NextUnfinished() { return unfinished_.Next(); }
  /// Returns the most ticks that an unfinished slot has seen.
  uint64_t TickUnfinished() { return unfinished_.Tick(); }
  /// REQUIRES: IsUnfinished(slot).
  [[nodiscard]] Status ApplySlice(SlotId slot);
  /// Applies all slices that are left, if any, or stops at an error.
  [[nodiscard]] Status FinishSlices(SlotId slot);

  /// Calls SlotReplica::Merge.
  [[nodiscard]] Status Merge(SlotId slot, const SlotImage& theirs, const std::vector<KeyedUpdate>& last,
                             uint64_t slices);
  /// Calls SlotReplica::SetAside.
  void SetAside(SlotId slot);
  /// Calls SlotReplica::Rebuild.
  [[nodiscard]] Status Rebuild(SlotId slot);
  /// Empties the slot, in the pending batch, because it belongs to other nodes now.
  void Drop(SlotId slot);
  /// Adds events from an earlier backlog to the current one, and applies those that the replica lacks. These
  /// cannot wait, so all slices before them are applied at once.
  [[nodiscard]] Status Replay(SlotId slot, const std::vector<causality::EventPtr>& events);
  /// Calls SlotReplica::PruneIncarnations for each of the nodes.
  void PruneIncarnations(SlotId slot, const OldIncarnations& incarnations);
  /// Notes that the slot changes in this turn. by: the node that made and sent the event, or zero if the
  /// change has another cause.
  void Touch(SlotId slot, NodeId by = {}) {
    touched_.Insert(slot);
    if (remote_changes_ != nullptr) remote_changes_->Note(slot, by);
  }
  /// Whether the slot has changed in this turn and has not been saved yet.
  bool IsTouched(SlotId slot) const { return touched_.Contains(slot); }
  /// Saves the states of the slots that have changed in this turn, and returns these slots.
  void SaveTouched(std::vector<SlotId>* touched);
  /// Drops old events if the backlogs exceed their limit. This node's own events stay until they are on W
  /// nodes. count_copies(slot) is called before an event is kept for this reason, and may move the slot's
  /// commit point.
  void TrimBacklogs(const causality::Actor& self, const std::function<void(SlotId)>& count_copies);
  size_t backlog_bytes() const;
  /// Whether the events that had to stay at the last trim exceed the limit.
  bool is_backlog_overfull() const { return is_backlog_overfull_; }

  /// Sets whether the replicas count their logical bytes. Until the first call, they do as they did before
  /// the start.
  void CountBytes(bool counts);
  /// Goes on with the slots whose bytes are not exact, for about as long as it takes to read budget_bytes.
  void CountOn(uint64_t budget_bytes);
  const ByteTotals& byte_totals() const { return byte_totals_; }

 private:
  /// The slots' own entries, read in one scan that ends at the first damage.
  class StoredStates {
   public:
    explicit StoredStates(const storage::RowStore& store);
    /// Returns nullptr if the slot has no entry. REQUIRES: IsKnown(slot).
    const std::string* Find(SlotId slot) const;
    /// False for slots after the damage that ended the scan, and for slots with keys that it has missed.
    bool IsKnown(SlotId slot) const { return slot < end_ && !missed_.contains(slot); }
    bool HasSlices(SlotId slot) const { return with_slices_.contains(slot); }

   private:
    std::map<SlotId, std::string> states_;
    std::set<SlotId> missed_;
    std::set<SlotId> with_slices_;
    uint32_t end_ = 0;
  };

  void PrefetchNextToDrop(NodeId self) const;
  Status DecodeAndApply(const causality::EventPtr& encoded, NodeId by, causality::Event* memory);
  Status BeginSlices(const causality::EventPtr& encoded, NodeId by);
  void TouchFor(SlotId slot, const causality::Dot& dot, NodeId by);
  Status LoadOne(SlotId slot, const StoredStates& states, const SlotLoss* loss,
                 std::vector<std::pair<SlotId, Status>>* corrupt);

  storage::RowStore* store_;
  storage::RowObserver* observer_;
  std::optional<bool> counts_bytes_;
  ByteTotals byte_totals_;
  std::vector<std::unique_ptr<SlotReplica>> slots_;
  std::set<SlotId> known_;
  SlotSet touched_;
  SlotRota unfinished_;
  bool wrote_a_slice_ = false;
  SliceSizes slice_sizes_{.unsliced_max = SIZE_MAX, .unsliced_bytes_max = SIZE_MAX};
  RowListener* slice_listener_ = nullptr;
  RemoteChanges* remote_changes_ = nullptr;
  const size_t backlog_bytes_max_;
  bool is_backlog_overfull_ = false;
  BacklogRing ring_;
  SlotSet keeping_;  ///< their backlogs may have events that the ring has dropped
  // Memory that SaveTouched reuses.
  std::string states_;
  std::vector<std::pair<SlotId, size_t>> state_ends_;
  causality::Event event_;  ///< reused memory of Apply
};

}  // namespace orrery::replication
