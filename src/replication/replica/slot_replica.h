#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "orrery/base/prefetch.h"
#include "orrery/base/status.h"
#include "orrery/causality/event.h"
#include "orrery/causality/merge.h"
#include "orrery/causality/replacement.h"
#include "orrery/replication/slot_loss.h"
#include "orrery/storage/row_key.h"
#include "orrery/storage/row_observer.h"
#include "orrery/storage/row_store.h"
#include "orrery/storage/stored_row.h"
#include "replication/replica/backlog.h"
#include "replication/replica/keyed_update.h"
#include "replication/replica/readable_rows.h"
#include "replication/replica/slot_bytes.h"
#include "replication/replica/slot_journal.h"
#include "replication/replica/stored_event.h"
#include "replication/slots/slot_image.h"

namespace orrery::replication {

/// Is told of local changes to a slot's rows before they happen, while a merge compares the rows with a
/// peer's.
class RowWatch {
 public:
  virtual ~RowWatch() = default;
  virtual void OnRowChange(std::string_view row_key, const causality::Row& before) = 0;
  /// All rows in the range are erased, without being read.
  virtual void OnRangeErased(const KeyRange& range) = 0;
};

/// One replica of one slot. Its rows are in the store; its clock, voided set and digest are in memory, too.
/// It changes through events and merges. Both put the rows, the clock and the voided set into the same batch
/// (docs/internals/data-model.md). Owned by SlotTable; used on the slot's loop.
///
/// If any function returns kCorruption, stored bytes cannot be read. The slot must then be set aside and
/// rebuilt from other replicas (SlotRepair).
class SlotReplica {
 public:
  /// Only this many bytes at the beginning of the object are needed to apply an event.
  static constexpr size_t kHotBytes = 6 * kCacheLineBytes;

  /// Without byte_totals, the replica cannot count its bytes. Without a ring, it keeps no backlog.
  SlotReplica(SlotId id, storage::RowStore* store, storage::RowObserver* observer,
              ByteTotals* byte_totals = nullptr, BacklogRing* ring = nullptr)
      : id_(id), store_(store), observer_(observer), backlog_(ring), byte_totals_(byte_totals) {}

  /// Reads the slot's own entry. A slot without an entry is empty.
  [[nodiscard]] Status Load();
  /// Like Load, with an entry that has already been read.
  [[nodiscard]] Status LoadFrom(std::string_view own_value);
  /// Call this after loading. kCorruption: the slot has lost something and must be set aside.
  [[nodiscard]] Status NoteLoss(const SlotLoss& loss);
  /// The clock, the voided set, the digest and the counts, as they are stored.
  std::string State() const;
  void AppendState(std::string* bytes) const;
  /// Whether the state has changed since the last call.
  bool TakeDirty() { return std::exchange(dirty_, false); }

  enum class Fit { kNext, kDuplicate, kGap };
  /// How the event relates to the clock. Only kNext may be applied, because the events of an actor must be
  /// applied in order and without gaps.
  Fit Classify(const causality::Dot& dot) const;
  /// REQUIRES: Classify(event.dot) == kNext. `encoded` goes into the backlog; null if no node will ask for
  /// it.
  [[nodiscard]] Status Apply(const causality::Event& event, const causality::EventPtr& encoded);
  /// A fast way to apply an event that replaces one value. It works if the row consists of the removed value
  /// only, and if nothing but the row, the clock and the digest changes. The new bytes then replace the old
  /// ones, and nothing is decoded. Returns false, without a change, if Apply is needed instead. REQUIRES: as
  /// for Apply; `event` was read from the bytes of `encoded`.
  [[nodiscard]] bool TryReplace(const causality::Replacement& event, const causality::EventPtr& encoded);
  /// Applies an event that a transaction on this replica has just made. The transaction has already read the
  /// rows, so they are not read again. REQUIRES: as for Apply; the event has no scopes; `rows` come from
  /// TakeEvent, and nothing has been applied since they were read.
  [[nodiscard]] Status ApplyOwn(const causality::Event& event, const std::vector<storage::RowUpdate>& rows,
                                const causality::EventPtr& encoded);

  // A large event is applied in slices (docs/internals/replication.md). The clock covers it from the start,
  // and the store keeps its bytes until the rows have all of it. Until then, the replica is *unfinished*:
  // its rows must not be shown, and it takes no other event and no merge.

