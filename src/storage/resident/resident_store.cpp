// Reads and changes of a ResidentStore. commits.cpp has the way from there to the disk, and back.

#include "orrery/storage/resident_store.h"

#include <utility>

#include "orrery/base/check.h"
#include "orrery/base/marks.h"
#include "orrery/base/short_bytes.h"
#include "orrery/storage/row_key.h"
#include "orrery/storage/slot_row_key.h"
#include "storage/resident/checkpointer.h"
#include "storage/resident/delayed_changes.h"
#include "storage/resident/entries.h"
#include "storage/resident/patches.h"
#include "storage/resident/resident_cursor.h"
#include "storage/resident/row_journal.h"
#include "storage/resident/slot_writes.h"
#include "storage/resident/warm_up.h"
#include "storage/rows/failed_reads.h"

namespace orrery::storage {

using resident::Change;
using resident::DelayedChanges;
using resident::Gap;
using resident::HashEntry;
using resident::IsResident;

ResidentStore::ResidentStore(std::unique_ptr<RowStore> disk, JournalId id, const ResidentLimits& limits,
                             std::function<void()> on_scan_progress)
    : disk_(std::move(disk)),
      id_(id),
      uncapped_(limits),
      limits_(limits),
      entries_(std::make_unique<resident::Entries>()),
      progress_(std::make_unique<ScanProgress>(std::move(on_scan_progress))),
      writes_(std::make_unique<resident::SlotWrites>()),
      delayed_(std::make_unique<DelayedChanges>(entries_.get(),
                                                std::bind_front(&ResidentStore::ApplyDelayed, this))) {
  NewJournal();
}

ResidentStore::~ResidentStore() = default;

// ---- reads ----

void ResidentStore::CatchUpOn(Table table) const {
  if (table == DelayedChanges::kTable && !ORRERY_MUTATION("delayed-changes-overtaken")) delayed_->Apply();
}

Result<std::optional<std::string_view>> ResidentStore::View(Table table, std::string_view key) const {
  if (!IsResident(table)) {
    if (table == Table::kSlots) WriteStates(key);
    return disk_->View(table, key);
  }
  CatchUpOn(table);
  progress_->CountRow();
  const uint64_t hash = HashEntry(table, key);
  Entry* const entry = entries_->Find(table, key, hash);
  if (entry == nullptr || !entry->is_settled()) return Load(table, key, hash, entry);
  ++hits_;
  entries_->set_viewed(entry);
  entry->is_used = true;
  using Viewed = Result<std::optional<std::string_view>>;
  return entry->state() == Entry::State::kPresent ? Viewed(std::in_place, entry->value())
                                                  : Viewed(std::in_place);
}

// entry: the key's, if it has one.
Result<std::optional<std::string_view>> ResidentStore::Load(Table table, std::string_view key, uint64_t hash,
                                                            Entry* entry) const {
  if (!failure_.ok()) return failure_;
  if (entry == nullptr && IsInEmptyGap(table, key)) {
    ++hits_;
    if (table == Table::kRows) PrefetchForNewRow(key);
    return std::optional<std::string_view>();
  }
  ++misses_;
  auto stored = disk_->View(table, key);
  if (!stored.ok() || (*stored && (*stored)->size() > limits_.ValueBytesMax())) return stored;
  entry = Install(table, key, hash, entry, *stored);
  entries_->set_viewed(entry);
  entries_->MakeRoom(limits_.BytesWithinATurn(entries_->dirty_bytes()));
  return *stored ? std::optional(entry->value()) : std::nullopt;
}

// A command that misses a row often adds it, which may change the key count of its database.
void ResidentStore::PrefetchForNewRow(std::string_view key) const {
  entries_->table().PrefetchBucket(HashEntry(Table::kCounts, key.substr(0, kSlotPrefixBytes + 1)));
  entries_->PrefetchDirtyList(LeadingSlot(key));
}

// REQUIRES: the key has no entry.
bool ResidentStore::IsInEmptyGap(Table table, std::string_view key) const {
  if (entries_->IsComplete(table, LeadingSlot(key))) return true;
  resident::Order& order = entries_->OrderOf(table, LeadingSlot(key));
  return order.GapBefore(order.Seek(key)) == Gap::kEmpty;
}

// Keeps what the disk has for the key. entry: the key's, if it has one.
resident::Entry* ResidentStore::Install(Table table, std::string_view key, uint64_t hash, Entry* entry,
                                        std::optional<std::string_view> stored) const {
  if (entry == nullptr) entry = entries_->Add(table, key, hash, stored.value_or("").size());
  stored ? SetStoredValue(entry, *stored) : entries_->ClearValue(entry, Entry::State::kAbsent);
  return entry;
}

void ResidentStore::SetStoredValue(Entry* entry, std::string_view value) const {
  entries_->AddToOrder(entry);
  value.size() <= limits_.ValueBytesMax() ? entries_->SetValue(entry, value)
                                          : entries_->ClearValue(entry, Entry::State::kUnknown);
}

uint64_t ResidentStore::HintFor(Table table, std::string_view key) const {
  return HashEntry(table, key);
}

uint64_t ResidentStore::HintForKey(SlotId slot, uint8_t db, std::string_view key) const {
  return resident::HashOfKey(slot, db, KeyOrder(key));
}

void ResidentStore::PrefetchKey(uint64_t hint) const {
  entries_->table().PrefetchBucket(hint);
}

void ResidentStore::PrefetchRow(uint64_t hint) const {
  entries_->table().PrefetchEntry(hint);
}

std::unique_ptr<Cursor> ResidentStore::ScanPart(Table table, std::string_view prefix, std::string_view from,
                                                size_t skips_max) const {
  if (table == Table::kSlots) WriteStates(prefix);
  if (!IsResident(table)) return disk_->Scan(table, prefix, from);
  if (!failure_.ok()) return std::make_unique<FailedCursor>(failure_);
  CatchUpOn(table);
  if (prefix.size() >= kSlotPrefixBytes) {
    const resident::ResidentCursor::Source source{entries_.get(), disk_.get(), &limits_, progress_.get()};
    return std::make_unique<resident::ResidentCursor>(source, table, prefix, std::max(prefix, from),
                                                      skips_max);
  }
  checkpointer_->WriteAllSlots({.table = table});
  return disk_->Scan(table, prefix, from);
}

// States are read only when a node starts, so a read may just as well come from the pending batch.
void ResidentStore::WriteStates(std::string_view prefix) const {
  const resident::Due states{.table = Table::kSlots};
  if (prefix.size() < kSlotPrefixBytes) return checkpointer_->WriteAllSlots(states);
  if (LeadingSlot(prefix) < kSlotCount) checkpointer_->WriteSlot(LeadingSlot(prefix), states);
}

void ResidentStore::NoteEmptySlot(SlotId slot) {
  if (!failure_.ok()) return;
  for (const Table table : resident::kResidentTables) entries_->NoteEmpty(table, slot);
}

// ---- changes ----

resident::Entry* ResidentStore::FindOrAdd(Table table, std::string_view key, size_t value_bytes) const {
  progress_->CountRow();
  Entry* const viewed = entries_->viewed();
  if (viewed != nullptr && viewed->table() == table && EqualBytes(viewed->key(), key)) return viewed;
  return entries_->FindOrAdd(table, key, value_bytes);
}

bool ResidentStore::GoesToJournal(size_t value_bytes) const {
  return value_bytes < limits_.large_value_bytes && journal_->open_bytes() < limits_.large_record_bytes;
}

void ResidentStore::Put(Table table, std::string_view key, std::string_view value) {
  if (!IsResident(table) || !failure_.ok()) return disk_->Put(table, key, value);
  if (table == DelayedChanges::kTable) return delayed_->Add({Change::Kind::kPut, table, key, value});
  PutEntry(FindOrAdd(table, key, value.size()), value);
}

void ResidentStore::ApplyDelayed(const Change& change, uint64_t hash) {
  progress_->CountRow();
  Entry* const entry = entries_->FindOrAdd(change.table, change.key, hash, change.value.size());
  change.kind == Change::Kind::kPut ? PutEntry(entry, change.value) : DeleteEntry(entry);
}

void ResidentStore::PutEntry(Entry* entry, std::string_view value) {
  if (TryEdit(entry, value)) return;
  const Table table = entry->table();
  const std::string_view key = entry->key();
  if (!GoesToJournal(value.size())) {
    disk_->Put(table, key, value);
    return NoteStored(entry, value);
  }
  // Tree nodes are long and change a little at a time. Unlike an edit, a patch costs no hash. But it needs
  // the whole value earlier in the journal, which a dirty entry has.
  const bool has_base = entry->is_dirty || ORRERY_MUTATION("patch-without-a-base");
  const Change put{Change::Kind::kPut, table, key, value};
  if (table == Table::kIndex && has_base && entry->state() == Entry::State::kPresent) {
    journal_->AddDifference(put, entry->value());
  } else {
    journal_->Add(put);
  }
  SetDirtyValue(entry, value);
}

void ResidentStore::PutOwned(Table table, std::string_view key, std::string value) {
  if (IsResident(table) && failure_.ok()) {
    if (GoesToJournal(value.size())) return Put(table, key, value);
    CatchUpOn(table);
    Entry* const entry = FindOrAdd(table, key, value.size());
    if (TryEdit(entry, value)) return;
    NoteStored(entry, value);
  }
  disk_->PutOwned(table, key, std::move(value));
}

// For an EXPIRE of a long string, for example. Rows get no bare patches, because these would garble them
// after the loss of a record.
bool ResidentStore::TryEdit(Entry* entry, std::string_view value) {
  if (value.size() < limits_.edited_bytes_min || value.size() > limits_.ValueBytesMax()) return false;
  if (entry->table() != Table::kRows || entry->state() != Entry::State::kPresent || !GoesToJournal(0))
    return false;
  const std::optional<std::string> edit = resident::EditBetween(entry->value(), value);
  if (!edit) return false;
  ORRERY_MARK("row journaled as an edit");
  journal_->Add({Change::Kind::kEdit, Table::kRows, entry->key(), *edit});
  SetEditedValue(entry, value);
  return true;
}

// The journal's size also limits the work of a checkpoint, which writes the row once, and of a recovery,
// which copies it for each edit.
void ResidentStore::SetEditedValue(Entry* entry, std::string_view value) {
  constexpr size_t kCopiesPerWrite = 32;
  journal_->open().bytes += entry->is_dirty ? value.size() / kCopiesPerWrite : value.size();
  SetDirtyValue(entry, value);
}

void ResidentStore::PutUncached(Table table, std::string_view key, std::string value) {
  if (!IsResident(table) || !failure_.ok() || GoesToJournal(value.size()))
    return PutOwned(table, key, std::move(value));
  CatchUpOn(table);
  Entry* const entry = FindOrAdd(table, key, 0);
  BypassJournal(entry);
  entries_->AddToOrder(entry);
  entries_->ClearValue(entry, Entry::State::kUnknown);
  disk_->PutOwned(table, key, std::move(value));
}

void ResidentStore::PutSlotState(SlotId slot, std::string_view value) {
  if (!failure_.ok()) return disk_->PutSlotState(slot, value);
  if (!ORRERY_MUTATION("slot-state-not-journaled"))
    journal_->Add({Change::Kind::kPut, Table::kSlots, SlotRowKey(slot, {}).view(), value});
  checkpointer_->NoteState(slot, value);
}

void ResidentStore::PrefetchSlotState(SlotId slot) const {
  checkpointer_->PrefetchState(slot);
}

void ResidentStore::Delete(Table table, std::string_view key) {
  if (!IsResident(table) || !failure_.ok()) return disk_->Delete(table, key);
  if (table == DelayedChanges::kTable) return delayed_->Add({Change::Kind::kDelete, table, key});
  DeleteEntry(FindOrAdd(table, key, 0));
}

void ResidentStore::DeleteEntry(Entry* entry) {
  if (!GoesToJournal(entry->value_size())) {
    disk_->DeleteOfSize(entry->table(), entry->key(), entry->value_size());
    return NoteStored(entry, std::nullopt);
  }
  journal_->Add({Change::Kind::kDelete, entry->table(), entry->key()});
  MakeDirty(entry, entry->state() != Entry::State::kAbsent);
  SetAbsent(entry);
}

void ResidentStore::DeleteOfSize(Table table, std::string_view key, size_t value_bytes) {
  IsResident(table) ? Delete(table, key) : disk_->DeleteOfSize(table, key, value_bytes);
}

void ResidentStore::DeletePrefix(Table table, std::string_view prefix, std::string_view end) {
  if (!IsResident(table) || !failure_.ok()) return disk_->DeletePrefix(table, prefix, end);
  ORRERY_CHECK(prefix.size() >= kSlotPrefixBytes);
  CatchUpOn(table);
  // The disk would have to search for the keys. A whole slot goes there, because it may have stray rows.
  const bool is_whole_slot = prefix.size() == kSlotPrefixBytes && end.empty();
  if (const auto keys =
          is_whole_slot ? std::nullopt : entries_->AllKeysOf(table, prefix, end, limits_.single_deletions)) {
    for (size_t i = 0; i < keys->size(); ++i) PrefetchKey(HintFor(table, (*keys)[i]));
    for (size_t i = 0; i < keys->size(); ++i) Delete(table, (*keys)[i]);
    return;
  }
  disk_->DeletePrefix(table, prefix, end);
  writes_->OnWrite(prefix);
  if (!ORRERY_MUTATION("range-deletion-not-journaled"))
    journal_->Add({Change::Kind::kRangeDeleted, table, prefix, end});
  entries_->ForgetRange(table, prefix, end, limits_.freed_per_turn);
  if (is_whole_slot) entries_->NoteEmpty(table, LeadingSlot(prefix));
}

// The pending batch has the change itself.
void ResidentStore::BypassJournal(Entry* entry) {
  ORRERY_MARK("change written past the journal");
  writes_->OnWrite(entry->key());
  if (entry->may_be_journaled && !ORRERY_MUTATION("journal-overrides-a-stored-value"))
    journal_->Add({Change::Kind::kStored, entry->table(), entry->key()});
  entry->may_be_journaled = false;
  entries_->MarkClean(entry);
}

// value: nullopt for a deletion.
void ResidentStore::NoteStored(Entry* entry, std::optional<std::string_view> value) {
  BypassJournal(entry);
  value ? SetStoredValue(entry, *value) : SetAbsent(entry);
  entries_->MakeRoom(limits_.BytesWithinATurn(entries_->dirty_bytes()));
}

void ResidentStore::MakeDirty(Entry* entry, bool may_be_stored, size_t value_bytes) {
  entry->may_be_journaled = true;
  entry->is_hot = entry->is_dirty && entry->dirty_since != static_cast<uint32_t>(journal_->open().number);
  if (entry->is_dirty) return;
  entry->may_be_stored = may_be_stored;
  entry->times_carried = 0;
  entries_->MarkDirty(entry, journal_->open().number);
  journal_->open().entries += resident::WeightOf(value_bytes);
}

void ResidentStore::SetDirtyValue(Entry* entry, std::string_view value) {
  if (entry->state() == Entry::State::kPresent) {
    MakeDirty(entry, /*may_be_stored=*/true, value.size());
  } else if (entries_->MayBeLate(*entry)) {
    MakeDirty(entry, /*may_be_stored=*/false, value.size());
    entries_->NoteLate(*entry);
  } else {
    const bool may_be_stored =
        entries_->AddToOrder(entry) != Gap::kEmpty && entry->state() != Entry::State::kAbsent;
    MakeDirty(entry, may_be_stored, value.size());
  }
  entries_->SetValue(entry, value);
}

// May free the entry.
void ResidentStore::SetAbsent(Entry* entry) {
  entries_->ClearValue(entry, Entry::State::kAbsent);
  // A key that comes and goes between two checkpoints never reaches its table.
  if (!entry->may_be_stored) entries_->MarkClean(entry);
  if (entry->is_ordered) {
    entries_->DropIfNeedless(*entry);
  } else if (entries_->MayBeLate(*entry)) {
    entries_->Forget(entry);  // its order knows that it is absent
  }
}

// ---- numbers ----

void ResidentStore::Publish() {
  published_.hits.store(hits_, std::memory_order_relaxed);
  published_.misses.store(misses_, std::memory_order_relaxed);
  published_.entries.store(entries_->table().size(), std::memory_order_relaxed);
  published_.bytes.store(entries_->bytes(), std::memory_order_relaxed);
  published_.limit.store(limits_.memory_bytes, std::memory_order_relaxed);
  published_.dirty_bytes.store(entries_->dirty_bytes(), std::memory_order_relaxed);
  published_.cold_slots.store(warm_up_ != nullptr ? warm_up_->slots_left() : 0, std::memory_order_relaxed);
  published_.journal_bytes.store(journal_->bytes(), std::memory_order_relaxed);
}

void ResidentStore::AddNumbers(std::map<std::string, uint64_t>* out) const {
  (*out)["row_cache_hits"] += published_.hits;
  (*out)["row_cache_misses"] += published_.misses;
  (*out)["row_cache_rows"] += published_.entries;
  (*out)["row_cache_bytes"] += published_.bytes;
  (*out)["row_cache_limit"] += published_.limit;
  (*out)["row_cache_dirty_bytes"] += published_.dirty_bytes;
  (*out)["row_cache_slots_to_load"] += published_.cold_slots;
  (*out)["row_journal_bytes"] += published_.journal_bytes;
}

}  // namespace orrery::storage
