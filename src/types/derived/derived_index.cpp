#include "orrery/types/derived_index.h"

#include <algorithm>
#include <string>
#include <utility>

#include "orrery/storage/row_key.h"
#include "orrery/storage/slot_row_key.h"
#include "orrery/storage/stored_row.h"
#include "orrery/types/element.h"
#include "orrery/types/expiry.h"
#include "orrery/types/key_summary.h"
#include "types/derived/counted_index_writer.h"
#include "types/derived/expiry_entry.h"
#include "types/derived/open_index.h"
#include "types/keys/type_table.h"
#include "types/keys/value_time.h"

namespace orrery::types {

using causality::Cell;
using causality::CellKind;
using causality::HybridTime;
using causality::Row;
using storage::ExpectedRows;
using storage::ObservedChange;
using storage::RowTag;
using storage::Table;

namespace {

// An edit is the prefix of a tree, a key of the tree, and one of these.
constexpr char kEraseEdit = '-';
constexpr char kInsertEdit = '+';

std::string CountKey(SlotId slot, uint8_t db) {
  return storage::SlotPrefix(slot) + static_cast<char>(db);
}

KeyCounts ParseCounts(std::string_view bytes) {
  Decoder in(bytes);
  KeyCounts counts;
  counts.keys = in.GetVarint();
  counts.expires = in.GetVarint();
  return counts;
}

Result<KeyCounts> ReadCounts(SlotId slot, uint8_t db, const storage::RowStore& store) {
  const auto bytes = store.View(Table::kCounts, CountKey(slot, db));
  if (!bytes.ok()) return bytes.status();
  return *bytes ? ParseCounts(**bytes) : KeyCounts();
}

// An empty database has no entry, so an emptied database looks the same as an unused one.
void PutCounts(SlotId slot, uint8_t db, const KeyCounts& counts, storage::RowStore* store) {
  if (counts.keys == 0) return store->Delete(Table::kCounts, CountKey(slot, db));
  std::string bytes;
  Encoder out(&bytes);
  out.PutVarint(counts.keys);
  out.PutVarint(counts.expires);
  store->Put(Table::kCounts, CountKey(slot, db), bytes);
}

// A key's contribution to its database's counts: whether any of its types exists, and whether any has an
// expiry.
struct Counted {
  bool string = false;
  bool string_has_expiry = false;
  bool collection = false;
  bool collection_has_expiry = false;