  /// Whether the event needs slices here, however short it is, because it removes many rows one by one.
  bool RemovesManyRows(const causality::Event& event, const SliceSizes& sizes) const;
  /// The same, because the rows that it changes are large.
  bool ChangesLargeRows(const causality::Event& event, const SliceSizes& sizes) const;
  /// Roughly what it takes to erase all rows with this prefix: those of a database, a key or one of its
  /// types.
  size_t StepsToErase(std::string_view prefix, const SliceSizes& sizes) const;
  /// The same for all scopes of the event, except trims.
  size_t StepsToErase(const causality::Event& event, const SliceSizes& sizes) const;
  /// Stores the next piece of an event that may come, so that BeginSlices need not store it all. Returns
  /// whether it was the last. The pieces of another event are dropped. REQUIRES: !is_unfinished().
  bool StoreAhead(const causality::EventPtr& encoded, const SliceSizes& sizes);
  /// Whether StoreAhead has begun with this event.
  bool HasStoredAhead(const causality::EventPtr& encoded) const {
    return stored_ahead_ != nullptr && stored_ahead_->encoded() == encoded;
  }
  /// For an event that does not come after all. The pieces of another one stay.
  void DropStoredAhead(const causality::EventPtr& encoded) {
    if (HasStoredAhead(encoded)) DropStoredAhead();
  }
  /// Calls announce for each key that the slices will change. kInvalid: the event is malformed, and nothing
  /// has changed. REQUIRES: as for Apply.
  using KeyVisitor = std::function<void(std::string_view key_prefix)>;
  [[nodiscard]] Status BeginSlices(const causality::EventPtr& encoded, const SliceSizes& sizes,
                                   const KeyVisitor& announce);
  /// If the disk fails before anything has changed, the slice can be tried again. After any other error, it
  /// calls GiveUpSlices. REQUIRES: is_unfinished(), as for that.
  [[nodiscard]] Status ApplySlice(const SliceSizes& sizes);
  /// Makes the replica half done instead of unfinished.
  void GiveUpSlices();
  bool is_unfinished() const { return unfinished_ != nullptr; }

  // A large merge is unfinished in the same way. Its slices are stored one by one, before the clock moves.

  /// Keeps a result of MergeWalk::Next or ImageJoin::Next. It has no effect until Merge.
  void StoreMergeSlice(uint64_t number, const std::vector<KeyedUpdate>& updates);
  /// Takes the peer's clock and the walk's last result, in the pending batch. slices: how many are stored. If
  /// it fails after its first change, the replica is half done.
  [[nodiscard]] Status Merge(const SlotImage& theirs, const std::vector<KeyedUpdate>& last, uint64_t slices);
  bool has_unfinished_event() const { return is_unfinished() && !has_unfinished_merge(); }
  bool has_unfinished_merge() const {
    return is_unfinished() && std::holds_alternative<UnfinishedMerge>(*unfinished_);
  }
  /// For a merge that will not go on.
  void DeleteMergeSlices();
  /// Call this after loading. Deletes the pieces and slices that had not taken effect when the node stopped.
  void DeleteUnusedSlices();

  /// Reports row changes to this object from now on. nullptr: to none.
  void Watch(RowWatch* watch) {
    watch_ = watch;
    is_watched_ = watch_ != nullptr || bytes_ != nullptr || !survivors_.empty();
  }
  /// Starts or stops counting the slot's logical bytes. Returns whether its state should be saved again.
  bool CountBytes(bool counts);
  /// See SlotBytes::CountOn. Returns like CountBytes.
  bool CountOn(uint64_t* budget_bytes);
  /// nullptr unless the bytes are counted.
  const SlotBytes* bytes() const { return bytes_.get(); }
  /// The committed state of the slot. REQUIRES: the store has no pending changes.
  [[nodiscard]] Result<SlotImage> Image() const;
  /// The rows for an image, checked against the slot's totals. They have holes only if the slot is set aside.
  /// `scan` must show the store as it is now.
  ReadableRows RowsOfImage(ReadableRows::Scan scan) const;
  ReadableRows RowsOfImage() const { return RowsOfImage(ScanOfStore()); }
  /// Takes a damaged replica out of service until Restore: its clock counts as empty, and it accepts nothing.
  /// The stored rows and their clock stay in the store, for the repair and for a later start. If an event or
  /// a merge was half done, this is noted in the pending batch.
  void SetAside();
  bool is_aside() const { return is_aside_; }
  /// The clock and the voided set that were set aside. nullptr if the clock cannot be read or is wrong.
  const SlotImage* aside() const { return aside_ ? &*aside_ : nullptr; }
  /// Empties the slot, in the pending batch, and puts the replica back in service. Stored slices of a merge
  /// stay.
  void Restore();
  /// Restores the slot with the image as its whole contents. REQUIRES: the image has no holes.
  [[nodiscard]] Status Replace(const SlotImage& image);
  /// Rebuilds the slot from the rows that can be read, in the pending batch. For the only home of a slot,
  /// which has no other replica to copy from. If the clock cannot be read, it is derived from the rows; the
  /// latest removals are then forgotten.
  [[nodiscard]] Status Rebuild();
  bool is_loaded() const { return loaded_; }
  bool has_loss() const { return has_loss_; }
  /// Deletes all contents of the slot, in the pending batch. The counters of this node's own events go, too.
  void Reset();
  /// Call this when an event has failed. If it had changed anything, the rows no longer match
  /// the clock.
  void NoteHalfApplied(const causality::Event& event);
  /// The stored data can be read, but it is wrong.
  void Disbelieve();
  /// Whether one of these has marked the slot since it was last rebuilt.
  bool is_half_done() const { return half_done_; }
  /// Raises the node's floor, which prunes its incarnations below this one.
  void PruneIncarnations(NodeId node, uint64_t incarnation);

