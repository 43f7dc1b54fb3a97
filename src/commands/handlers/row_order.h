#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/commands/command.h"
#include "orrery/types/row_order.h"

namespace orrery::commands {

using types::VisitInRowOrder;
using types::WithBreaks;

/// Returns the items of several sources in row order, with each name once. append(source, &items) adds the
/// source.Count() items of one. join(&first, later) combines two items of one name. The memory is in
/// proportion to the result, however often a name comes.
template <typename Item, typename Source, typename Append, typename NameOf, typename Join>
std::vector<Item> UniteInRowOrder(const storage::Transaction& transaction, const std::vector<Source>& sources,
                                  const Append& append, const NameOf& name_of, const Join& join) {
  std::vector<Item> items;
  const auto fold = [&] {
    std::vector<Item> united;
    united.reserve(items.size());
    const auto name_at = [&](size_t i) -> std::string_view { return name_of(items[i]); };
    types::SortAndVisit(transaction, items.size(), name_at, [&](size_t i) {
      transaction.MayTakeBreak();
      if (!united.empty() && name_of(united.back()) == name_of(items[i]))
        return join(&united.back(), items[i]);
      united.push_back(std::move(items[i]));
    });
    items = std::move(united);
  };
  constexpr uint64_t kRoomMin = 65536;
  uint64_t left = 0;
  for (const Source& source : sources) {
    left += source.Count();
    transaction.MayTakeBreak();
  }
  for (const Source& source : sources) {
    const uint64_t count = source.Count();
    if (items.size() + count > items.capacity()) {
      fold();
      std::vector<Item> larger;
      larger.reserve(items.size() + std::min(left, std::max<uint64_t>({items.size(), 3 * count, kRoomMin})));
      for (Item& item : items) {
        larger.push_back(std::move(item));
        transaction.MayTakeBreak();
      }
      items = std::move(larger);
    }
    append(source, &items);
    left -= count;
    transaction.MayTakeBreak();
  }
  fold();
  return items;
}

/// Visits the keys or elements in arguments first, first + step, and so on below end. Uses row order if there
/// are many.
template <typename Visit>
void VisitInRowOrder(const CommandContext& context, size_t first, size_t end, size_t step,
                     const Visit& visit) {
  const size_t count = (std::max(end, first) - first + step - 1) / step;
  const auto name_at = [&](size_t n) { return context.arg(first + n * step); };
  VisitInRowOrder(context.transaction, count, name_at, [&](size_t n) { visit(first + n * step); });
}

/// Visits the arguments after the key, in row order if there are many.
template <typename Visit>
void VisitElementArgs(const CommandContext& context, const Visit& visit) {
  VisitInRowOrder(context, 2, context.argc(), 1, [&](size_t i) { visit(context.arg(i)); });
}

/// Like VisitInRowOrder, for keys. Keeps their order if notifications would reveal another.
template <typename Visit>
void VisitKeyArgs(const CommandContext& context, size_t first, size_t end, size_t step, const Visit& visit) {
  if (context.transaction.context().wanted_key_events == 0)
    return VisitInRowOrder(context, first, end, step, visit);
  for (size_t i = first; i < end; i += step) visit(i);
}

}  // namespace orrery::commands