  bool is_key() const { return string || collection; }
  bool has_expiry() const { return (string && string_has_expiry) || (collection && collection_has_expiry); }
};

Status Recount(SlotId slot, std::string_view row_key, const Counted& before, const Counted& after,
               storage::RowStore* store, KeyCensus* census) {
  if (before.is_key() == after.is_key() && before.has_expiry() == after.has_expiry()) return Status::Ok();
  const auto db = static_cast<uint8_t>(row_key.front());
  if (census != nullptr) census->Prefetch(slot);
  auto counts = ReadCounts(slot, db, *store);
  if (!counts.ok()) return counts.status();
  if ((counts->keys == 0 && before.is_key()) || (counts->expires == 0 && before.has_expiry())) {
    return Status::Corruption("more keys go than were counted");
  }
  counts->keys = counts->keys + (after.is_key() ? 1 : 0) - (before.is_key() ? 1 : 0);
  counts->expires = counts->expires + (after.has_expiry() ? 1 : 0) - (before.has_expiry() ? 1 : 0);
  PutCounts(slot, db, *counts, store);
  if (census != nullptr) census->Set(slot, db, *counts);
  return Status::Ok();
}

// Staged changes may never be applied, so they must not count.
KeyCensus* CensusFor(const OpenIndexes& open, const OpenIndex& index, KeyCensus* census) {
  return open.IsBesideTheShard(index) ? nullptr : census;
}

// Whether the row has a value and no expiry.
bool StaysShown(const Row& row) {
  return !row.empty() && std::none_of(row.cells.begin(), row.cells.end(),
                                      [](const Cell& cell) { return cell.kind == CellKind::kExpiry; });
}

uint64_t SiblingsGained(const ObservedChange& change) {
  const auto values = [](const Row& row) {
    return std::ranges::count(row.cells, CellKind::kValue, &Cell::kind);
  };
  const ptrdiff_t gained = values(change.after) - std::max<ptrdiff_t>(values(change.before), 1);
  if (gained <= 0 || change.row_key == storage::kCommitRecordsRow) return 0;
  const auto parts = storage::SplitRowKey(change.row_key);
  const bool shows_one_value = parts && (parts->tag == RowTag::kString || parts->tag == RowTag::kHash);
  return shows_one_value ? static_cast<uint64_t>(gained) : 0;
}

void CountString(const Row& row, Counted* counted) {
  counted->string = row.HasValue();
  counted->string_has_expiry = DeadlineOf(row).has_value();
}

void CountCollection(const KeySummary& summary, Counted* counted) {
  counted->collection = summary.elements() > 0;
  counted->collection_has_expiry = summary.has_head;
}

// Reads the key's string row from the store. A change to another row of the key does not affect it.
Status ReadString(SlotId slot, std::string_view key_prefix, const storage::RowStore& store, Row* row) {
  constexpr auto kTag = static_cast<char>(RowTag::kString);
  const auto bytes = store.View(Table::kRows, storage::SlotRowKey(slot, key_prefix, {&kTag, 1}).view());
  if (!bytes.ok()) return bytes.status();
  if (*bytes && !causality::DecodeRow(**bytes, row)) return Status::Corruption("row does not decode");
  return Status::Ok();
}

void CountElement(const ObservedChange& change, TagSummary* tag) {
  tag->elements = tag->elements + (change.after.HasValue() ? 1 : 0) - (change.before.HasValue() ? 1 : 0);
  tag->rows = tag->rows + (change.after.empty() ? 0 : 1) - (change.before.empty() ? 0 : 1);
  tag->digest += change.digest_change;
  if (tag->elements == 0) {
    tag->newest = 0;
    tag->newest_is_exact = true;
    return;
  }
  const HybridTime before = NewestValueTime(change.before);
  const HybridTime after = NewestValueTime(change.after);
  if (after >= tag->newest) {
    tag->newest = after;
    tag->newest_is_exact = true;
  } else if (before == tag->newest) {
    tag->newest_is_exact = false;
  }
}

// Chunks without a value are listed as expired, so that the purge finds them.
bool HasLeftoverChunks(const KeySummary& summary) {
  return !summary.has_string && summary.of(RowTag::kChunk).rows > 0;
}

void ListLeftoverChunks(SlotId slot, std::string_view key_prefix, bool had, const KeySummary& summary,
                        storage::RowStore* store) {
  const bool has = HasLeftoverChunks(summary);
  if (had == has || storage::IsHiddenRow(key_prefix) || ORRERY_MUTATION("leftover-chunks-stay")) return;
  const auto listed = [](bool is_listed) { return is_listed ? std::optional<uint64_t>(0) : std::nullopt; };
  MoveExpiryEntry(slot, std::string(key_prefix) + static_cast<char>(RowTag::kChunk), listed(had), listed(has),
                  store);
}

// Handles a string row in a slot that has collections, where the same key may also hold a collection.
Status OnStringChange(const ObservedChange& change, std::string_view key_prefix, OpenIndex* index,
                      KeyCensus* census) {
  Counted before, after;
  CountString(change.before, &before);
  CountString(change.after, &after);
  if (change.slot_has_collections &&
      (before.is_key() != after.is_key() || before.has_expiry() != after.has_expiry())) {
    const auto summary = index->Summary(change.slot, key_prefix);
    if (!summary.ok()) return summary.status();
    CountCollection(**summary, &before);
    CountCollection(**summary, &after);
    if (!(*summary)->empty() && (*summary)->has_string != after.string) {
      const auto changed = index->ChangeSummary(change.slot, key_prefix);
      if (!changed.ok()) return changed.status();
      const bool had_leftovers = HasLeftoverChunks(**changed);
      (*changed)->has_string = after.string;
      ListLeftoverChunks(change.slot, key_prefix, had_leftovers, **changed, index->store());
    }
  }
  return Recount(change.slot, change.row_key, before, after, index->store(), census);
}

// What RecountCollection needs to know of a summary before it changed.
struct SummaryBefore {
  explicit SummaryBefore(const KeySummary& summary)
      : empty(summary.empty()), has_leftover_chunks(HasLeftoverChunks(summary)) {
    CountCollection(summary, &counted);
  }
  bool empty;
  bool has_leftover_chunks;
  Counted counted;
};

// The key's contribution changes only when its first element or head is added, or its last one is removed.
Status RecountCollection(SlotId slot, std::string_view key_prefix, const SummaryBefore& was, KeySummary* is,
                         storage::RowStore* store, KeyCensus* census) {
  Counted before = was.counted;
  Counted after;
  CountCollection(*is, &after);
  if (was.empty || before.is_key() != after.is_key() || before.has_expiry() != after.has_expiry()) {
    Row string;
    if (was.empty || is->has_string) {
      if (Status s = ReadString(slot, key_prefix, *store, &string); !s.ok()) return s;
    }
    CountString(string, &before);
    CountString(string, &after);
    is->has_string = after.string;
    if (Status s = Recount(slot, key_prefix, before, after, store, census); !s.ok()) return s;
  }
  ListLeftoverChunks(slot, key_prefix, was.has_leftover_chunks, *is, store);
  return Status::Ok();
}

// Updates the summary's totals, and the key's part in the counts.
Status CountChange(const ObservedChange& change, const storage::RowKeyParts& parts, KeySummary* summary,
                   storage::RowStore* store, KeyCensus* census) {
  // Usually the key has elements both before and after the change.
  if (parts.tag != RowTag::kHead && summary->of(parts.tag).elements > (change.after.HasValue() ? 0 : 1)) {
    CountElement(change, &summary->of(parts.tag));
    return Status::Ok();
  }
  const SummaryBefore before(*summary);
  if (parts.tag == RowTag::kHead) {
    summary->has_head = !change.after.empty();
  } else {
    CountElement(change, &summary->of(parts.tag));
  }
  return RecountCollection(change.slot, parts.key_prefix, before, summary, store, census);
}

// The summary has no totals for the head and the string, so these two rows are read.
Result<std::optional<ExpectedRows>> RowsOfKey(SlotId slot, std::string_view key_prefix, OpenIndex* index) {
  const auto opened = index->Summary(slot, key_prefix);
  if (!opened.ok()) return opened.status();
  const KeySummary* summary = *opened;
  storage::RowTotals totals;
  for (const RowTag tag : storage::kRowTags) {
    totals.rows += summary->of(tag).rows;
    totals.digest += summary->of(tag).digest;
    if (tag != RowTag::kString && (tag != RowTag::kHead || !summary->has_head)) continue;
    const std::string row_key = std::string(key_prefix) + static_cast<char>(tag);
    const auto bytes = index->store()->View(Table::kRows, storage::WithSlot(slot, row_key));
    if (!bytes.ok()) return bytes.status();
    if (*bytes) totals.Add(storage::RowHash(row_key, **bytes));
  }
  return std::optional(ExpectedRows{totals.rows, totals.digest});
}

}  // namespace

KeyCounts CountKeys(storage::Transaction* transaction, uint8_t db) {
  const auto bytes = transaction->ViewDerived(Table::kCounts, storage::DbPrefix(db));
  return bytes ? ParseCounts(*bytes) : KeyCounts();
}

KeyCounts CountKeys(SlotId slot, uint8_t db, const storage::RowStore& store) {
  const auto counts = ReadCounts(slot, db, store);
  return counts.ok() ? *counts : KeyCounts();
}

void VisitCounts(storage::Cursor* counts, const CountVisitor& visit) {
  for (; counts->Valid(); counts->Next()) {
    const std::string_view key = counts->key();
    if (key.size() != storage::kSlotPrefixBytes + 1) continue;
    visit(storage::LeadingSlot(key), static_cast<uint8_t>(key[2]), ParseCounts(counts->value()));
  }
}

DerivedIndex::DerivedIndex(KeyCensus* census) : census_(census), open_(std::make_unique<OpenIndexes>()) {}
DerivedIndex::~DerivedIndex() = default;

storage::DeferredEntries* DerivedIndex::deferred() {
  return open_.get();
}

Status DerivedIndex::OnRowChange(const ObservedChange& change, storage::RowStore* store) {
  if (change.after.cells.size() > 1) siblings_gained_ += SiblingsGained(change);
  // The common case: overwriting an existing string changes no derived data.
  if (StaysShown(change.before) && StaysShown(change.after) &&
      !(change.slot_has_collections && storage::IsCollectionRow(change.row_key)))
    return Status::Ok();
  if (change.row_key == storage::kCommitRecordsRow || change.row_key == storage::kBookmarkRow)
    return Status::Ok();
  const auto parts = storage::SplitRowKey(change.row_key);
  if (!parts) return Status::Corruption("row key does not parse");
  if (!InfoOf(parts->tag).has_fields)
    MoveExpiryEntry(change.slot, change.row_key, DeadlineOf(change.before), DeadlineOf(change.after), store);
  OpenIndex* const index = &open_->Of(*store);
  Status status = parts->tag == RowTag::kString
                      ? OnStringChange(change, parts->key_prefix, index, CensusFor(*open_, *index, census_))
                      : OnCollectionChange(change, *parts, index);
  if (!is_in_event_) open_->EndEvent();
  return status;
}

Status DerivedIndex::OnCollectionChange(const ObservedChange& change, const storage::RowKeyParts& parts,
                                        OpenIndex* index) {
  const auto summary = index->ChangeSummary(change.slot, parts.key_prefix);
  if (!summary.ok()) return summary.status();
  KeyCensus* const census = CensusFor(*open_, *index, census_);
  if (Status s = CountChange(change, parts, *summary, index->store(), census); !s.ok()) return s;
  if (Status s = Reorder(change, parts, index); !s.ok()) return s;
  const auto index_element = InfoOf(parts.tag).index_element;
  return index_element == nullptr ? Status::Ok() : index_element({change, parts, *summary, index, this});
}

// Both keys are empty if the element keeps its place. They last until the next call.
DerivedIndex::OrderChange DerivedIndex::ChangeOfOrder(const storage::RowKeyParts& parts, const Row& before,
                                                      const Row& after) {
  const auto order_of = InfoOf(parts.tag).order_of;
  OrderChange change{order_of(parts.element, before, &order_before_),
                     order_of(parts.element, after, &order_after_)};
  if (change.erased == change.inserted) change = {};
  return change;
}

// Updates the CountedIndex, if the type has one.
Status DerivedIndex::Reorder(const ObservedChange& change, const storage::RowKeyParts& parts,
                             OpenIndex* index) {
  const TypeInfo& type = InfoOf(parts.tag);
  if (type.order_of == nullptr || (change.is_indexed_ahead && type.is_worth_indexing_ahead))
    return Status::Ok();
  const auto [erased, inserted] = ChangeOfOrder(parts, change.before, change.after);
  if (!erased && !inserted) return Status::Ok();
  CountedIndexWriter order(index, {change.slot, change.row_key.substr(0, parts.key_prefix.size() + 1)});
  if (erased) {
    if (Status s = order.Erase(*erased); !s.ok()) return s;
  }
  return inserted ? order.Insert(*inserted) : Status::Ok();
}

bool DerivedIndex::IsWorthIndexingAhead(std::string_view row_key) const {
  const auto parts = storage::SplitRowKey(row_key);
  return parts && InfoOf(parts->tag).is_worth_indexing_ahead;
}

void DerivedIndex::ListIndexEdits(std::string_view row_key, const Row& before, const Row& after,
                                  PackedStrings* edits) {
  const storage::RowKeyParts parts = *storage::SplitRowKey(row_key);
  const auto [erased, inserted] = ChangeOfOrder(parts, before, after);
  const std::string_view tree = row_key.substr(0, parts.key_prefix.size() + 1);
  if (erased) edits->Append(edit_.assign(tree).append(*erased) += kEraseEdit);
  if (inserted) edits->Append(edit_.assign(tree).append(*inserted) += kInsertEdit);
}

Status DerivedIndex::EditIndex(SlotId slot, std::string_view edit, storage::RowStore* store) {
  const size_t tree_bytes = storage::KeyPrefixSize(edit) + 1;
  const std::string_view key = edit.substr(tree_bytes, edit.size() - tree_bytes - 1);
  CountedIndexWriter order(&open_->Of(*store), {slot, edit.substr(0, tree_bytes)});
  return edit.back() == kInsertEdit ? order.Insert(key) : order.Erase(key);
}

void DerivedIndex::EndEvent(storage::RowStore* /*store*/) {
  is_in_event_ = false;
  open_->EndEvent();
}

Result<std::optional<storage::RowTotals>> DerivedIndex::OnElementsRemoved(SlotId slot,
                                                                          std::string_view key_prefix,
                                                                          RowTag tag,
                                                                          storage::RowStore* store) {
  OpenIndex& index = open_->Of(*store);
  const auto stored = index.Summary(slot, key_prefix);
  if (!stored.ok()) return stored.status();
  const storage::RowTotals totals{(*stored)->of(tag).rows, (*stored)->of(tag).digest};
  if (totals.rows == 0) return std::optional(totals);
  const auto changed = index.ChangeSummary(slot, key_prefix);
  if (!changed.ok()) return changed.status();
  KeySummary* const summary = *changed;
  const SummaryBefore before(*summary);
  summary->of(tag) = TagSummary();
  const std::string prefix = storage::WithSlot(slot, key_prefix) + static_cast<char>(tag);
  index.DeletePrefix(prefix);
  if (InfoOf(tag).has_fields) {
    MoveExpiryEntry(slot, std::string_view(prefix).substr(storage::kSlotPrefixBytes),
                    std::exchange(summary->first_field_deadline_ms, std::nullopt), std::nullopt, store);
  }
  const Status status =
      RecountCollection(slot, key_prefix, before, summary, store, CensusFor(*open_, index, census_));
  open_->EndEvent();
  if (!status.ok()) return status;
  return std::optional(totals);
}

// The store is about to lose the slot's entries, so none of them may stay open.
void DerivedIndex::OnSlotErased(SlotId slot) {
  open_->Write();
  if (census_ != nullptr) census_->Clear(slot);
}

bool DerivedIndex::IsKnownAbsent(SlotId slot, std::string_view row_key,
                                 const storage::RowStore& store) const {
  const auto parts = storage::SplitRowKey(row_key);
  if (!parts || parts->tag == RowTag::kHead || parts->tag == RowTag::kString) return false;
  const auto summary = open_->Of(store).Summary(slot, parts->key_prefix);
  if (!summary.ok()) return false;
  if ((*summary)->of(parts->tag).rows == 0) return true;
  const auto is_known_absent = InfoOf(parts->tag).is_known_absent;
  return is_known_absent != nullptr && is_known_absent(parts->element, **summary);
}

storage::Audience DerivedIndex::AudienceOf(std::string_view row_key) const {
  const auto parts = storage::SplitRowKey(row_key);
  const auto audience_of = parts ? InfoOf(parts->tag).audience_of : nullptr;
  return audience_of != nullptr ? audience_of(parts->element) : storage::Audience();
}

bool DerivedIndex::IsSlowUntilIndexed(std::string_view row_key) const {
  const auto parts = storage::SplitRowKey(row_key);
  return parts && InfoOf(parts->tag).is_slow_until_indexed;
}

std::optional<uint64_t> DerivedIndex::CountKeys(SlotId slot, uint8_t db,
                                                const storage::RowStore& store) const {
  const auto counts = ReadCounts(slot, db, store);
  return counts.ok() ? std::optional(counts->keys) : std::nullopt;
}

Result<std::optional<ExpectedRows>> DerivedIndex::RowsOfWalk(SlotId slot, std::string_view prefix,
                                                             std::string_view from,
                                                             const storage::RowStore& store) const {
  if (from.empty() && !prefix.empty() && storage::KeyPrefixSize(prefix) == prefix.size())
    return RowsOfKey(slot, prefix, &open_->Of(store));
  const auto parts = storage::SplitRowKey(prefix);
  if (!parts || parts->tag == RowTag::kHead || parts->tag == RowTag::kString)
    return std::optional<ExpectedRows>();
  const TypeInfo& type = InfoOf(parts->tag);
  const bool is_all =
      parts->element.empty() && (from.empty() || (type.is_in_hash_order && from == ElementOrderBytes(0)));
  if (!is_all && type.rows_of_part == nullptr) return std::optional<ExpectedRows>();
  const auto summary = open_->Of(store).Summary(slot, parts->key_prefix);
  if (!summary.ok()) return summary.status();
  const TagSummary& totals = (*summary)->of(parts->tag);
  if (is_all) return std::optional(ExpectedRows{totals.rows, totals.digest});
  const std::optional<uint64_t> rows = type.rows_of_part(parts->element, from, totals);
  return rows ? std::optional(ExpectedRows{*rows}) : std::nullopt;
}

Status DerivedIndex::Rebuild(SlotId slot, storage::RowStore* store) {
  OnSlotErased(slot);
  for (const Table table : {Table::kCounts, Table::kExpiry, Table::kIndex})
    store->DeletePrefix(table, storage::SlotPrefix(slot));
  BeginEvent();
  Status status = IndexRows(slot, store);
  EndEvent(store);
  open_->Write();
  return status;
}

Status DerivedIndex::IndexRows(SlotId slot, storage::RowStore* store) {
  const std::string prefix = storage::SlotPrefix(slot);
  // It is safe to write during this scan, because the writes go to other tables.
  auto cursor = store->Scan(Table::kRows, prefix);
  for (; cursor->Valid(); cursor->Next()) {
    Row row;
    if (!causality::DecodeRow(cursor->value(), &row)) return Status::Corruption("row does not decode");
    const std::string_view row_key = cursor->key().substr(prefix.size());
    const uint64_t digest = storage::RowHash(row_key, cursor->value());
    if (Status s = OnRowChange({slot, row_key, Row(), row, digest, true}, store); !s.ok()) return s;
  }
  return cursor->status();
}

}  // namespace orrery::types