  SlotId id() const { return id_; }
  const causality::SlotClock& clock() const { return clock_; }
  const causality::VoidedSet& voided() const { return voided_; }
  /// What is known to be on disk. Hints for events that this covers may be deleted.
  const causality::SlotClock& synced() const { return synced_; }
  void PrefetchClock() const { PrefetchBytes(&clock_, sizeof(clock_)); }
  void PrefetchClocks() const {
    PrefetchClock();
    PrefetchBytes(&synced_, sizeof(synced_));
  }
  /// Ignores a sync that began before a Reset, because it says nothing about later changes.
  void MarkSynced(const causality::SlotClock& clock) {
    if (clock_.CoversEveryDotOf(clock)) synced_.Join(clock);
  }
  /// The sum of the hashes of all rows. Replicas with equal clocks have equal digests.
  uint64_t digest() const { return digest_; }
  uint64_t row_count() const { return row_count_; }
  /// The number of rows that belong to collections. If it is 0, every key consists of one string row.
  uint64_t collection_rows() const { return collection_rows_; }
  /// Whether the slot may have a chunked value or large elements. Few rows may then mean many bytes.
  bool has_large_values() const { return has_large_values_ || has_chunked_values(); }
  /// Whether a chunked value has been written since the slot was last empty.
  bool has_chunked_values() const { return has_chunked_values_ && row_count_ > 0; }
  /// Grows by the old size of each row that was read to be changed. An event does not show this cost.
  uint64_t replaced_bytes() const { return replaced_bytes_; }
  causality::HybridTime newest() const { return newest_; }

  Backlog& backlog() { return backlog_; }
  const Backlog& backlog() const { return backlog_; }
  /// The highest counters known to be on W nodes. They come from the messages of the coordinators and are
  /// lost at a restart, so they may be too low, but never too high.
  causality::VersionVector& committed() { return committed_; }

 private:
  using UnfinishedEvent = std::unique_ptr<StoredEvent>;
  struct UnfinishedMerge {
    uint64_t next_slice = 0;
    uint64_t slices = 0;
  };
  using Unfinished = std::variant<UnfinishedEvent, UnfinishedMerge>;

