#include "orrery/types/derived_index.h"

#include <algorithm>
#include <string>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/storage/row_key.h"
#include "orrery/storage/slot_row_key.h"
#include "orrery/storage/stored_row.h"
#include "orrery/types/counted_index.h"
#include "orrery/types/element.h"
#include "orrery/types/expiry.h"
#include "orrery/types/key_summary.h"
#include "types/field_expiry.h"
#include "types/stream_index.h"
#include "types/stream_rows.h"
#include "types/value_time.h"

namespace orrery::types {

using causality::Cell;
using causality::CellKind;
using causality::HybridTime;
using causality::Row;
using storage::ExpectedRows;
using storage::ExpiryKey;
using storage::ObservedChange;
using storage::RowTag;
using storage::Table;

namespace {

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

// Whether the row has a value and no expiry.
bool StaysShown(const Row& row) {
  return !row.empty() && std::none_of(row.cells.begin(), row.cells.end(),
                                      [](const Cell& cell) { return cell.kind == CellKind::kExpiry; });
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

// Handles a string row in a slot that has collections, where the same key may also hold a collection.
Status OnStringChange(const ObservedChange& change, std::string_view key_prefix, storage::RowStore* store,
                      KeyCensus* census) {
  Counted before, after;
  CountString(change.before, &before);
  CountString(change.after, &after);
  if (change.slot_has_collections &&
      (before.is_key() != after.is_key() || before.has_expiry() != after.has_expiry())) {
    auto summary = ReadSummary(change.slot, key_prefix, *store);
    if (!summary.ok()) return summary.status();
    CountCollection(*summary, &before);
    CountCollection(*summary, &after);
    if (!summary->empty() && summary->has_string != after.string) {
      summary->has_string = after.string;
      WriteSummary(change.slot, key_prefix, *summary, store);
    }
  }
  return Recount(change.slot, change.row_key, before, after, store, census);
}

// What RecountCollection needs to know of a summary before it changed.
struct SummaryBefore {
  explicit SummaryBefore(const KeySummary& summary) : empty(summary.empty()) {
    CountCollection(summary, &counted);
  }
  bool empty;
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
  return Status::Ok();
}

// Updates the CountedIndex, if the type has one.
Status Reorder(const ObservedChange& change, const storage::RowKeyParts& parts, CountedIndexWriter* order,
               storage::RowStore* store) {
  const auto before = CountedOrderOf(parts.tag, parts.element, change.before);
  const auto after = CountedOrderOf(parts.tag, parts.element, change.after);
  if (before == after) return Status::Ok();
  order->Open(change.slot, change.row_key.substr(0, parts.key_prefix.size() + 1), store);
  if (before) {
    if (Status s = order->Erase(*before); !s.ok()) return s;
  }
  return after ? order->Insert(*after) : Status::Ok();
}

void MoveExpiryEntry(SlotId slot, std::string_view row_key, std::optional<uint64_t> from_ms,
                     std::optional<uint64_t> to_ms, storage::RowStore* store) {
  if (from_ms == to_ms) return;
  if (from_ms && !ORRERY_MUTATION("expiry-entries-outlive-their-rows"))
    store->Delete(Table::kExpiry, ExpiryKey(slot, *from_ms, row_key));
  if (to_ms) store->Put(Table::kExpiry, ExpiryKey(slot, *to_ms, row_key), "");
}

// REQUIRES: Reorder has applied the change.
Status UpdateFirstFieldDeadline(const ObservedChange& change, const storage::RowKeyParts& parts,
                                KeySummary* summary, CountedIndexWriter* order, storage::RowStore* store) {
  const auto before = DeadlineOf(change.before), after = DeadlineOf(change.after);
  if (before == after) return Status::Ok();
  const std::string prefix(change.row_key.substr(0, parts.key_prefix.size() + 1));
  std::optional<uint64_t> first = summary->first_field_deadline_ms;
  if (after && (!first || *after < *first)) {
    first = after;
  } else if (before == first) {
    order->Close();
    storage::Transaction::Context context;
    context.slot = change.slot;
    storage::Transaction reading(*store, context);
    first = FieldExpiryIndex(&reading, prefix).FirstDeadline();
    if (!reading.status().ok()) return reading.status();
  }
  MoveExpiryEntry(change.slot, prefix, std::exchange(summary->first_field_deadline_ms, first), first, store);
  return Status::Ok();
}

Status OnCollectionChange(const ObservedChange& change, const storage::RowKeyParts& parts,
                          KeySummary* summary, CountedIndexWriter* order, storage::RowStore* store,
                          KeyCensus* census) {
  const SummaryBefore before(*summary);
  if (parts.tag == RowTag::kHead) {
    summary->has_head = !change.after.empty();
  } else {
    CountElement(change, &summary->of(parts.tag));
    if (Status s = Reorder(change, parts, order, store); !s.ok()) return s;
  }
  if (parts.tag == RowTag::kHash) {
    if (Status s = UpdateFirstFieldDeadline(change, parts, summary, order, store); !s.ok()) return s;
  }
  if (parts.tag == RowTag::kStream) {
    if (Status s = IndexStreamRow(change, parts.element, summary, store); !s.ok()) return s;
  }
  return RecountCollection(change.slot, parts.key_prefix, before, summary, store, census);
}

// The summary has no totals for the head and the string, so these two rows are read.
Result<std::optional<ExpectedRows>> RowsOfKey(SlotId slot, std::string_view key_prefix,
                                              const storage::RowStore& store) {
  const auto summary = ReadSummary(slot, key_prefix, store);
  if (!summary.ok()) return summary.status();
  storage::RowTotals totals;
  for (const RowTag tag : storage::kRowTags) {
    totals.rows += summary->of(tag).rows;
    totals.digest += summary->of(tag).digest;
    if (tag != RowTag::kString && (tag != RowTag::kHead || !summary->has_head)) continue;
    const std::string row_key = std::string(key_prefix) + static_cast<char>(tag);
    const auto bytes = store.View(Table::kRows, storage::WithSlot(slot, row_key));
    if (!bytes.ok()) return bytes.status();
    if (*bytes) totals.Add(storage::RowHash(row_key, **bytes));
  }
  return std::optional(ExpectedRows{totals.rows, totals.digest});
}

bool NamesPart(std::string_view element, StreamPart part) {
  return element.size() == 1 && IsPart(element, part);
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
    const auto slot = static_cast<SlotId>((static_cast<uint8_t>(key[0]) << 8) | static_cast<uint8_t>(key[1]));
    visit(slot, static_cast<uint8_t>(key[2]), ParseCounts(counts->value()));
  }
}

Status DerivedIndex::OnRowChange(const ObservedChange& change, storage::RowStore* store) {
  // The common case: overwriting an existing string changes no derived data.
  if (!change.slot_has_collections && StaysShown(change.before) && StaysShown(change.after))
    return Status::Ok();
  if (change.row_key == storage::kCommitRecordsRow || change.row_key == storage::kBookmarkRow)
    return Status::Ok();
  const auto parts = storage::SplitRowKey(change.row_key);
  if (!parts) return Status::Corruption("row key does not parse");
  if (parts->tag != RowTag::kHash)
    MoveExpiryEntry(change.slot, change.row_key, DeadlineOf(change.before), DeadlineOf(change.after), store);
  if (parts->tag == RowTag::kString) {
    summary_.Close(store);
    return OnStringChange(change, parts->key_prefix, store, census_);
  }
  const auto summary = summary_.Open(change.slot, parts->key_prefix, store);
  if (!summary.ok()) return summary.status();
  Status status = OnCollectionChange(change, *parts, *summary, &order_, store, census_);
  if (!is_in_event_) Close(store);
  return status;
}

void DerivedIndex::EndEvent(storage::RowStore* store) {
  is_in_event_ = false;
  Close(store);
}

void DerivedIndex::Close(storage::RowStore* store) {
  summary_.Close(store);
  order_.Close();
}

Result<std::optional<storage::RowTotals>> DerivedIndex::OnElementsRemoved(SlotId slot,
                                                                          std::string_view key_prefix,
                                                                          RowTag tag,
                                                                          storage::RowStore* store) {
  auto summary = ReadSummary(slot, key_prefix, *store);
  if (!summary.ok()) return summary.status();
  const SummaryBefore before(*summary);
  const storage::RowTotals totals{summary->of(tag).rows, summary->of(tag).digest};
  if (totals.rows == 0) return std::optional(totals);
  summary->of(tag) = TagSummary();
  std::string prefix = storage::WithSlot(slot, key_prefix);
  prefix.push_back(static_cast<char>(tag));
  store->DeletePrefix(Table::kIndex, prefix);
  if (tag == RowTag::kHash) {
    MoveExpiryEntry(slot, std::string_view(prefix).substr(storage::kSlotPrefixBytes),
                    std::exchange(summary->first_field_deadline_ms, std::nullopt), std::nullopt, store);
  }
  if (Status s = RecountCollection(slot, key_prefix, before, &*summary, store, census_); !s.ok()) return s;
  WriteSummary(slot, key_prefix, *summary, store);
  return std::optional(totals);
}

void DerivedIndex::OnSlotErased(SlotId slot) {
  if (census_ != nullptr) census_->Clear(slot);
}

// Looking for a new entry in the table files would make XADD slower as the stream grows.
bool DerivedIndex::IsKnownAbsent(SlotId slot, std::string_view row_key,
                                 const storage::RowStore& store) const {
  const auto parts = storage::EndsLikeStreamEntry(row_key) ? storage::SplitRowKey(row_key) : std::nullopt;
  if (!parts || parts->tag != RowTag::kStream || !IsPart(parts->element, StreamPart::kEntry)) return false;
  const auto summary = ReadSummary(slot, parts->key_prefix, store);
  return summary.ok() &&
         (IdOfRow(row_key) > summary->stream_id_bound || ORRERY_MUTATION("homes-presume-new-ids-unused"));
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
    return RowsOfKey(slot, prefix, store);
  const auto parts = storage::SplitRowKey(prefix);
  if (!parts || parts->tag == RowTag::kHead || parts->tag == RowTag::kString)
    return std::optional<ExpectedRows>();
  const bool is_stream = parts->tag == RowTag::kStream;
  const bool is_in_hash_order = !is_stream && parts->tag != RowTag::kList;
  const bool is_all =
      parts->element.empty() && (from.empty() || (is_in_hash_order && from == ElementOrderBytes(0)));
  const bool is_entries = is_stream && NamesPart(parts->element, StreamPart::kEntry) && from.empty();
  const bool is_after_entries = is_stream && parts->element.empty() && NamesPart(from, StreamPart::kState);
  if (!is_all && !is_entries && !is_after_entries) return std::optional<ExpectedRows>();
  const auto summary = ReadSummary(slot, parts->key_prefix, store);
  if (!summary.ok()) return summary.status();
  const TagSummary& totals = summary->of(parts->tag);
  if (is_all) return std::optional(ExpectedRows{totals.rows, totals.digest});
  return std::optional(ExpectedRows{is_entries ? totals.entries : totals.rows - totals.entries});
}

Status DerivedIndex::Rebuild(SlotId slot, storage::RowStore* store) {
  const std::string prefix = storage::SlotPrefix(slot);
  for (const Table table : {Table::kCounts, Table::kExpiry, Table::kIndex})
    store->DeletePrefix(table, prefix);
  OnSlotErased(slot);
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
