#include "orrery/types/list_type.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/types/element.h"
#include "orrery/types/list_position.h"
#include "types/values/lists/list_order.h"

namespace orrery::types {

using causality::Row;

namespace {

// Rows can only be scanned forward, so a reverse scan reads blocks. They grow, because most scans end early.
constexpr uint64_t kFirstBlock = 2, kBlockGrowth = 4, kBlockMax = 128;
// When emptying a list longer than this, use a single removal instead of one per element.
constexpr size_t kOneByOneMax = 128;

}  // namespace

// ---- positions ----

std::optional<std::string> ListKey::PositionOf(int64_t index) const {
  const auto count = static_cast<int64_t>(Count());
  if (index < 0) index += count;
  if (index < 0 || index >= count) return std::nullopt;
  return ListOrder(&transaction(), elements_prefix()).At(static_cast<uint64_t>(index));
}

std::string ListKey::ValueAt(std::string_view position) const {
  const Row* row = Find(position);
  if (row == nullptr) return {};
  std::string scratch;
  return std::string(ShowValue(*row, &scratch));
}

// If the store skips rows, the walk ends elsewhere than the index says. So the sieve never passes the last
// one.
template <typename PlaceVisitor>
void ListKey::VisitUpwards(const Walk& walk, const PlaceVisitor& visit) const {
  const auto first = PositionOf(static_cast<int64_t>(walk.range.begin));
  if (!first) return;
  const uint64_t last = std::min(walk.range.end, Count()) - 1;
  storage::Transaction::Sieve sieve{walk.only_value.value_or(""), last - walk.range.begin};
  bool ends_in_place = false;
  std::string scratch;
  const auto visit_row = [&](std::string_view position, const storage::Transaction::ShownRow& shown) {
    const uint64_t rank = last - sieve.rows_left;
    const std::string_view value = ShowValue(shown, &scratch);
    const bool more = (walk.only_value && value != *walk.only_value) || visit(rank, position, value);
    if (more && rank < last) return --sieve.rows_left, true;
    ends_in_place = position == (rank == walk.range.begin ? first : PositionOf(static_cast<int64_t>(rank)));
    return false;
  };
  VisitShown(*first, visit_row, walk.only_value ? &sieve : nullptr);
  if (!ends_in_place && transaction().status().ok() && !ORRERY_MUTATION("short-list-walks-believed"))
    transaction().Fail(Status::Corruption("a walk over a list does not match its index"));
}

template <typename PlaceVisitor>
void ListKey::VisitPlaces(const Walk& walk, const PlaceVisitor& visit) const {
  if (walk.range.size() == 0) return;
  if (!walk.reverse) return VisitUpwards(walk, visit);
  std::vector<std::tuple<uint64_t, std::string, std::string>> block;
  const auto keep = [&](uint64_t rank, std::string_view position, std::string_view value) {
    block.emplace_back(rank, position, value);
    return true;
  };
  for (uint64_t end = walk.range.end, size = kFirstBlock;
       end > walk.range.begin && transaction().status().ok();
       size = std::min(kBlockGrowth * size, kBlockMax)) {
    const uint64_t begin = end - std::min(end - walk.range.begin, size);
    VisitUpwards({.range = {begin, end}, .only_value = walk.only_value}, keep);
    for (; !block.empty(); block.pop_back()) {
      if (!std::apply(visit, block.back())) return;
    }
    end = begin;
  }
}

void ListKey::VisitRange(const RankRange& range, bool reverse, const ValueVisitor& visit) const {
  VisitPlaces({range, reverse},
              [&](uint64_t rank, std::string_view, std::string_view value) { return visit(rank, value); });
}

void ListKey::VisitEqual(const RankRange& range, bool reverse, std::string_view value,
                         const RankVisitor& visit) const {
  VisitPlaces({range, reverse, value},
              [&](uint64_t rank, std::string_view, std::string_view) { return visit(rank); });
}

// ---- elements ----

std::optional<std::string> ListKey::At(int64_t index) const {
  const auto position = PositionOf(index);
  return position ? std::optional(ValueAt(*position)) : std::nullopt;
}

bool ListKey::Set(int64_t index, std::string_view value) {
  const auto position = PositionOf(index);
  if (position) Put(*position, std::string(value));
  return position.has_value();
}

std::optional<std::string> ListKey::PutBetween(std::optional<std::string_view> before,
                                               std::optional<std::string_view> after,
                                               std::string_view value) {
  auto position = PositionBetween(before, after, transaction().context().dot);
  if (position) {
    PutNew(*position, std::string(value));  // only this event has the position's dot
  } else {
    transaction().Fail(Status::Corruption("position of a list does not decode"));
  }
  return position;
}

void ListKey::Push(End end, std::span<const std::string_view> values) {
  std::optional<std::string> outermost = PositionOf(IndexOf(end));
  for (const std::string_view value : values) {
    outermost = end == End::kHead ? PutBetween({}, outermost, value) : PutBetween(outermost, {}, value);
    if (!outermost) return;
  }
}

std::vector<std::string> ListKey::Pop(End end, uint64_t count) {
  const uint64_t size = Count();
  count = std::min(count, size);
  std::vector<std::string> positions, values;
  if (count == 1) {
    const auto position = PositionOf(IndexOf(end));
    if (!position) return {};
    values.push_back(ValueAt(*position));
    Erase(*position);
    return values;
  }
  positions.reserve(count);
  values.reserve(count);
  const bool tail = end == End::kTail;
  VisitPlaces({tail ? RankRange{size - count, size} : RankRange{0, count}, tail},
              [&](uint64_t, std::string_view position, std::string_view value) {
                positions.emplace_back(position);
                values.emplace_back(value);
                return true;
              });
  EraseAll(positions);
  return values;
}

// Push before popping, so that rotating a one-element list does not delete the key.
std::optional<std::string> ListKey::Move(End from, ListKey* target, End to) {
  const auto position = PositionOf(IndexOf(from));
  if (!position) return std::nullopt;
  std::string value = ValueAt(*position);
  const std::string_view moved[] = {value};
  target->Push(to, moved);
  Changed();
  Erase(*position);
  target->Changed();
  return value;
}

bool ListKey::Insert(std::string_view pivot, bool after, std::string_view value) {
  std::optional<int64_t> index;  // of the new element
  VisitEqual({0, Count()}, false, pivot, [&](uint64_t rank) {
    index = static_cast<int64_t>(rank) + (after ? 1 : 0);
    return false;
  });
  if (index) PutBetween(*index == 0 ? std::nullopt : PositionOf(*index - 1), PositionOf(*index), value);
  return index.has_value();
}

uint64_t ListKey::RemoveEqual(std::string_view value, int64_t count) {
  const uint64_t wanted = count < 0 ? -static_cast<uint64_t>(count) : static_cast<uint64_t>(count);
  std::vector<std::string> positions;
  VisitPlaces({{0, Count()}, count < 0, value}, [&](uint64_t, std::string_view position, std::string_view) {
    positions.emplace_back(position);
    return wanted == 0 || positions.size() < wanted;
  });
  EraseAll(positions);
  return positions.size();
}

void ListKey::Trim(const RankRange& kept) {
  const uint64_t count = Count();
  if (kept.size() == 0) return count == 0 ? void() : Remove();
  std::vector<std::string> positions;
  const auto gather = [&](uint64_t, std::string_view position, std::string_view) {
    positions.emplace_back(position);
    return true;
  };
  if (IsDeepTrim(kept.size())) {
    VisitPlaces({kept}, gather);
    if (TryKeepOnly(std::exchange(positions, {}))) return;
  }
  positions.reserve(count - kept.size());
  VisitPlaces({.range = {0, kept.begin}}, gather);
  VisitPlaces({.range = {kept.end, count}}, gather);
  EraseAll(positions);
}

void ListKey::EraseAll(const std::vector<std::string>& positions) {
  if (positions.size() > kOneByOneMax && positions.size() == Count()) return Remove();
  constexpr size_t kAhead = 4;
  for (size_t i = 0; i < positions.size(); ++i) {
    if (i + kAhead < positions.size()) transaction().Prefetch(ElementKey(positions[i + kAhead]));
    Erase(positions[i]);
  }
}

}  // namespace orrery::types