  bool DecodeOwn(std::string_view bytes);
  void AppendFlags(Encoder* out) const;
  bool ResumeSlices();
  /// Returns whether that was the last slice.
  Result<bool> ApplySliceOf(StoredEvent* event, const SliceSizes& sizes);
  Result<bool> ApplySliceOf(UnfinishedMerge* merge);
  /// These return whether they have finished.
  Result<bool> ApplyScopesOf(const causality::Event& slice, StoredEvent* event, const SliceSizes& sizes);
  Result<bool> ApplyPartOf(const causality::ScopeRemoval& scope, ScopeProgress* progress, RowBudget* budget);
  Result<bool> WalkOn(const causality::ScopeRemoval& scope, std::optional<ScopeWalk>* walk,
                      RowBudget* budget);
  Survivors TakeSurvivors(const causality::ScopeRemoval& scope);
  void KeepSurvivors(Survivors survivors);
  void TellSurvivors(std::string_view row_key, const causality::Row& after);
  Result<bool> EraseKeys(std::string_view prefix, std::string* done_to, RowBudget* budget);
  bool is_indexed_ahead() const {
    const auto* const event = std::get_if<UnfinishedEvent>(unfinished_.get());
    return event != nullptr && (*event)->index_ahead() != nullptr;
  }
  Status ListIndexEdits(StoredEvent* event, const SliceSizes& sizes);
  Status EditIndex(IndexAhead* ahead, const SliceSizes& sizes);
  void GiveUp(const UnfinishedEvent& unfinished);
  void GiveUp(const UnfinishedMerge& merge);
  void EndSlices();
  void DropStoredAhead();
  void PruneVoided();
  Status ApplyToRows(const causality::Event& event);
  void Forget();
  ReadableRows::Scan ScanOfStore() const;
  Status CheckFlushed(std::string_view db_prefix) const;
  Status ApplyScope(const causality::ScopeRemoval& scope);
  Status WalkWhole(const causality::ScopeRemoval& scope);
  Status ApplyRange(const causality::ScopeRemoval& scope);
  bool TakesAll(const causality::ScopeRemoval& scope) const;
  std::optional<causality::ScopeRemoval> FrontOfTrim(const causality::ScopeRemoval& scope,
                                                     const ScopeProgress& progress,
                                                     const SliceSizes& sizes) const;
  bool LeavesFewRows(const causality::ScopeRemoval& scope) const;
  Status EraseRange(const causality::ScopeRemoval& scope);
  Status CountAgain(std::string_view prefix);
  Status EraseScope(const causality::ScopeRemoval& scope);
  bool IsFilledBy(std::string_view prefix) const;
  bool GoesKeyByKey(std::string_view prefix) const;
  bool ErasesSlot(const causality::ScopeRemoval& scope) const {
    return scope.prefix.empty() && TakesAll(scope);
  }
  Status EraseUnder(std::string_view prefix);
  Status EraseKey(std::string_view key_prefix);
  Status EraseTag(std::string_view key_prefix, storage::RowTag tag);
  void Uncount(std::string_view prefix, const storage::RowTotals& elements);
  void SetBytes(std::unique_ptr<SlotBytes> bytes);
  void TellWatchers(std::string_view row_key, const causality::Row& before, const causality::Row& after);
  Status EraseRows(std::string_view prefix) { return WalkWhole({std::string(prefix), clock_}); }
  void EraseAllRows();
  bool IsKnownNew(const causality::RowChange& change) const;
  /// Overwrites *updates with the row before and after each change. Stops early once the old rows have
  /// bytes_max.
  Status ReadUpdates(std::span<const causality::RowChange> changes, std::vector<storage::RowUpdate>* updates,
                     size_t bytes_max = SIZE_MAX) const;
  Status ApplyChanges(const causality::Event& event);
  Status WriteMergedRows(const std::vector<KeyedUpdate>& updates);
  void NoteApplied(const causality::Event& event, const causality::EventPtr& encoded);
  void NoteAdvanced(const causality::Dot& dot, causality::HybridTime hlc, const causality::EventPtr& encoded);
  Status WriteRows(const std::vector<KeyedUpdate>& updates);
  /// updates: one for each change of the event.
  Status WriteChanges(const causality::Event& event, std::span<const storage::RowUpdate> updates);
  Status WriteRow(std::string_view row_key, const storage::StoredRow& before, const causality::Row& after,
                  bool is_repair = false);
  Status NoteRowChange(std::string_view row_key, const storage::StoredRow& before,
                       const causality::Row& after, std::string_view after_bytes);

  // Members that every event needs come first, within kHotBytes.
  SlotId id_;
  storage::RowStore* store_;
  storage::RowObserver* observer_;
  causality::SlotClock clock_;
  causality::VersionVector committed_;
  Backlog backlog_;
  uint64_t digest_ = 0;
  uint64_t row_count_ = 0;
  uint64_t collection_rows_ = 0;
  uint64_t replaced_bytes_ = 0;
  causality::HybridTime newest_ = 0;
  bool dirty_ = false;
  bool has_written_ = false;  ///< whether the current event or merge has changed anything
  bool has_large_values_ = false;
  bool has_chunked_values_ = false;
  bool is_watched_ = false;  ///< by watch_, bytes_ or survivors_
  bool is_aside_ = false;
  bool loaded_ = true;  ///< false if the stored clock could not be read
  bool half_merged_ = false;
  bool half_done_ = false;  ///< rows and clock no longer match, for another reason than a lost file
  bool has_loss_ = false;   ///< whether the store has a note of lost data
  RowWatch* watch_ = nullptr;
  std::unique_ptr<SlotBytes> bytes_;
  std::unique_ptr<Unfinished> unfinished_;
  causality::VoidedSet voided_;

  ByteTotals* byte_totals_;
  std::unique_ptr<StoredEvent> stored_ahead_;
  std::vector<Survivors> survivors_;  ///< of recent walks, each with another prefix
  causality::SlotClock synced_;
  /// Ranges of rows that are lost or were changed by half an event. The clock says nothing about what the
  /// store has there, so they are holes in every image of the replica.
  std::vector<KeyRange> unknown_rows_;
  std::optional<SlotImage> aside_;
  std::optional<storage::RowTotals> aside_totals_;  ///< nullopt if rows are known to be lost
  std::string aside_state_;  ///< the stored state when the slot was set aside; kept until Restore
};

}  // namespace orrery::replication
