#include "orrery/types/string_type.h"

#include <algorithm>
#include <utility>

#include "orrery/base/feature_level.h"
#include "orrery/base/marks.h"
#include "orrery/base/numbers.h"
#include "orrery/types/element.h"
#include "orrery/types/expiry.h"
#include "orrery/types/key_summary.h"
#include "types/keys/wide_integer.h"
#include "types/values/strings/chunked_value.h"

namespace orrery::types {

using causality::Cell;
using causality::CellId;
using causality::CellKind;
using causality::Row;
using causality::VersionVector;

namespace {

// The part of the clock that a new cell by `own` must store: every entry except its own actor's, which the
// new dot implies. Above the size limit, the oldest incarnations are dropped first.
VersionVector PastOf(const VersionVector& clock, const causality::Actor& own) {
  std::vector<VersionVector::Entry> entries;
  for (const auto& entry : clock.entries()) {
    if (entry.actor != own) entries.push_back(entry);
  }
  if (entries.size() > causality::kPastEntriesMax) {
    std::stable_sort(entries.begin(), entries.end(),
                     [](const auto& a, const auto& b) { return a.actor.incarnation > b.actor.incarnation; });
    entries.resize(causality::kPastEntriesMax);
  }
  VersionVector past;
  for (const auto& entry : entries) past.Raise(entry.actor, entry.counter);
  return past;
}

// Like PastOf(row.Clock(), own), with a fast path for rows that no other actor has written.
VersionVector PastOf(const Row& row, const causality::Actor& own) {
  const bool all_own = std::all_of(row.cells.begin(), row.cells.end(), [&](const Cell& cell) {
    return cell.dot.actor == own && cell.past.empty();
  });
  return all_own ? VersionVector() : PastOf(row.Clock(), own);
}

}  // namespace

const Cell* StringKey::ChunkedCell() const {
  if (!row().HasChunkedValue() || !exists()) return nullptr;
  const Cell* newest = row().NewestValue();
  return newest->is_chunked ? newest : nullptr;
}

std::string_view StringKey::Show(std::string* scratch) const {
  if (ChunkedCell() == nullptr) return ShowValue(row(), scratch);
  *scratch = Value();
  return *scratch;
}

std::optional<std::string_view> StringKey::Peek() const {
  storage::Transaction& reader = transaction();
  reader.MayTakeBreak();
  if (!reader.is_untouched() && !ORRERY_MUTATION("peeks-miss-own-changes")) return std::nullopt;
  if (reader.MayHaveCollections() && !ReadSummary(&reader, key_prefix()).empty()) return std::nullopt;
  const auto bytes = reader.store_before().View(storage::Table::kRows, stored_key());
  if (!bytes.ok()) reader.Fail(bytes.status());
  if (!bytes.ok() || !*bytes) return std::nullopt;
  reader.CountBytes((*bytes)->size());
  if (const auto value = causality::SoleValue(**bytes)) return value;
  const auto expiring = causality::SoleExpiringValue(**bytes);
  const bool is_alive =
      expiring && std::cmp_greater(ParseInteger(expiring->deadline).value_or(0), reader.now_ms());
  return is_alive ? std::optional(expiring->value) : std::nullopt;
}

std::optional<std::string_view> StringKey::SoleSibling(std::string* scratch) const {
  if (const auto value = Peek()) return value;
  if (type() != KeyType::kString || ChunkedCell() != nullptr ||
      std::ranges::count(row().cells, CellKind::kValue, &Cell::kind) > 1)
    return std::nullopt;
  return Show(scratch);
}

std::string StringKey::Value() const {
  return Read(0, UINT64_MAX);
}

size_t StringKey::Length() const {
  if (const Cell* cell = ChunkedCell()) return ChunkedValue(&transaction(), row_key(), *cell).size();
  std::string scratch;
  return exists() ? ShowValue(row(), &scratch).size() : 0;
}

std::string StringKey::Read(uint64_t offset, uint64_t length) const {
  std::string read;
  AppendTo(offset, length, &read);
  return read;
}

void StringKey::AppendTo(uint64_t offset, uint64_t length, std::string* out) const {
  if (const Cell* cell = ChunkedCell())
    return ChunkedValue(&transaction(), row_key(), *cell).AppendTo(offset, length, out);
  VisitBytes(offset, length, [out](uint64_t, std::string_view bytes) { return out->append(bytes), true; });
}

void StringKey::VisitBytes(uint64_t offset, uint64_t length, const BytesVisitor& visit) const {
  if (const Cell* cell = ChunkedCell())
    return ChunkedValue(&transaction(), row_key(), *cell).Visit(offset, length, visit);
  std::string scratch;
  const std::string_view value = exists() ? ShowValue(row(), &scratch) : std::string_view();
  if (offset < value.size()) visit(offset, value.substr(offset, length));
}

std::optional<int64_t> StringKey::AsInteger() const {
  if (!exists()) return 0;
  return ChunkedCell() == nullptr ? ShowInteger(row()) : std::nullopt;
}

bool StringKey::WantsChunks(uint64_t size, size_t size_min) const {
  return size >= size_min && transaction().context().feature_level >= kChunksLevel;
}

void StringKey::AddValue(std::string_view value, VersionVector past) {
  if (!WantsChunks(value.size(), transaction().context().chunk_sizes->whole_bytes_min))
    return transaction().AddValue(row_key(), std::string(value), std::move(past));
  ChunkedValue(&transaction(), row_key(), value).Store(std::move(past));
}

// Removes what the key holds, and calls add with the past of the new value.
template <typename Add>
void StringKey::Replace(const Lifetime& lifetime, const Add& add) {
  const bool keeps = lifetime.kind == Lifetime::Kind::kKeep;
  const std::optional<uint64_t> kept = keeps ? deadline() : std::nullopt;
  VersionVector past = PastOf(row(), transaction().context().dot.actor);
  RemoveToOverwrite();
  NoteIfNew();
  add(std::move(past));
  // A deadline applies only if it is at least as new as the value.
  if (kept) AddDeadline(&transaction(), row_key(), *kept);
  if (lifetime.kind == Lifetime::Kind::kUntil) AddDeadline(&transaction(), row_key(), lifetime.deadline_ms);
  Changed();
}

void StringKey::Set(std::string_view value, const Lifetime& lifetime) {
  Replace(lifetime, [&](VersionVector&& past) { AddValue(value, std::move(past)); });
}

void StringKey::Set(const SparseBytes& value, const Lifetime& lifetime) {
  if (!WantsChunks(value.size, transaction().context().chunk_sizes->whole_bytes_min)) {
    std::string whole = value.Read(0, value.size);
    whole.resize(value.size);
    return Set(whole, lifetime);
  }
  Replace(lifetime, [&](VersionVector&& past) {
    ChunkedValue(&transaction(), row_key(), value).Store(std::move(past));
  });
}

void StringKey::SetFrom(const StringKey& from, const Lifetime& lifetime) {
  from.ChunkedCell() != nullptr ? SetInChunks(from, lifetime) : Set(from.Value(), lifetime);
}

void StringKey::SetInChunks(const StringKey& from, const Lifetime& lifetime) {
  const auto replace_by = [&](auto contents) {
    Replace(lifetime, [&](VersionVector&& past) {
      ChunkedValue(&transaction(), row_key(), std::move(contents)).Store(std::move(past));
    });
  };
  const Cell* cell = from.ChunkedCell();
  cell != nullptr ? replace_by(ChunkedValue(&transaction(), from.row_key(), *cell).Copy())
                  : replace_by(from.Value());
}

// Otherwise the write must replace siblings, or survive a removal by a node that is out of reach.
bool StringKey::MayWriteInPlace() const {
  const Cell* shown = ChunkedCell();
  if (shown == nullptr) return false;
  return (transaction().MayContinue(*shown) || ORRERY_MUTATION("large-string-continued-after-a-partition")) &&
         std::ranges::all_of(
             row().cells, [&](const Cell& cell) { return &cell == shown || cell.kind == CellKind::kExpiry; });
}

void StringKey::Write(std::span<const Patch> patches) {
  if (ChunkedCell() == nullptr) {
    uint64_t size = Length();
    for (const Patch& patch : patches) size = std::max(size, patch.offset + patch.bytes.size());
    if (!WantsChunks(size, transaction().context().chunk_sizes->patched_bytes_min)) {
      std::string value = Value();
      value.resize(size);
      for (const Patch& patch : patches) value.replace(patch.offset, patch.bytes.size(), patch.bytes);
      return Set(value, Lifetime::Keep());
    }
  }
  if (MayWriteInPlace()) {
    ORRERY_MARK("large string changed in place");
  } else {
    SetInChunks(*this, Lifetime::Keep());
  }
  const std::optional<uint64_t> kept = deadline();
  const Cell cell = *row().NewestValue();
  ChunkedValue chunked(&transaction(), row_key(), cell);
  for (const Patch& patch : patches) chunked.Write(patch.offset, patch.bytes);
  chunked.Store(cell.past);
  RemoveDeadline(&transaction(), row_key());
  if (kept) AddDeadline(&transaction(), row_key(), *kept);
  Changed();
}

void StringKey::Increment(int64_t delta) {
  PrepareWrite();
  NoteIfNew();
  KeepDeadline();
  FoldIncrements(&transaction(), storage::RowTag::kString, row_key());
  transaction().AddIncrement(
      row_key(), [delta](std::string_view old_sum) { return WideToText(WideFromText(old_sum) + delta); });
  Changed();
}

std::vector<std::string> StringKey::Siblings(uint64_t bytes_max) const {
  std::vector<std::string> values;
  if (!exists()) return values;
  std::vector<const Cell*> cells;
  for (const Cell& cell : row().cells) {
    if (cell.kind == CellKind::kValue) cells.push_back(&cell);
  }
  std::sort(cells.begin(), cells.end(), [](const Cell* a, const Cell* b) { return IsNewer(*a, *b); });
  if (cells.empty()) return {Value()};
  for (const Cell* cell : cells) {
    if (cell->is_chunked) {
      ChunkedValue(&transaction(), row_key(), *cell).AppendTo(0, bytes_max, &values.emplace_back());
    } else {
      values.push_back(cell == cells.front() ? Value() : cell->payload);
    }
  }
  return values;
}

CausalContext StringKey::Context() const {
  return exists() ? CausalContext{row().Clock(), std::nullopt} : CausalContext();
}

// A forged context must not cover future events.
CausalContext StringKey::ClampToClock(const CausalContext& seen) const {
  const causality::SlotClock& clock = *transaction().context().clock;
  CausalContext clamped;
  for (const auto& entry : seen.clock.entries()) {
    const uint64_t known = clock.IsPruned(entry.actor) ? entry.counter : clock.Get(entry.actor);
    clamped.clock.Raise(entry.actor, std::min(entry.counter, known));
  }
  if (seen.beyond && clock.Covers(*seen.beyond)) clamped.beyond = seen.beyond;
  return clamped;
}

// An increment counts as covered only if its latest dot is. If it has changed since the context was read, all
// of it remains.
size_t StringKey::RemoveCovered(const CausalContext& seen) {
  PrepareWrite();
  const CausalContext clamped = ClampToClock(seen);
  std::vector<CellId> covered;
  for (const Cell& cell : row().cells) {
    if (clamped.Covers(cell.dot)) covered.push_back(cell.id());
  }
  for (const CellId& id : covered) RemoveStringCell(&transaction(), row_key(), *row().Find(id));
  Changed();
  return covered.size();
}

CausalContext StringKey::Put(std::string_view value, const CausalContext& seen,
                             std::optional<uint64_t> deadline_ms) {
  PrepareWrite();
  NoteIfNew();
  RemoveCovered(seen);
  const causality::Dot& dot = transaction().context().dot;
  CausalContext written{ClampToClock(seen).clock, std::nullopt};
  // If an unread sibling from our own actor remains, a clock that included the new dot would wrongly cover
  // it.
  const bool unread = std::any_of(row().cells.begin(), row().cells.end(),
                                  [&](const Cell& cell) { return cell.dot.actor == dot.actor; });
  // An event has only one value in a row, so this one takes the place of an earlier command's.
  if (const Cell* earlier = row().Find({dot})) RemoveStringCell(&transaction(), row_key(), *earlier);
  AddValue(value, PastOf(written.clock, dot.actor));
  if (deadline_ms) AddDeadline(&transaction(), row_key(), *deadline_ms);
  Changed();
  if (unread) {
    written.beyond = dot;
  } else {
    written.clock.Raise(dot);
  }
  return written;
}

bool RemoveSeen(storage::Transaction* transaction, std::string_view row_key, const Row& seen) {
  const auto parsed = storage::SplitRowKey(row_key);
  const storage::RowTag tag = parsed ? parsed->tag : storage::RowTag::kString;
  if (tag == storage::RowTag::kChunk) return false;  // it goes with its value
  std::string counted_since;
  bool removed = false;
  for (const Cell& cell : seen.cells) {
    const Cell* now = transaction->Get(row_key).Find(cell.id());
    // A later version of a chunked value counts as a new value.
    if (now == nullptr || (cell.is_chunked && now->dot != cell.dot)) continue;
    // The increment has changed since it was read. Removing its id removes both versions, so add the
    // difference back.
    if (now->dot.counter > cell.dot.counter) {
      counted_since = AddToSum(tag, counted_since, now->payload, cell.payload);
    }
    RemoveStringCell(transaction, row_key, cell);
    removed = true;
  }
  if (counted_since.empty()) return removed;
  transaction->AddIncrement(
      row_key, [&](std::string_view old_sum) { return AddToSum(tag, old_sum, counted_since, {}); });
  return true;
}

}  // namespace orrery::types
