// How the changes of a ResidentStore reach the disk: commits and checkpoints. And how they come back.

#include <algorithm>
#include <utility>

#include "orrery/base/check.h"
#include "orrery/base/marks.h"
#include "orrery/storage/resident_store.h"
#include "storage/resident/checkpointer.h"
#include "storage/resident/delayed_changes.h"
#include "storage/resident/entries.h"
#include "storage/resident/patches.h"
#include "storage/resident/row_journal.h"
#include "storage/resident/warm_up.h"
#include "storage/rows/failed_reads.h"
#include "storage/rows/scan_progress.h"

namespace orrery::storage {

bool ResidentStore::HasPending() const {
  return journal_->open_bytes() > 0 || !delayed_->empty() || disk_->HasPending();
}

Status ResidentStore::Commit(Durability durability) {
  if (!ORRERY_MUTATION("delayed-changes-miss-their-commit")) delayed_->Apply();
  checkpointer_->CloseRecord(/*may_lag=*/durability == Durability::kMemory);  // further syncs would cost more
  if (limits_.journal_bytes > journal_cap_) FitJournalToCap();
  Status committed = disk_->Commit(durability);
  writes_->OnCommit();
  if (!committed.ok()) Fail(committed);
  entries_->MakeRoom(limits_.memory_bytes);
  Publish();
  return committed;
}

void ResidentStore::SyncSoon(std::function<void(Status)> done) {
  disk_->SyncSoon([this, done = std::move(done)](const Status& synced) {
    if (!synced.ok()) Fail(synced);
    done(synced);
  });
}

// Memory may have changes that are lost, and no longer knows what the disk lacks.
void ResidentStore::Fail(const Status& cause) {
  if (!failure_.ok()) return;
  failure_ = cause;
  if (warm_up_ != nullptr) warm_up_->Stop();
  delayed_->Drop();
  entries_->Clear();
  NewJournal();
}

void ResidentStore::NewJournal() {
  journal_ = std::make_unique<resident::RowJournal>(disk_.get(), id_);
  checkpointer_ = std::make_unique<resident::Checkpointer>(resident::Checkpointer::Parts{
      entries_.get(), journal_.get(), disk_.get(), writes_.get(), &limits_, progress_.get()});
}

// ---- checkpoints ----

void ResidentStore::Tick(bool needs_space) {
  if (warm_up_ != nullptr) warm_up_->Tick();
  const bool spares_warm_up = warm_up_ != nullptr && warm_up_->is_at_large_slot() && !needs_space;
  if (!spares_warm_up) checkpointer_->Tick(needs_space);
}

void ResidentStore::CapJournal(size_t bytes) {
  journal_cap_ = std::min(uncapped_.journal_bytes, bytes);
  FitJournalToCap();
}

void ResidentStore::FitJournalToCap() {
  limits_.journal_bytes = std::max(journal_cap_, std::min(limits_.journal_bytes, checkpointer_->CalmLimit()));
}

void ResidentStore::CapMemory(size_t bytes) {
  constexpr size_t kStepBytes = size_t{512} << 10;
  const size_t after_step = entries_->bytes() - std::min(entries_->bytes(), kStepBytes);
  limits_.memory_bytes = std::min(uncapped_.memory_bytes, std::max(bytes, after_step));
  entries_->MakeRoom(limits_.memory_bytes);
}

bool ResidentStore::has_chores() const {
  return entries_->has_doomed() || checkpointer_->has_work();
}

void ResidentStore::DoChores() {
  entries_->FreeDoomed(limits_.freed_per_turn);
  checkpointer_->DoSlice();
  Publish();
}

void ResidentStore::CheckpointAll() {
  const bool is_within_a_turn = HasPending();
  delayed_->Apply();
  journal_->Close();
  checkpointer_->EmptyJournal();
  if (!is_within_a_turn && HasPending()) static_cast<void>(Commit(Durability::kMemory));
}

std::unique_ptr<Snapshot> ResidentStore::TakeSnapshot(std::span<const SlotId> slots) {
  ORRERY_CHECK(!HasPending());
  if (slots.empty()) CheckpointAll();
  for (const SlotId slot : slots) PrepareSnapshot(slot, SIZE_MAX);
  if (HasPending()) static_cast<void>(Commit(Durability::kMemory));
  if (!failure_.ok()) return std::make_unique<FailedSnapshot>(failure_);
  return disk_->TakeSnapshot(slots);
}

bool ResidentStore::PrepareSnapshot(SlotId slot, size_t rows_max) {
  if (ORRERY_MUTATION("image-before-checkpoint")) return true;
  return checkpointer_->WriteSlot(slot, {.count_max = rows_max}) < rows_max;
}

void ResidentStore::ForgetCachedRows() {
  CheckpointAll();
  if (warm_up_ != nullptr) warm_up_->Stop();
  entries_->Clear();
  disk_->ForgetCachedRows();
}

// ---- recovery ----

Status ResidentStore::Recover() {
  Status read;
  bool reads_ahead = false;
  Status replayed = journal_->Replay([&](const resident::Change& change) {
    if (change.kind != resident::Change::Kind::kEdit) return Redo(change);
    if (Lacks(change.table, change.key) && !std::exchange(reads_ahead, true)) ReadEditedRowsAhead();
    if (read.ok()) read = RedoEdit(change);
  });
  Publish();
  return read.ok() ? replayed : read;
}

// An edit does not apply if the table has a later value already.
Status ResidentStore::RedoEdit(const resident::Change& change) {
  const auto before = View(change.table, change.key);
  if (before.status().code() == StatusCode::kCorruption) {
    const std::string key(change.key);
    if (!std::ranges::contains(lost_rows_, key, &LostRange::first))
      lost_rows_.push_back({change.table, key, key});
    return Status::Ok();
  }
  if (!before.ok()) return before.status();
  if (const auto value = *before ? resident::Edited(**before, change.value) : std::nullopt) {
    ORRERY_MARK("edit recovered from the journal");
    SetEditedValue(FindOrAdd(change.table, change.key, value->size()), *value);
  }
  return Status::Ok();
}

// The tables may already have this change, or later ones. That does not matter, because the journal has all
// later changes of the key, and the last one counts.
void ResidentStore::Redo(const resident::Change& change) {
  using Kind = resident::Change::Kind;
  ORRERY_MARK("change recovered from the journal");
  if (change.table == Table::kSlots) return checkpointer_->NoteState(LeadingSlot(change.key), change.value);
  if (change.kind == Kind::kRangeDeleted)
    return entries_->ForgetRange(change.table, change.key, change.value, SIZE_MAX);
  Entry* const entry = FindOrAdd(change.table, change.key, change.value.size());
  if (change.kind == Kind::kPut) {
    SetDirtyValue(entry, change.value);
  } else if (change.kind == Kind::kDelete) {
    MakeDirty(entry, true);
    SetAbsent(entry);
  } else if (change.kind == Kind::kPatch && entry->state() == Entry::State::kPresent) {
    std::string value(entry->value());
    change.patch.ApplyTo(&value);
    SetDirtyValue(entry, value);
  } else {
    // The table has the key's value. A patch has no base if a later sweep has deleted that record. That sweep
    // has written the value to the table, or carried it to a record that is still to come.
    entries_->Forget(entry);
  }
}

}  // namespace orrery::storage
