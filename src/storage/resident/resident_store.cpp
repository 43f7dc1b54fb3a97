// Reads and changes of a ResidentStore. checkpoints.cpp has the way from there to the disk, and back.

#include "orrery/storage/resident_store.h"

#include <utility>

#include "orrery/base/check.h"
#include "orrery/base/marks.h"
#include "orrery/storage/row_key.h"
#include "storage/failed_reads.h"
#include "storage/pending_batch.h"
#include "storage/resident/entries.h"
#include "storage/resident/resident_cursor.h"
#include "storage/resident/row_journal.h"

namespace orrery::storage {

using resident::Change;
using resident::Gap;
using resident::IsResident;
using resident::SlotOfKey;

ResidentStore::ResidentStore(std::unique_ptr<RowStore> disk, JournalId id, const ResidentLimits& limits,
                             std::function<void()> on_scan_progress)
    : disk_(std::move(disk)),
      id_(id),
      limits_(limits),
      entries_(std::make_unique<resident::Entries>()),
      journal_(std::make_unique<resident::RowJournal>(disk_.get(), id)),
      progress_(std::make_unique<ScanProgress>(std::move(on_scan_progress))) {
  entries_->Pin(&viewed_);
}

ResidentStore::~ResidentStore() = default;

// ---- reads ----

Result<std::optional<std::string_view>> ResidentStore::View(Table table, std::string_view key) const {
  if (!IsResident(table)) return disk_->View(table, key);
  const uint64_t hash = HashRow(table, key);
  Entry* const entry = entries_->table().Find(table, key, hash);
  if (entry == nullptr || entry->state() > Entry::State::kAbsent) return Load(table, key, hash, entry);
  ++hits_;
  viewed_ = entry;
  entry->is_used = true;
  return entry->state() == Entry::State::kPresent ? std::optional(entry->value()) : std::nullopt;
}

// entry: the key's, if it has one.
Result<std::optional<std::string_view>> ResidentStore::Load(Table table, std::string_view key, uint64_t hash,
                                                            Entry* entry) const {
  if (!failure_.ok()) return failure_;
  resident::Order& order = entries_->OrderOf(table, SlotOfKey(key));
  const auto next = order.entries.lower_bound(key);
  if (entry == nullptr && order.GapBefore(next) == Gap::kEmpty) {
    ++hits_;
    return std::optional<std::string_view>();
  }
  ++misses_;
  auto stored = disk_->View(table, key);
  if (!stored.ok() || (*stored && (*stored)->size() > limits_.ValueBytesMax())) return stored;
  viewed_ = entry != nullptr ? entry : entries_->Add(table, key, hash, stored->value_or("").size());
  if (*stored) {
    if (!viewed_->is_ordered) entries_->AddToOrder(viewed_, &order, next);
    entries_->SetValue(viewed_, **stored);
  } else {
    entries_->ClearValue(viewed_, Entry::State::kAbsent);
  }
  entries_->MakeRoom(limits_.CleanBytesWithinATurn(entries_->dirty_bytes()));
  return *stored ? std::optional(viewed_->value()) : std::nullopt;
}

uint64_t ResidentStore::PrefetchKey(std::string_view key) const {
  const uint64_t hash = HashRow(Table::kRows, key);
  entries_->table().PrefetchBucket(hash);
  return hash;
}

void ResidentStore::PrefetchAgain(uint64_t hint) const {
  entries_->table().PrefetchBucket(hint);
}

void ResidentStore::PrefetchRow(uint64_t hint) const {
  entries_->table().PrefetchEntry(hint);
}

std::unique_ptr<Cursor> ResidentStore::Scan(Table table, std::string_view prefix,
                                            std::string_view from) const {
  if (!IsResident(table)) return disk_->Scan(table, prefix, from);
  if (!failure_.ok()) return std::make_unique<FailedCursor>(failure_);
  if (prefix.size() >= kSlotPrefixBytes) {
    const resident::ResidentCursor::Source source{entries_.get(), disk_.get(), &limits_, progress_.get()};
    return std::make_unique<resident::ResidentCursor>(source, table, prefix, std::max(prefix, from));
  }
  for (SlotId slot = 0; slot < kSlotCount; ++slot) {
    entries_->VisitDirty(slot, [&](Entry* entry) {
      if (entry->table() == table) Checkpoint(entry);
      return true;
    });
  }
  return disk_->Scan(table, prefix, from);
}

void ResidentStore::NoteEmptySlot(SlotId slot) {
  if (!failure_.ok()) return;
  for (const Table table : {Table::kRows, Table::kCounts, Table::kExpiry, Table::kIndex}) {
    resident::Order& order = entries_->OrderOf(table, slot);
    if (order.entries.empty()) order.first_gap = Gap::kEmpty;
  }
}

// ---- changes ----

resident::Entry* ResidentStore::FindOrAdd(Table table, std::string_view key, size_t value_bytes) const {
  const uint64_t hash = HashRow(table, key);
  Entry* const entry = entries_->table().Find(table, key, hash);
  return entry != nullptr ? entry : entries_->Add(table, key, hash, value_bytes);
}

bool ResidentStore::GoesToJournal(size_t value_bytes) const {
  return value_bytes < limits_.large_value_bytes && journal_->open_bytes() < limits_.large_record_bytes;
}

void ResidentStore::Put(Table table, std::string_view key, std::string_view value) {
  if (!IsResident(table) || !failure_.ok()) return disk_->Put(table, key, value);
  Entry* const entry = FindOrAdd(table, key, value.size());
  if (!GoesToJournal(value.size())) {
    disk_->Put(table, key, value);
    return NoteStored(entry, value);
  }
  // Tree nodes are long and change a little at a time. A patch needs the whole value earlier in the journal,
  // which a dirty entry has. Rows get no patches, so that damage to a record cannot garble them.
  const bool has_base = entry->is_dirty || ORRERY_MUTATION("patch-without-a-base");
  journal_->Add(table == Table::kIndex && has_base && entry->state() == Entry::State::kPresent
                    ? resident::Difference(table, key, entry->value(), value)
                    : Change{Change::Kind::kPut, table, key, value});
  SetDirtyValue(entry, value);
}

void ResidentStore::PutOwned(Table table, std::string_view key, std::string value) {
  if (IsResident(table) && failure_.ok()) {
    if (GoesToJournal(value.size())) return Put(table, key, value);
    NoteStored(FindOrAdd(table, key, value.size()), value);
  }
  disk_->PutOwned(table, key, std::move(value));
}

void ResidentStore::Delete(Table table, std::string_view key) {
  if (!IsResident(table) || !failure_.ok()) return disk_->Delete(table, key);
  Entry* const entry = FindOrAdd(table, key, 0);
  if (!GoesToJournal(entry->value_size())) {
    disk_->DeleteOfSize(table, key, entry->value_size());
    return NoteStored(entry, std::nullopt);
  }
  journal_->Add({Change::Kind::kDelete, table, key});
  MakeDirty(entry, entry->state() != Entry::State::kAbsent);
  // A key that comes and goes between two checkpoints never reaches its table.
  if (!entry->may_be_stored) entries_->MarkClean(entry);
  SetAbsent(entry);
}

void ResidentStore::DeletePrefix(Table table, std::string_view prefix, std::string_view end) {
  if (!IsResident(table) || !failure_.ok()) return disk_->DeletePrefix(table, prefix, end);
  ORRERY_CHECK(prefix.size() >= kSlotPrefixBytes);
  // The disk would have to search for the keys. A whole slot goes there, because it may have stray rows.
  const bool is_whole_slot = prefix.size() == kSlotPrefixBytes && end.empty();
  if (const auto keys =
          is_whole_slot ? std::nullopt : entries_->AllKeysOf(table, prefix, end, limits_.single_deletions)) {
    for (const std::string& key : *keys) Delete(table, key);
    return;
  }
  disk_->DeletePrefix(table, prefix, end);
  if (!ORRERY_MUTATION("range-deletion-not-journaled"))
    journal_->Add({Change::Kind::kRangeDeleted, table, prefix, end});
  entries_->ForgetRange(table, prefix, end, progress_.get());
  if (is_whole_slot) entries_->OrderOf(table, SlotOfKey(prefix)).first_gap = Gap::kEmpty;
}

// The pending batch has the change itself. value: nullopt for a deletion.
void ResidentStore::NoteStored(Entry* entry, std::optional<std::string_view> value) {
  ORRERY_MARK("change written past the journal");
  if (entry->may_be_journaled && !ORRERY_MUTATION("journal-overrides-a-stored-value"))
    journal_->Add({Change::Kind::kStored, entry->table(), entry->key()});
  entry->may_be_journaled = false;
  entries_->MarkClean(entry);
  if (value) {
    entries_->AddToOrder(entry);
    value->size() <= limits_.ValueBytesMax() ? entries_->SetValue(entry, *value)
                                             : entries_->ClearValue(entry, Entry::State::kUnknown);
  } else {
    SetAbsent(entry);
  }
  entries_->MakeRoom(limits_.CleanBytesWithinATurn(entries_->dirty_bytes()));
}

void ResidentStore::MakeDirty(Entry* entry, bool may_be_stored) {
  entry->may_be_journaled = true;
  if (entry->is_dirty) return;
  entry->may_be_stored = may_be_stored;
  resident::RowJournal::Record& record = journal_->open();
  if (entries_->MarkDirty(entry, record.number)) record.slots.push_back(SlotOfKey(entry->key()));
}

void ResidentStore::SetDirtyValue(Entry* entry, std::string_view value) {
  const bool was_absent =
      entries_->AddToOrder(entry) == Gap::kEmpty || entry->state() == Entry::State::kAbsent;
  MakeDirty(entry, !was_absent);
  entries_->SetValue(entry, value);
}

// May free the entry.
void ResidentStore::SetAbsent(Entry* entry) {
  entries_->ClearValue(entry, Entry::State::kAbsent);
  if (!entry->is_ordered) return;
  resident::Order& order = entries_->OrderOf(entry->table(), SlotOfKey(entry->key()));
  entries_->DropIfNeedless(&order, order.entries.lower_bound(entry->key()));
}

// ---- numbers ----

void ResidentStore::Publish() {
  published_.hits.store(hits_, std::memory_order_relaxed);
  published_.misses.store(misses_, std::memory_order_relaxed);
  published_.entries.store(entries_->table().size(), std::memory_order_relaxed);
  published_.bytes.store(entries_->bytes(), std::memory_order_relaxed);
  published_.dirty_bytes.store(entries_->dirty_bytes(), std::memory_order_relaxed);
  published_.journal_bytes.store(journal_->bytes(), std::memory_order_relaxed);
}

void ResidentStore::AddNumbers(std::map<std::string, uint64_t>* out) const {
  (*out)["row_cache_hits"] += published_.hits;
  (*out)["row_cache_misses"] += published_.misses;
  (*out)["row_cache_rows"] += published_.entries;
  (*out)["row_cache_bytes"] += published_.bytes;
  (*out)["row_cache_dirty_bytes"] += published_.dirty_bytes;
  (*out)["row_journal_bytes"] += published_.journal_bytes;
}

}  // namespace orrery::storage
