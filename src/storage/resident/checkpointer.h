#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "orrery/storage/resident_store.h"
#include "storage/resident/dirty_states.h"
#include "storage/resident/due_walk.h"
#include "storage/resident/entries.h"
#include "storage/resident/row_journal.h"
#include "storage/resident/slot_writes.h"
#include "storage/rows/scan_progress.h"

namespace orrery::storage::resident {

/// Writes dirty entries and states of slots to their tables, in the disk's pending batch, and decides when.
///
/// It works in *sweeps*. A sweep picks the oldest records of the journal, and goes through the slots in
/// order. It writes the entries that these records have made dirty, and then releases the records. So RocksDB
/// gets ascending keys, which it inserts, flushes and compacts much faster than random ones.
///
/// Under load, a slot's state, its key counts and a *hot* entry (Entry::is_hot) would be dirty again soon. So
/// a sweep *carries* them: it copies them to the open record, which costs far less than a write of their
/// tables. See Balmau et al., "TRIAD: Creating Synergies Between Memory, Disk and Log in Log Structured
/// Key-Value Stores", USENIX ATC 2017.
///
/// An entry may have changes of the open record. That is safe, because both are in the same commit.
class Checkpointer {
 public:
  /// All of these outlive the object.
  struct Parts {
    Entries* entries;
    RowJournal* journal;
    RowStore* disk;
    SlotWrites* writes;
    const ResidentLimits* limits;
    ScanProgress* progress;
  };
  explicit Checkpointer(const Parts& parts)
      : entries_(*parts.entries),
        journal_(*parts.journal),
        disk_(*parts.disk),
        writes_(*parts.writes),
        limits_(*parts.limits),
        progress_(*parts.progress) {}

  void PrefetchState(SlotId slot) const { states_.Prefetch(slot); }
  /// Call this for each state in the open record.
  void NoteState(SlotId slot, std::string_view state) {
    if (states_.Put(slot, state, journal_.open().number)) ++journal_.open().entries;
  }
  /// Closes the journal's open record. Keeps the journal and the dirty entries within their limits, with
  /// about the same work for each byte that is logged. may_lag: after a large record, DoSlice may do most of
  /// that work in the next turns.
  void CloseRecord(bool may_lag);
  /// The lowest limit of the journal at which sweeps would need less than twice their usual pace.
  size_t CalmLimit() const;

  /// Makes the records older. See ResidentStore::Tick.
  void Tick(bool needs_space);
  /// For a sweep that lags, or else for old records.
  bool has_work() const { return is_lagging() || has_idle_work(); }
  void DoSlice();

  /// Writes a slot's entries that are due. Returns how much of due.count_max it has used.
  size_t WriteSlot(SlotId slot, const Due& due) { return WriteSlot(slot, due, Carry::kNothing); }
  void WriteAllSlots(const Due& due);
  /// Writes all entries and deletes all records. REQUIRES: the open record is empty.
  void EmptyJournal();

 private:
  enum class Carry : uint8_t { kNothing, kWhatIsHot };

  struct Sweep {
    uint64_t records_end = 0;
    size_t bytes = 0;    ///< of its records
    size_t entries = 0;  ///< at most
    size_t entries_left = 0;
    size_t slot = 0;
    size_t carry_bytes_left = 0;
    size_t room_bytes_left = 0;  ///< what may be logged until it ends
  };

  bool is_lagging() const { return unpaced_bytes_ >= limits_.slice_bytes; }
  bool has_old_records() const;
  /// Whether there are old records, and the loop has time for them.
  bool has_idle_work() const;
  size_t SliceEntries() const;
  size_t NextDirtySlot(size_t from) const;
  void BeginSweep(uint64_t records_end_max);
  void SweepOn(size_t entries, Carry carry = Carry::kNothing);
  void KeepPace(size_t logged_bytes);
  size_t WriteSlot(SlotId slot, const Due& due, Carry carry);
  size_t WriteEntries(SlotId slot, const Due& due, Carry carry);
  void WriteFound(Carry carry);
  bool TryCarry(const Change& change, Carry carry);
  void Write(Entry* entry);

  Entries& entries_;
  RowJournal& journal_;
  RowStore& disk_;
  SlotWrites& writes_;
  const ResidentLimits& limits_;
  ScanProgress& progress_;

  DirtyStates states_;
  std::optional<Sweep> sweep_;
  std::map<SlotId, DueWalk> walks_;  // of the slots in which a slice has ended
  size_t unpaced_bytes_ = 0;         // logged, but KeepPace has not made up for them
  std::deque<uint64_t> ticks_;       // the number of the open record at each of the last ticks
  uint64_t old_records_end_ = 0;
  size_t tick_bytes_ = 0;  // logged since the last tick
  size_t last_tick_bytes_ = 0;
  uint64_t rows_counted_ = 0;    // by the last tick, and by idle slices since
  size_t idle_slices_left_ = 0;  // until the next tick
  std::vector<Entry*> found_;    // reused memory
};

}  // namespace orrery::storage::resident
