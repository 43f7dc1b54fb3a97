#include "replication/replica/slot_replica.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "orrery/base/check.h"
#include "orrery/base/marks.h"
#include "orrery/storage/checked_cursor.h"
#include "orrery/storage/logical_bytes.h"
#include "orrery/storage/row_key.h"
#include "orrery/storage/slot_row_key.h"

namespace orrery::replication {

using causality::Event;
using causality::Knowledge;
using causality::Row;
using causality::RowChange;
using causality::SlotClock;
using storage::DecodeStoredRow;
using storage::ReadStoredRow;
using storage::RowUpdate;
using storage::StoredRow;
using storage::Table;

namespace {

constexpr uint8_t kFormat = 2;
// Flags in a byte that follows the state, unless it is 0.
constexpr uint8_t kHasUnfinishedEvent = 1;
constexpr uint8_t kHasBytes = 2;  // the logical bytes follow
constexpr uint8_t kBytesAreExact = 4;
constexpr uint8_t kHasUnfinishedMerge = 8;  // its next slice and its number of slices follow
constexpr uint8_t kHasChunkedValues = 16;   // a sparse string may be huge, and have only one row
// The state does not say how large the rows are. 32 rows of chunks have 2 MB, and need a break.
constexpr uint64_t kRowsOfALargeValue = 32;
// With its row key, which repeats the name of the collection.
constexpr size_t kLargeElementBytes = 4096;
// Larger rows are not copied into the batch; they take the buffer with them.
constexpr size_t kRowBytesKept = 4096;

std::string SlotKey(SlotId slot) {
  return storage::SlotPrefix(slot);
}

// An event usually replaces most of a row, so the removed cells are not copied first.
void CopyWithout(const Row& row, const std::vector<causality::CellId>& removed, Row* rest) {
  rest->cells.clear();
  for (const causality::Cell& cell : row.cells) {
    if (!std::ranges::contains(removed, cell.id())) rest->cells.push_back(cell);
  }
}

constexpr size_t kPrefetchedRows = 16;

void PrefetchFirstRows(const storage::RowStore& store, SlotId slot, std::span<const RowChange> changes) {
  absl::InlinedVector<uint64_t, kPrefetchedRows> hints;
  for (const RowChange& change : changes.first(std::min(changes.size(), kPrefetchedRows)))
    hints.push_back(store.HintFor(Table::kRows, storage::SlotRowKey(slot, change.row_key)));
  for (const uint64_t hint : hints) store.PrefetchKey(hint);
  for (const uint64_t hint : hints) store.PrefetchRow(hint);
}

}  // namespace

Status SlotReplica::Load() {
  auto bytes = store_->Get(Table::kSlots, SlotKey(id_));
  loaded_ = bytes.ok() && (!*bytes || DecodeOwn(**bytes));
  if (loaded_) return Status::Ok();
  Forget();
  return bytes.ok() ? Status::Corruption("slot state does not decode") : bytes.status();
}

Status SlotReplica::LoadFrom(std::string_view own_value) {
  loaded_ = DecodeOwn(own_value);
  if (loaded_) return Status::Ok();
  Forget();
  return Status::Corruption("slot state does not decode");
}

bool SlotReplica::DecodeOwn(std::string_view bytes) {
  const auto own = ParseOwnEntry(bytes);
  if (!own) return false;
  Decoder in(own->state);
  const uint8_t format = in.GetU8();
  clock_ = SlotClock::Decode(&in);
  voided_ = causality::VoidedSet::Decode(&in);
  digest_ = in.GetU64();
  row_count_ = in.GetVarint();
  collection_rows_ = in.GetVarint();
  newest_ = in.GetU64();
  synced_ = clock_;
  has_large_values_ = collection_rows_ >= kRowsOfALargeValue;
  if (format != kFormat) return false;
  if (in.done()) return true;
  const uint8_t flags = in.GetU8();
  const uint64_t count = (flags & kHasBytes) != 0 ? in.GetVarint() : 0;
  if ((flags & kHasUnfinishedMerge) != 0) {
    ORRERY_MARK("unfinished merge resumed after a start");
    const UnfinishedMerge merge{in.GetVarint(), in.GetVarint()};
    if (!ORRERY_MUTATION("unfinished-merges-forgotten")) unfinished_ = std::make_unique<Unfinished>(merge);
  }
  if (!in.done() || flags == 0 || flags >= 2 * kHasChunkedValues) return false;
  has_chunked_values_ = (flags & kHasChunkedValues) != 0 && !ORRERY_MUTATION("sparse-strings-forgotten");
  if ((flags & kHasBytes) != 0 && byte_totals_ != nullptr)
    SetBytes(std::make_unique<SlotBytes>(id_, store_, byte_totals_, count, (flags & kBytesAreExact) != 0));
  return (flags & kHasUnfinishedEvent) == 0 || ResumeSlices();
}

std::string SlotReplica::State() const {
  std::string bytes;
  AppendState(&bytes);
  return bytes;
}

void SlotReplica::AppendState(std::string* bytes) const {
  if (is_aside_) {
    bytes->append(aside_state_);
    return;
  }
  Encoder out(bytes);
  out.PutU8(kFormat);
  clock_.Encode(&out);
  voided_.Encode(&out);
  out.PutAtMost(4 * kVarintBytesMax, [this](RawEncoder* totals) {
    totals->PutU64(digest_);
    totals->PutVarint(row_count_);
    totals->PutVarint(collection_rows_);
    totals->PutU64(newest_);
  });
  if (bytes_ != nullptr || is_unfinished() || has_chunked_values()) [[unlikely]]
    AppendFlags(&out);
}

void SlotReplica::AppendFlags(Encoder* out) const {
  const auto* const merge = std::get_if<UnfinishedMerge>(unfinished_.get());
  uint8_t flags = 0;
  if (is_unfinished()) flags |= merge != nullptr ? kHasUnfinishedMerge : kHasUnfinishedEvent;
  if (bytes_ != nullptr) flags |= kHasBytes;
  if (bytes_ != nullptr && bytes_->is_exact()) flags |= kBytesAreExact;
  if (has_chunked_values()) flags |= kHasChunkedValues;
  out->PutU8(flags);
  if (bytes_ != nullptr) out->PutVarint(bytes_->bytes());
  if (merge == nullptr) return;
  out->PutVarint(merge->next_slice);
  out->PutVarint(merge->slices);
}

void SlotReplica::SetBytes(std::unique_ptr<SlotBytes> bytes) {
  bytes_ = std::move(bytes);
  Watch(watch_);
}

// Earlier releases cannot read a state with a count, so it goes when counting stops.
bool SlotReplica::CountBytes(bool counts) {
  if (counts == (bytes_ != nullptr)) return false;
  SetBytes(counts ? std::make_unique<SlotBytes>(id_, store_, byte_totals_, 0, row_count_ == 0) : nullptr);
  if (counts || clock_.empty()) return false;
  dirty_ = true;
  return true;
}

bool SlotReplica::CountOn(uint64_t* budget_bytes) {
  bytes_->CountOn(row_count_, budget_bytes);
  dirty_ = dirty_ || bytes_->is_exact();
  return bytes_->is_exact();
}

SlotReplica::Fit SlotReplica::Classify(const causality::Dot& dot) const {
  if (clock_.Covers(dot)) return ORRERY_MUTATION("duplicates-applied") ? Fit::kNext : Fit::kDuplicate;
  if (ORRERY_MUTATION("early-events-applied")) return Fit::kNext;
  return clock_.Get(dot.actor) + 1 == dot.counter ? Fit::kNext : Fit::kGap;
}

Status SlotReplica::Apply(const Event& event, const causality::EventPtr& encoded) {
  if (Status s = ApplyToRows(event); !s.ok()) return s;
  NoteApplied(event, encoded);
  return Status::Ok();
}

Status SlotReplica::ApplyToRows(const Event& event) {
  has_written_ = false;
  for (const auto& scope : event.scopes) {
    if (Status s = ApplyScope(scope); !s.ok()) return s;
  }
  return ApplyChanges(event);
}

bool SlotReplica::TryReplace(const causality::Replacement& event, const causality::EventPtr& encoded) {
  const bool needs_cells = is_watched_ && (watch_ != nullptr || !survivors_.empty());
  if (needs_cells || !voided_.empty() || !clock_.Covers(event.removed.dot)) return false;
  if (collection_rows_ > 0 && storage::IsCollectionRow(event.row_key) &&
      !ORRERY_MUTATION("elements-replaced-like-strings"))
    return false;
  const storage::SlotRowKey key(id_, event.row_key);
  const auto stored = store_->View(Table::kRows, key.view());
  if (!stored.ok() || !*stored) return false;
  const auto there = causality::SoleValueId(**stored);
  if (there != event.removed && !(there && ORRERY_MUTATION("replaces-cells-that-were-not-seen")))
    return false;
  ORRERY_MARK("value replaced by its bytes");
  observer_->OnValueReplaced(id_, event.row_key);
  replaced_bytes_ += (*stored)->size();
  has_written_ = true;
  digest_ += storage::RowHash(event.row_key, event.row) - storage::RowHash(event.row_key, **stored);
  if (bytes_ != nullptr) [[unlikely]] {
    bytes_->OnRowChange(event.row_key, storage::LogicalBytes(event.row_key, **stored),
                        storage::LogicalBytes(event.row_key, event.row));
  }
  store_->Put(Table::kRows, key.view(), event.row);
  NoteAdvanced(event.dot, event.hlc, encoded);
  return true;
}

Status SlotReplica::ApplyOwn(const Event& event, const std::vector<RowUpdate>& rows,
                             const causality::EventPtr& encoded) {
  ORRERY_CHECK(event.scopes.empty() && rows.size() == event.changes.size());
  has_written_ = false;
  if (Status s = WriteChanges(event, rows); !s.ok()) return s;
  NoteApplied(event, encoded);
  return Status::Ok();
}

void SlotReplica::NoteApplied(const Event& event, const causality::EventPtr& encoded) {
  causality::VoidUnseen(event, clock_, &voided_);
  NoteAdvanced(event.dot, event.hlc, encoded);
}

void SlotReplica::NoteAdvanced(const causality::Dot& dot, causality::HybridTime hlc,
                               const causality::EventPtr& encoded) {
  if (clock_.Get(dot.actor) + 1 == dot.counter) clock_.Advance(dot);
  PruneVoided();
  newest_ = std::max(newest_, hlc);
  dirty_ = true;
  if (encoded != nullptr) backlog_.Append(encoded);
}

// The slices of an unfinished event still need to know which of their cells were removed early.
void SlotReplica::PruneVoided() {
  if (!is_unfinished() || ORRERY_MUTATION("voided-set-pruned-before-the-last-slice")) voided_.Prune(clock_);
}

Status SlotReplica::WriteRows(const std::vector<KeyedUpdate>& updates) {
  for (const auto& [row_key, update] : updates) {
    if (Status s = WriteRow(row_key, update.before, update.after); !s.ok()) return s;
  }
  return Status::Ok();
}

bool SlotReplica::IsKnownNew(const RowChange& change) const {
  return change.removed.empty() && observer_->IsKnownAbsent(id_, change.row_key, *store_);
}

// Strings are in chunks above a few hundred KB, so it takes several to make a long step.
bool SlotReplica::ChangesLargeRows(const Event& event, const SliceSizes& sizes) const {
  const std::span<const RowChange> changes = event.changes;
  if (changes.size() < 2 || (changes.size() < sizes.bulk_min && !has_large_values())) return false;
  size_t bytes = 0;
  for (size_t i = 0; i < changes.size() && bytes <= sizes.unsliced_bytes_max; ++i) {
    if (i % kPrefetchedRows == 0) PrefetchFirstRows(*store_, id_, changes.subspan(i));
    const RowChange& change = changes[i];
    if (IsKnownNew(change)) continue;
    const auto old = store_->View(Table::kRows, storage::SlotRowKey(id_, change.row_key).view());
    bytes += old.ok() && *old ? (*old)->size() : 0;
  }
  return bytes > sizes.unsliced_bytes_max;
}

Status SlotReplica::ReadUpdates(std::span<const RowChange> changes, std::vector<RowUpdate>* updates,
                                size_t bytes_max) const {
  const Knowledge known{clock_, voided_};
  updates->resize(changes.size());
  for (size_t i = 0, bytes = 0; i < updates->size(); ++i) {
    if (changes.size() > 1 && i % kPrefetchedRows == 0) PrefetchFirstRows(*store_, id_, changes.subspan(i));
    const RowChange& change = changes[i];
    auto& [before, after] = (*updates)[i];
    if (IsKnownNew(change)) {
      before.Clear();
    } else if (Status s = ReadStoredRow(*store_, id_, change.row_key, &before); !s.ok()) {
      return s;
    }
    CopyWithout(before.row, change.removed, &after);
    causality::ApplyChange(change, known, &after);
    bytes += before.row.PayloadBytes();
    if (bytes >= bytes_max) updates->resize(i + 1);
  }
  return Status::Ok();
}

// Reads all rows before it writes any, so that an unreadable row leaves the batch unchanged.
Status SlotReplica::ApplyChanges(const Event& event) {
  static thread_local std::vector<RowUpdate> reused;
  std::vector<RowUpdate> updates = std::exchange(reused, {});
  if (Status s = ReadUpdates(event.changes, &updates); !s.ok()) return s;
  Status status = WriteChanges(event, updates);
  if (storage::AreWorthReusing(event.changes, updates)) reused = std::move(updates);
  return status;
}

Status SlotReplica::WriteChanges(const Event& event, std::span<const RowUpdate> updates) {
  Status status;
  observer_->BeginEvent();
  for (size_t i = 0; i < updates.size() && status.ok(); ++i) {
    const auto& [before, after] = updates[i];
    if (after != before.row) status = WriteRow(event.changes[i].row_key, before, after);
  }
  observer_->EndEvent(store_);
  return status;
}

void SlotReplica::TellWatchers(std::string_view row_key, const Row& before, const Row& after) {
  if (watch_ != nullptr) watch_->OnRowChange(row_key, before);
  TellSurvivors(row_key, after);
  if (bytes_ != nullptr)
    bytes_->OnRowChange(row_key, storage::LogicalBytes(row_key, before),
                        storage::LogicalBytes(row_key, after));
}

// Updates everything that depends on the row, but not the row itself.
Status SlotReplica::NoteRowChange(std::string_view row_key, const StoredRow& before, const Row& after,
                                  std::string_view after_bytes) {
  has_written_ = true;
  if (is_watched_) [[unlikely]]
    TellWatchers(row_key, before.row, after);
  const bool was = !before.row.empty();
  const bool is = !after.empty();
  const uint64_t digest_change = (is ? storage::RowHash(row_key, after_bytes) : 0) - (was ? before.hash : 0);
  const uint64_t row_change = (is ? uint64_t{1} : 0) - (was ? 1 : 0);
  const bool in_collection = storage::IsCollectionRow(row_key);
  const bool has_collections = in_collection || collection_rows_ > 0;
  Status observed = observer_->OnRowChange(
      {id_, row_key, before.row, after, digest_change, has_collections, is_indexed_ahead()}, store_);
  if (!observed.ok()) return observed;
  const bool is_large_element = in_collection && row_key.size() + after_bytes.size() >= kLargeElementBytes;
  has_large_values_ = has_large_values_ || is_large_element;
  has_chunked_values_ = has_chunked_values() || after.HasChunkedValue();
  replaced_bytes_ += before.row.PayloadBytes();
  digest_ += digest_change;
  row_count_ += row_change;
  if (in_collection) collection_rows_ += row_change;
  return Status::Ok();
}

Status SlotReplica::WriteRow(std::string_view row_key, const StoredRow& before, const Row& after,
                             bool is_repair) {
  static thread_local std::string bytes;
  bytes.clear();
  if (!after.empty()) causality::EncodeRow(after, &bytes);
  if (Status s = NoteRowChange(row_key, before, after, bytes); !s.ok()) return s;
  const storage::SlotRowKey key(id_, row_key);
  if (after.empty()) {
    store_->Delete(Table::kRows, key.view());
  } else if (bytes.size() <= kRowBytesKept) {
    store_->Put(Table::kRows, key.view(), bytes);
  } else if (is_unfinished() || is_repair) {
    store_->PutUncached(Table::kRows, key.view(), std::exchange(bytes, {}));
  } else {
    store_->PutOwned(Table::kRows, key.view(), std::exchange(bytes, {}));
  }
  return Status::Ok();
}

Result<SlotImage> SlotReplica::Image() const {
  SlotImage image{clock_, voided_, {}, {}};
  auto snapshot = store_->TakeSnapshot({&id_, 1});
  storage::CheckedCursor cursor(snapshot->Scan(Table::kRows, SlotKey(id_)),
                                storage::ExpectedRows{row_count_, digest_});
  for (; cursor.Valid(); cursor.Next()) {
    Row row;
    if (!causality::DecodeRow(cursor.value(), &row)) return Status::Corruption("row does not decode");
    image.rows.emplace(std::string(cursor.key().substr(SlotKey(id_).size())), std::move(row));
  }
  if (!cursor.status().ok()) return cursor.status();
  return image;
}

void SlotReplica::EraseAllRows() {
  observer_->OnFlush(id_);
  observer_->OnSlotErased(id_);
  has_written_ = true;
  if (watch_ != nullptr) watch_->OnRangeErased(KeyRange());
  if (bytes_ != nullptr) bytes_->OnAllErased();
  survivors_.clear();
  for (const Table table : {Table::kRows, Table::kCounts, Table::kExpiry, Table::kIndex}) {
    store_->DeletePrefix(table, SlotKey(id_));
  }
  digest_ = 0;
  row_count_ = 0;
  collection_rows_ = 0;
}

void SlotReplica::Reset() {
  if (is_unfinished()) EndSlices();
  DropStoredAhead();
  EraseAllRows();
  if (std::exchange(has_loss_, false)) ForgetLoss(id_, store_);
  loaded_ = true;
  half_merged_ = false;
  half_done_ = false;
  unknown_rows_.clear();
  clock_ = SlotClock();
  synced_ = SlotClock();
  voided_ = causality::VoidedSet();
  backlog_.Clear();
  dirty_ = true;
}

void SlotReplica::PruneIncarnations(NodeId node, uint64_t incarnation) {
  clock_.RaiseFloor(node, incarnation);
  PruneVoided();
  dirty_ = true;
}

}  // namespace orrery::replication
