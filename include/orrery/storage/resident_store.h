#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "orrery/storage/disk_read.h"
#include "orrery/storage/lost_range.h"
#include "orrery/storage/row_observer.h"
#include "orrery/storage/row_store.h"

namespace orrery::storage {

namespace resident {
struct Change;
class Checkpointer;
class DelayedChanges;
class Entries;
class Entry;
class RowJournal;
class SlotWrites;
class WarmUp;
}  // namespace resident
class ScanProgress;

/// The limits of one ResidentStore. They count bytes and calls, never time, so its decisions can be repeated.
struct ResidentLimits {
  /// All entries in memory. At most half of this is dirty after a commit.
  size_t memory_bytes = size_t{64} << 20;
  /// The journal. The longer it is, the more changes of a key become one write of its table.
  size_t journal_bytes = size_t{64} << 20;
  /// A record is checkpointed after this many calls of Tick, even if the journal is short. At least 1.
  size_t record_ticks = 100;
  /// But not while the loop logs this much per tick. The journal is then soon full anyway.
  size_t busy_tick_bytes = size_t{50} << 10;
  /// And only this many slices per tick.
  size_t idle_slices_per_tick = 12;
  /// A loop that has touched this many rows in the last tick does only one slice, so that reads do not queue
  /// up.
  size_t busy_tick_rows = 500;
  /// A step of a checkpoint makes up for about this much of the journal.
  size_t slice_bytes = size_t{16} << 10;
  /// A value of this size goes straight to its table, because the journal would double the cost. But see
  /// edited_bytes_min.
  size_t large_value_bytes = size_t{64} << 10;
  /// So do all further changes of a turn whose record has this size.
  size_t large_record_bytes = size_t{4} << 20;
  /// If a row of this size changes only a little, the journal gets an edit instead of the row. A recovery may
  /// have to read each such row from its table, so there must not be too many.
  size_t edited_bytes_min = size_t{2} << 10;
  /// A range with at most this many keys, all in memory, is deleted key by key.
  size_t single_deletions = 1024;
  /// The entries of a larger range are freed later, this many in each turn.
  size_t freed_per_turn = 1024;
  /// How much a walk loads at a time.
  size_t load_bytes = size_t{256} << 10;
  /// How much a warm-up loads between two ticks.
  size_t warmed_bytes_per_tick = size_t{2} << 20;
  /// A warm-up reads slots with more rows than this last, and one at a time.
  size_t small_slot_rows = 4096;

  /// A larger value does not stay in memory.
  size_t ValueBytesMax() const {
    return std::max(std::min(memory_bytes / 16, kResidentValueBytesMax), large_value_bytes);
  }
  /// How far memory may be filled between two commits. Leaves room for what open cursors have loaded.
  size_t BytesWithinATurn(size_t dirty_bytes) const {
    return std::max(memory_bytes, dirty_bytes) + 4 * load_bytes;
  }
};

/// Each loop has a journal of its own, for the slots that it owns.
struct JournalId {
  size_t loop = 0;
  size_t loops = 1;
};

/// Adds the ids of all journals that have ever had records to *ids. After an error, some may be missing.
[[nodiscard]] Status ListJournals(const RowStore& store, std::vector<JournalId>* ids);
/// Deletes all records, including unreadable ones, in the pending batch.
void DeleteJournals(RowStore* store);

/// The store of a loop: it keeps rows and derived entries in memory, on top of the store on disk.
///
/// A commit does not write these tables. It writes one record with all their changes to the loop's journal,
/// and the changed entries stay *dirty*. A *checkpoint* writes dirty entries to their tables, so that old
/// records can be deleted. The states of slots take the same way, but are in memory only while they are
/// dirty. All else is passed to the disk, in the same atomic batch. See
/// docs/internals/storage.md.
///
/// It differs from the store on disk in two ways. The stores of other loops do not see its dirty entries. And
/// after a failed commit or sync, it answers reads of rows and derived entries with that error.
class ResidentStore final : public RowStore {
 public:
  /// on_scan_progress: see RowStoreOptions.
  ResidentStore(std::unique_ptr<RowStore> disk, JournalId id, const ResidentLimits& limits,
                std::function<void()> on_scan_progress = nullptr);
  ~ResidentStore() override;

  /// Call this first. It loads the changes of the journal as dirty entries. It writes nothing, so it works on
  /// a full disk. kCorruption: changes of any slot may be missing.
  [[nodiscard]] Status Recover();
  /// The rows that Recover could not read, so that they lack their last changes. The caller must note that.
  std::vector<LostRange> TakeRowsLostInRecovery() { return std::exchange(lost_rows_, {}); }

  /// The current totals of a slot's rows; nullopt if the slot is not worth loading.
  using TotalsOf = std::function<std::optional<RowTotals>(SlotId slot)>;
  /// The next ticks load the slots into memory, as far as they fit. Only the first call counts.
  void BeginWarmUp(TotalsOf totals_of);

  /// Makes the records older, and goes on with the warm-up. The default limits expect ten calls a second.
  /// needs_space: checkpoints do not yield to reads, because a deletion frees no space before its checkpoint.
  void Tick(bool needs_space = false);
  /// Lowers the limit of the journal. A longer journal shrinks only as its records are checkpointed, and not
  /// below about sixteen records, so that no commit has to do much of that.
  void CapJournal(size_t bytes);
  /// The same for the entries in memory. Call it regularly: each call frees at most half a megabyte.
  void CapMemory(size_t bytes);
  /// Call this before each turn's commit. Does a slice of the work that can wait:
  /// a sweep that lags, checkpoints of old records, and freeing the entries of deleted ranges.
  void DoChores();
  bool has_chores() const;
  /// Checkpoints all records. Commits that, unless other changes are pending. If this commit fails, so does
  /// the next one.
  void CheckpointAll();

