// How a Transaction adds and removes cells, and counts the size of these changes.

#include <algorithm>
#include <utility>

#include "orrery/base/feature_level.h"
#include "orrery/base/marks.h"
#include "orrery/storage/transaction.h"
#include "storage/rows/shelf.h"

namespace orrery::storage {

using causality::Cell;
using causality::CellId;
using causality::CellKind;
using causality::Row;

void Transaction::AddValue(std::string_view row_key, std::string payload, causality::VersionVector past,
                           const causality::Place& place) {
  AddCell(row_key, {CellKind::kValue, context_.dot, context_.dot.counter, context_.hlc, std::move(payload),
                    std::move(past), place});
}

void Transaction::AddChunkedValue(std::string_view row_key, uint64_t birth, std::string layout,
                                  causality::VersionVector past) {
  AddCell(
      row_key,
      {CellKind::kValue, context_.dot, birth, context_.hlc, std::move(layout), std::move(past), {}, true});
}

void Transaction::AddChunk(std::string_view row_key, std::string payload) {
  AddCell(row_key,
          {CellKind::kChunk, context_.dot, context_.dot.counter, context_.hlc, std::move(payload), {}});
}

// The event's hybrid time is later than that of every cell in the slot.
causality::Place Transaction::NextPlace() {
  if (context_.feature_level < kPlacesLevel) return {};
  return {context_.hlc, places_given_++};
}

void Transaction::AddExpiry(std::string_view row_key, std::string payload) {
  AddCell(row_key,
          {CellKind::kExpiry, context_.dot, context_.dot.counter, context_.hlc, std::move(payload), {}});
}

// The increment that will be continued, if there is one.
const Cell* Transaction::LatestOwnIncrement(const Row& row) const {
  const Cell* latest = nullptr;
  for (const Cell& own : row.cells) {
    if (own.kind == CellKind::kIncrement && MayContinue(own) &&
        (latest == nullptr || own.birth > latest->birth)) {
      latest = &own;
    }
  }
  return latest;
}

void Transaction::FoldIncrements(std::string_view row_key, const Add& add) {
  const Row& row = Load(row_key).row();
  const Cell* latest = LatestOwnIncrement(row);
  const auto may_be_folded = [&](const Cell& cell) {
    const bool mine =
        cell.dot.actor.node == context_.dot.actor.node || ORRERY_MUTATION("increments-of-others-folded");
    return cell.kind == CellKind::kIncrement && mine && &cell != latest;
  };
  if (context_.folding == nullptr || latest == nullptr) return;
  if (std::none_of(row.cells.begin(), row.cells.end(), may_be_folded)) return;
  const FoldRule::Foldable foldable = context_.folding->FoldableIn(context_.slot);
  if (latest->birth > foldable.births_everywhere) return;
  std::vector<CellId> folded;
  Cell sum = *latest;
  for (const Cell& cell : row.cells) {
    if (!may_be_folded(cell)) continue;
    const bool ended = cell.dot.actor != context_.dot.actor;
    if (ended && !(foldable.pruned_incarnations && context_.clock->IsPruned(cell.dot.actor)) &&
        !ORRERY_MUTATION("increments-of-unpruned-incarnations-folded")) {
      ORRERY_MARK("increments of an unpruned incarnation stay");
      continue;
    }
    sum.payload = add(sum.payload, cell.payload);
    folded.push_back(cell.id());
    if (ended) ORRERY_MARK("increments of a pruned incarnation folded");
    if (!ended) ORRERY_MARK("increments of an earlier birth folded");
  }
  for (const CellId& id : folded) Remove(row_key, id);
  sum.dot = context_.dot;
  sum.hlc = context_.hlc;
  if (!folded.empty()) AddCell(row_key, std::move(sum));
}

void Transaction::AddIncrement(std::string_view row_key, const Combine& combine,
                               const causality::Place& place) {
  const Row& row = Load(row_key).row();
  Cell cell{CellKind::kIncrement, context_.dot, context_.dot.counter, context_.hlc, {}, {}, place};
  const Cell* latest = LatestOwnIncrement(row);
  if (latest != nullptr) cell.birth = latest->birth;
  cell.payload = combine(latest != nullptr ? std::string_view(latest->payload) : std::string_view());
  AddCell(row_key, std::move(cell));
}

void Transaction::AddCell(std::string_view row_key, Cell&& cell) {
  TouchedRow& touched = Load(row_key);
  ORRERY_CHECK(!touched.attached);
  has_changes_ = true;
  NoteCollection(row_key);
  if (deck_ != nullptr) NoteChangeInDeck(row_key);
  const size_t payload_bytes = cell.payload.size();
  touched.Modify().Upsert(std::move(cell));
  touched.is_lent = false;
  CountChange(row_key, payload_bytes);
}

void Transaction::NoteChangeInDeck(std::string_view row_key) {
  constexpr size_t kChangedMax = 256, kElementBytesMax = 4096;
  if (deck_->pages.empty() || !row_key.starts_with(deck_->prefix)) return;
  const std::string_view element = row_key.substr(deck_->prefix.size());
  if (deck_->changed.size() == kChangedMax || element.size() > kElementBytesMax) return deck_.reset();
  deck_->changed.emplace_back(element);
}

void Transaction::CountChange(std::string_view row_key, size_t payload_bytes) {
  const size_t bytes = row_key.size() + payload_bytes;
  CountBytes(bytes);
  bytes_until_check_ -= std::min(bytes_until_check_, bytes);
  if (bytes_until_check_ == 0 && !is_overfull_) CheckSize();
}

// CountChange counts a row each time that it changes, so only this sum decides.
void Transaction::CheckSize() {
  constexpr size_t kChecksPerLimitMax = 8;
  size_t bytes = 0;
  for (OwnRowCursor own = OwnRows(); own.Valid(); own.Next()) {
    MayTakeBreak();
    const TouchedRow& touched = own.touched();
    if (!touched.differs) continue;
    bool has_new_cell = false;
    for (const Cell& cell : touched.now.cells) {
      if (cell.dot != context_.dot) continue;
      has_new_cell = true;
      bytes += cell.payload.size();
    }
    if (has_new_cell || !touched.removed.empty()) bytes += own.key().size();
  }
  const size_t limit = context_.command_bytes_max;
  if (MayChange(bytes)) bytes_until_check_ = std::max(limit - bytes, limit / kChecksPerLimitMax);
}

bool Transaction::MayChange(size_t bytes) {
  is_overfull_ = is_overfull_ || bytes > context_.command_bytes_max;
  if (is_overfull_ && status_.ok()) status_ = Status::Refused(kOverfull);
  return !is_overfull_;
}

void Transaction::Remove(std::string_view row_key, const CellId& id) {
  TouchedRow& touched = Load(row_key);
  ORRERY_CHECK(!touched.attached);
  if (!touched.Modify().Erase(id)) return;
  if (deck_ != nullptr) NoteChangeInDeck(row_key);
  touched.is_lent = false;
  // A cell that this event itself has added exists nowhere else, so the event need not remove it.
  if (id.dot == context_.dot) return;
  touched.removed.push_back(id);
  has_changes_ = true;
}

void Transaction::Clear(std::string_view row_key) {
  TouchedRow& touched = Load(row_key);
  ORRERY_CHECK(!touched.attached);
  for (const Cell& cell : touched.row().cells) {
    if (cell.id().dot != context_.dot) touched.removed.push_back(cell.id());
  }
  has_changes_ = has_changes_ || !touched.removed.empty();
  if (deck_ != nullptr) NoteChangeInDeck(row_key);
  touched.now.cells.clear();
  touched.differs = true;
  touched.is_lent = false;
  CountChange(row_key, 0);
}

void Transaction::RemoveScope(std::string_view prefix) {
  AddScope({std::string(prefix), *context_.clock});
}

void Transaction::RemoveUpTo(std::string_view prefix, std::string end, uint64_t shown) {
  AddScope({std::string(prefix), *context_.clock, std::move(end), shown});
}

void Transaction::RemoveAllBut(std::string_view prefix, std::vector<std::string> spared) {
  std::ranges::sort(spared);
  AddScope({std::string(prefix), *context_.clock, {}, 0, std::move(spared)});
  Stage();  // reads cannot correct an index for such a scope
}

// Changes scope.rows from the rows that are shown to those that are stored.
void Transaction::AddScope(causality::ScopeRemoval scope) {
  const bool concerns_deck = deck_ != nullptr && (deck_->prefix.starts_with(scope.prefix) ||
                                                  scope.prefix.starts_with(deck_->prefix));
  if (concerns_deck && !ORRERY_MUTATION("decks-outlive-a-scope")) deck_.reset();
  if (shelf_ != nullptr && !ORRERY_MUTATION("scopes-miss-shelved-rows")) {
    for (size_t i = shelf_->LowerBound(scope.prefix); i < shelf_->size() && scope.Spans(shelf_->KeyAt(i));
         ++i)
      Load(shelf_->KeyAt(i));
  }
  for (auto it = touched_.lower_bound(scope.prefix); it != touched_.end() && scope.Spans(it->first); ++it) {
    if (it->second.attached || !scope.Contains(it->first)) continue;
    if (!scope.end.empty())
      scope.rows = scope.rows + (it->second.stood ? 1 : 0) - (it->second.row().HasValue() ? 1 : 0);
    it->second.Modify().cells.clear();
    it->second.removed.clear();
    it->second.stood = false;
  }
  scopes_.Add(std::move(scope));
}

}  // namespace orrery::storage
