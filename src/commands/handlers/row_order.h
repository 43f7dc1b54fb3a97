#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <numeric>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "orrery/base/pausing_less.h"
#include "orrery/commands/command.h"
#include "orrery/storage/row_key.h"

namespace orrery::commands {

/// Rows are stored in the hash order of their keys and, within a hash, set or sorted set, of their elements.
/// Writing thousands of rows in that order takes about half the time, thanks to memory locality. Commands
/// with many keys or elements therefore sort them first.

/// Sorting fewer items does not pay off.
inline constexpr size_t kWorthSorting = 64;

/// Makes a comparison with which a long sort takes breaks. *calls must outlive it.
template <typename Less>
auto WithBreaks(const storage::Transaction& transaction, size_t* calls, Less less) {
  return PausingLess([&transaction] { transaction.MayTakeBreak(); }, calls, less);
}

/// Stably sorts items into row order, so that equal names become adjacent. name_of returns an item's key or
/// element.
template <typename Item, typename NameOf>
void SortInRowOrder(const storage::Transaction& transaction, std::vector<Item>* items,
                    const NameOf& name_of) {
  struct Place {
    uint64_t order;
    std::string_view name;
    size_t at;
  };
  std::vector<Place> places;
  places.reserve(items->size());
  for (size_t i = 0; i < items->size(); ++i) {
    const std::string_view name = name_of((*items)[i]);
    places.push_back({storage::KeyOrder(name), name, i});
    transaction.MayTakeBreak();
  }
  size_t calls = 0;
  const auto is_before = [](const Place& a, const Place& b) {
    return std::tie(a.order, a.name, a.at) < std::tie(b.order, b.name, b.at);
  };
  std::sort(places.begin(), places.end(), WithBreaks(transaction, &calls, is_before));
  std::vector<Item> sorted;
  sorted.reserve(items->size());
  for (const Place& place : places) {
    sorted.push_back(std::move((*items)[place.at]));
    transaction.MayTakeBreak();
  }
  *items = std::move(sorted);
}

/// Returns the items of several collections in row order, with each name once. append(i, &items) adds the
/// counts[i] items of a collection. join(&first, later) combines two items of one name. The memory is in
/// proportion to the result, however often a name comes.
template <typename Item, typename Append, typename NameOf, typename Join>
std::vector<Item> UniteInRowOrder(const storage::Transaction& transaction,
                                  const std::vector<uint64_t>& counts, const Append& append,
                                  const NameOf& name_of, const Join& join) {
  std::vector<Item> items;
  const auto fold = [&] {
    SortInRowOrder(transaction, &items, name_of);
    size_t kept = 0;
    for (size_t i = 1; i < items.size(); ++i, transaction.MayTakeBreak()) {
      if (name_of(items[i]) == name_of(items[kept])) {
        join(&items[kept], items[i]);
      } else if (++kept != i) {
        items[kept] = std::move(items[i]);
      }
    }
    if (!items.empty()) items.resize(kept + 1);
  };
  constexpr uint64_t kRoomMin = 65536;
  uint64_t left = std::reduce(counts.begin(), counts.end());
  for (size_t i = 0; i < counts.size(); left -= counts[i++]) {
    if (items.size() + counts[i] > items.capacity()) {
      fold();
      std::vector<Item> larger;
      larger.reserve(items.size() +
                     std::min(left, std::max<uint64_t>({items.size(), 3 * counts[i], kRoomMin})));
      for (Item& item : items) {
        larger.push_back(std::move(item));
        transaction.MayTakeBreak();
      }
      items = std::move(larger);
    }
    append(i, &items);
  }
  fold();
  return items;
}

/// Visits the keys or elements in arguments first, first + step, and so on. Uses row order if there are many.
template <typename Visit>
void VisitInRowOrder(const CommandContext& context, size_t first, size_t step, const Visit& visit) {
  if (context.argc() < first + step * kWorthSorting) {
    for (size_t i = first; i < context.argc(); i += step) visit(i);
    return;
  }
  std::vector<size_t> args;
  args.reserve((context.argc() - first + step - 1) / step);
  for (size_t i = first; i < context.argc(); i += step) args.push_back(i);
  SortInRowOrder(context.transaction, &args, [&](size_t i) { return context.arg(i); });
  for (const size_t i : args) visit(i);
}

/// Visits the keys in arguments 1, 1 + step, and so on. Keeps that order if notifications would reveal
/// another.
template <typename Visit>
void VisitKeyArgs(const CommandContext& context, size_t step, const Visit& visit) {
  if (context.transaction.context().wanted_key_events == 0) return VisitInRowOrder(context, 1, step, visit);
  for (size_t i = 1; i < context.argc(); i += step) visit(i);
}

}  // namespace orrery::commands
