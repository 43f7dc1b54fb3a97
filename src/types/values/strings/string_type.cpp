#include "orrery/types/string_type.h"

#include <algorithm>

#include "orrery/base/numbers.h"
#include "orrery/types/element.h"
#include "orrery/types/expiry.h"
#include "types/keys/wide_integer.h"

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

std::string_view StringKey::Show(std::string* scratch) const {
  return ShowValue(row(), scratch);
}

std::string StringKey::Value() const {
  std::string scratch;
  return std::string(Show(&scratch));
}

size_t StringKey::Length() const {
  std::string scratch;
  return exists() ? Show(&scratch).size() : 0;
}

std::optional<int64_t> StringKey::AsInteger() const {
  std::string scratch;
  return exists() ? ParseInteger(Show(&scratch)) : 0;
}

void StringKey::Set(std::string_view value, const Lifetime& lifetime) {
  const bool keeps = lifetime.kind == Lifetime::Kind::kKeep;
  const std::optional<uint64_t> kept = keeps ? deadline() : std::nullopt;
  VersionVector past = PastOf(row(), transaction().context().dot.actor);
  RemoveToOverwrite();
  NoteIfNew();
  transaction().AddValue(row_key(), std::string(value), std::move(past));
  // A deadline applies only if it is at least as new as the value.
  if (kept) AddDeadline(&transaction(), row_key(), *kept);
  if (lifetime.kind == Lifetime::Kind::kUntil) AddDeadline(&transaction(), row_key(), lifetime.deadline_ms);
  Changed();
}

void StringKey::Increment(int64_t delta) {
  PrepareWrite();
  NoteIfNew();
  FoldIncrements(&transaction(), storage::RowTag::kString, row_key());
  transaction().AddIncrement(
      row_key(), [delta](std::string_view old_sum) { return WideToText(WideFromText(old_sum) + delta); });
  Changed();
}

std::vector<std::string> StringKey::Siblings() const {
  std::vector<std::string> values;
  if (!exists()) return values;
  std::vector<const Cell*> cells;
  for (const Cell& cell : row().cells) {
    if (cell.kind == CellKind::kValue) cells.push_back(&cell);
  }
  std::sort(cells.begin(), cells.end(), [](const Cell* a, const Cell* b) { return IsNewer(*a, *b); });
  if (cells.empty()) return {Value()};
  for (const Cell* cell : cells) values.push_back(cell == cells.front() ? Value() : cell->payload);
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
  for (const CellId& id : covered) transaction().Remove(row_key(), id);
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
  transaction().AddValue(row_key(), std::string(value), PastOf(written.clock, dot.actor));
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
  std::string counted_since;
  bool removed = false;
  for (const Cell& cell : seen.cells) {
    const Cell* now = transaction->Get(row_key).Find(cell.id());
    if (now == nullptr) continue;
    // The increment has changed since it was read. Removing its id removes both versions, so add the
    // difference back.
    if (now->dot.counter > cell.dot.counter) {
      counted_since = AddToSum(tag, counted_since, now->payload, cell.payload);
    }
    transaction->Remove(row_key, cell.id());
    removed = true;
  }
  if (counted_since.empty()) return removed;
  transaction->AddIncrement(
      row_key, [&](std::string_view old_sum) { return AddToSum(tag, old_sum, counted_since, {}); });
  return true;
}

}  // namespace orrery::types