  /// Adds the numbers for INFO, as of the last DoChores or Commit. Any thread.
  void AddNumbers(std::map<std::string, uint64_t>* out) const;

  Result<std::optional<std::string_view>> View(Table table, std::string_view key) const override;
  uint64_t HintFor(Table table, std::string_view key) const override;
  uint64_t HintForKey(SlotId slot, uint8_t db, std::string_view key) const override;
  void PrefetchKey(uint64_t hint) const override;
  void PrefetchRow(uint64_t hint) const override;
  void Put(Table table, std::string_view key, std::string_view value) override;
  void PutOwned(Table table, std::string_view key, std::string value) override;
  void PutUncached(Table table, std::string_view key, std::string value) override;
  void PutSlotState(SlotId slot, std::string_view value) override;
  void PrefetchSlotState(SlotId slot) const override;
  void Delete(Table table, std::string_view key) override;
  void DeleteOfSize(Table table, std::string_view key, size_t value_bytes) override;
  /// REQUIRES: for rows and derived entries, the prefix begins with a slot.
  void DeletePrefix(Table table, std::string_view prefix, std::string_view end = {}) override;
  /// A walk over several slots first checkpoints the table, in the pending batch.
  std::unique_ptr<Cursor> ScanPart(Table table, std::string_view prefix, std::string_view from,
                                   size_t skips_max) const override;
  bool MayLack(SlotId slot) const override;
  bool MayHaveLargeRows(SlotId slot) const override;
  bool Lacks(Table table, std::string_view key) const override;
  bool LacksRun(Table table, std::string_view prefix, std::string_view from, size_t steps) const override;
  /// Keeps the results in memory, unless their slot has been written to the disk meanwhile. REQUIRES: the
  /// reads are of rows or derived entries.
  void ReadSoon(std::vector<DiskRead>&& reads, ReadsDone done) override;
  void NoteEmptySlot(SlotId slot) override;
  bool IsBehind() const override { return disk_->IsBehind(); }
  bool HasPending() const override;
  Status Commit(Durability durability) override;
  void SyncSoon(std::function<void(Status)> done) override;
  /// Checkpoints the slots, and commits that.
  std::unique_ptr<Snapshot> TakeSnapshot(std::span<const SlotId> slots = {}) override;
  bool PrepareSnapshot(SlotId slot, size_t rows_max) override;
  /// Calls CheckpointAll first.
  void ForgetCachedRows() override;

 private:
  using Entry = resident::Entry;

  Result<std::optional<std::string_view>> Load(Table table, std::string_view key, uint64_t hash,
                                               Entry* entry) const;
  Entry* Install(Table table, std::string_view key, uint64_t hash, Entry* entry,
                 std::optional<std::string_view> stored) const;
  void PrefetchForNewRow(std::string_view key) const;
  bool IsInEmptyGap(Table table, std::string_view key) const;
  void SetStoredValue(Entry* entry, std::string_view value) const;
  void Keep(const DiskRead& read);
  void WriteStates(std::string_view prefix) const;
  Entry* FindOrAdd(Table table, std::string_view key, size_t value_bytes) const;
  void PutEntry(Entry* entry, std::string_view value);
  void DeleteEntry(Entry* entry);
  void ApplyDelayed(const resident::Change& change, uint64_t hash);
  void CatchUpOn(Table table) const;
  bool GoesToJournal(size_t value_bytes) const;
  void BypassJournal(Entry* entry);
  void NoteStored(Entry* entry, std::optional<std::string_view> value);
  bool TryEdit(Entry* entry, std::string_view value);
  void SetEditedValue(Entry* entry, std::string_view value);
  void MakeDirty(Entry* entry, bool may_be_stored, size_t value_bytes = 0);
  void SetDirtyValue(Entry* entry, std::string_view value);
  void SetAbsent(Entry* entry);
  void Redo(const resident::Change& change);
  [[nodiscard]] Status RedoEdit(const resident::Change& change);
  void ReadEditedRowsAhead();
  void NewJournal();
  void FitJournalToCap();
  void Fail(const Status& cause);
  void Publish();

  const std::unique_ptr<RowStore> disk_;
  const JournalId id_;
  const ResidentLimits uncapped_;
  size_t journal_cap_ = uncapped_.journal_bytes;
  ResidentLimits limits_;
  const std::unique_ptr<resident::Entries> entries_;
  const std::unique_ptr<ScanProgress> progress_;
  const std::unique_ptr<resident::SlotWrites> writes_;
  const std::unique_ptr<resident::DelayedChanges> delayed_;
  std::unique_ptr<resident::RowJournal> journal_;
  std::unique_ptr<resident::Checkpointer> checkpointer_;
  std::unique_ptr<resident::WarmUp> warm_up_;
  Status failure_;
  std::vector<LostRange> lost_rows_;

  mutable uint64_t hits_ = 0;
  mutable uint64_t misses_ = 0;
  struct {
    std::atomic<uint64_t> hits, misses, entries, bytes, limit, dirty_bytes, journal_bytes, cold_slots;
  } published_;
};

}  // namespace orrery::storage
