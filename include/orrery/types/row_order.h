#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/base/pausing_less.h"
#include "orrery/base/prefetch.h"
#include "orrery/storage/row_key.h"
#include "orrery/storage/transaction.h"

namespace orrery::types {

/// Rows are stored in the hash order of their keys and, within a hash, set or sorted set, of their elements.
/// Writing thousands of rows in that order takes about half the time, thanks to memory locality. Commands
/// with many keys or elements therefore sort them first.

/// Makes a comparison with which a long sort takes breaks. *calls must outlive it.
template <typename Less>
auto WithBreaks(const storage::Transaction& transaction, size_t* calls, Less less) {
  return PausingLess([&transaction] { transaction.MayTakeBreak(); }, calls, less);
}

/// Calls visit(i) for each i below count, in the row order of the keys or elements name_at(i). Equal names
/// come one after the other, with rising i.
template <typename NameAt, typename Visit>
void SortAndVisit(const storage::Transaction& transaction, size_t count, const NameAt& name_at,
                  const Visit& visit) {
  struct Place {
    uint64_t order;
    size_t at;
  };
  std::vector<Place> places;
  places.reserve(count);
  for (size_t i = 0; i < count; ++i, transaction.MayTakeBreak())
    places.push_back({storage::KeyOrder(name_at(i)), i});
  const auto name_and_index = [&](size_t i) { return std::pair(std::string_view(name_at(i)), i); };
  const auto is_before = [&](const Place& a, const Place& b) {
    return a.order != b.order ? a.order < b.order : name_and_index(a.at) < name_and_index(b.at);
  };
  size_t calls = 0;
  std::sort(places.begin(), places.end(), WithBreaks(transaction, &calls, is_before));
  constexpr size_t kPrefetched = 32;
  for (size_t first = 0; first < count; first += kPrefetched) {
    const auto batch = std::span(places).subspan(first, std::min(kPrefetched, count - first));
    for (const Place& place : batch) PrefetchBytes(name_at(place.at).data(), 2 * kCacheLineBytes);
    for (const Place& place : batch) visit(place.at);
  }
}

/// Like SortAndVisit, but leaves a few names in their order, because sorting them does not pay.
template <typename NameAt, typename Visit>
void VisitInRowOrder(const storage::Transaction& transaction, size_t count, const NameAt& name_at,
                     const Visit& visit) {
  constexpr size_t kWorthSorting = 64;
  if (count >= kWorthSorting) return SortAndVisit(transaction, count, name_at, visit);
  for (size_t i = 0; i < count; ++i) visit(i);
}

/// The same for the items of a vector. name_of: a function of an item, or a pointer to a member.
template <typename Item, typename NameOf, typename Visit>
void VisitInRowOrder(const storage::Transaction& transaction, const std::vector<Item>& items,
                     const NameOf& name_of, const Visit& visit) {
  const auto name_at = [&](size_t i) -> std::string_view { return std::invoke(name_of, items[i]); };
  VisitInRowOrder(transaction, items.size(), name_at, [&](size_t i) { visit(items[i]); });
}

}  // namespace orrery::types
