// How the changes of a ResidentStore reach the disk: commits and checkpoints. And how they come back.

#include <algorithm>
#include <utility>

#include "orrery/base/check.h"
#include "orrery/base/marks.h"
#include "orrery/storage/resident_store.h"
#include "storage/failed_reads.h"
#include "storage/resident/entries.h"
#include "storage/resident/row_journal.h"
#include "storage/scan_progress.h"

namespace orrery::storage {

bool ResidentStore::HasPending() const {
  return journal_->open_bytes() > 0 || disk_->HasPending();
}

// Under a steady load, each commit checkpoints about as much as it adds.
Status ResidentStore::Commit(Durability durability) {
  journal_->Close();
  while (!journal_->records().empty() &&
         (journal_->bytes() > limits_.journal_bytes || entries_->dirty_bytes() > limits_.memory_bytes / 2))
    CheckpointOldest();
  Status committed = disk_->Commit(durability);
  if (!committed.ok()) Fail(committed);
  entries_->MakeRoom(limits_.CleanBytes(entries_->dirty_bytes()));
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
  entries_->Clear();
  journal_ = std::make_unique<resident::RowJournal>(disk_.get(), id_);
}

// ---- checkpoints ----

// The entry may have changes of the open record. That is safe, because both are in the same commit.
void ResidentStore::Checkpoint(Entry* entry) const {
  if (entry->state() == Entry::State::kPresent) {
    disk_->Put(entry->table(), entry->key(), entry->value());
  } else if (!ORRERY_MUTATION("checkpoint-omits-deletions")) {
    disk_->DeleteOfSize(entry->table(), entry->key(), entry->value_size());
  }
  entries_->MarkClean(entry);
  progress_->CountRow();
}

// RocksDB inserts ascending keys without a search.
void ResidentStore::CheckpointSorted(std::vector<Entry*>* entries) const {
  std::ranges::sort(*entries, {}, [](const Entry* entry) { return std::pair(entry->table(), entry->key()); });
  for (Entry* const entry : *entries) Checkpoint(entry);
  entries->clear();
}

void ResidentStore::CheckpointOldest() {
  ORRERY_MARK("journal record checkpointed");
  const resident::RowJournal::Record& record = journal_->records().front();
  std::vector<Entry*> due;
  for (const SlotId slot : record.slots) {
    entries_->VisitDirty(slot, [&](Entry* entry) {
      if (entry->dirty_since != static_cast<uint32_t>(record.number)) return false;
      due.push_back(entry);
      return !ORRERY_MUTATION("record-deleted-early");
    });
    CheckpointSorted(&due);
  }
  journal_->DeleteOldest();
}

void ResidentStore::Tick() {
  ticks_.push_back(journal_->open().number);
  if (ticks_.size() <= limits_.record_ticks) return;
  old_records_end_ = ticks_.front();
  ticks_.pop_front();
}

bool ResidentStore::has_old_records() const {
  return !journal_->records().empty() && journal_->records().front().number < old_records_end_;
}

void ResidentStore::CheckpointSlice() {
  const size_t bytes = journal_->bytes();
  while (has_old_records() && bytes - journal_->bytes() < limits_.slice_bytes) CheckpointOldest();
  Publish();
}

void ResidentStore::CheckpointAll() {
  const bool is_within_a_turn = HasPending();
  journal_->Close();
  while (!journal_->records().empty()) CheckpointOldest();
  if (!is_within_a_turn && HasPending()) static_cast<void>(Commit(Durability::kMemory));
}

std::unique_ptr<Snapshot> ResidentStore::TakeSnapshot(std::span<const SlotId> slots) {
  ORRERY_CHECK(!HasPending());
  if (slots.empty()) CheckpointAll();
  std::vector<Entry*> due;
  for (const SlotId slot : slots) {
    if (ORRERY_MUTATION("image-before-checkpoint")) break;
    entries_->VisitDirty(slot, [&](Entry* entry) {
      due.push_back(entry);
      return true;
    });
    CheckpointSorted(&due);
  }
  if (HasPending()) static_cast<void>(Commit(Durability::kMemory));
  if (!failure_.ok()) return std::make_unique<FailedSnapshot>(failure_);
  return disk_->TakeSnapshot(slots);
}

void ResidentStore::ForgetCachedRows() {
  CheckpointAll();
  entries_->Clear();
  disk_->ForgetCachedRows();
}

// ---- recovery ----

Status ResidentStore::Recover() {
  Status replayed = journal_->Replay([this](const resident::Change& change) { Redo(change); });
  Publish();
  return replayed;
}

// The tables may already have this change, or later ones. That does not matter, because the journal has all
// later changes of the key, and the last one counts.
void ResidentStore::Redo(const resident::Change& change) {
  using Kind = resident::Change::Kind;
  ORRERY_MARK("change recovered from the journal");
  if (change.kind == Kind::kRangeDeleted)
    return entries_->ForgetRange(change.table, change.key, change.value, progress_.get());
  Entry* const entry = FindOrAdd(change.table, change.key, change.value.size());
  if (change.kind == Kind::kPut) {
    SetDirtyValue(entry, change.value);
  } else if (change.kind == Kind::kDelete) {
    MakeDirty(entry, true);
    SetAbsent(entry);
  } else if (change.kind == Kind::kPatch && entry->state() == Entry::State::kPresent) {
    const std::string_view base = entry->value();
    std::string value(base.substr(0, change.kept_front));
    value.append(change.value).append(base.substr(base.size() - std::min(base.size(), change.kept_back)));
    SetDirtyValue(entry, value);
  } else {
    // The table has the key's value. This holds for a patch without a base, too: the record with the base was
    // deleted by a checkpoint that came after the patch.
    entries_->Forget(entry);
  }
}

Status ResidentStore::Reopen() {
  if (Status s = disk_->Reopen(); !s.ok() || failure_.ok()) return s;
  failure_ = Status::Ok();
  ticks_.clear();
  old_records_end_ = 0;
  return Recover();
}

}  // namespace orrery::storage
