#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/commands/command.h"
#include "orrery/storage/row_key.h"
#include "orrery/types/collection_key.h"

namespace orrery::commands {

/// A smaller result is cheap to write whole.
inline constexpr size_t kMembersInPlaceMin = 1024;

/// Whether the destination of a STORE command is among the arguments from `first` up to `end`.
inline bool StoresOntoASource(const CommandContext& context, size_t first, size_t end) {
  for (size_t i = first; i < end; ++i) {
    if (context.arg(i) == context.arg(1)) return true;
  }
  return false;
}

/// Like StoreResult, but writes only the members that change. Does nothing and returns false if writing all
/// would be about as cheap. is_stored(item, row) tells whether a member's row can stay. REQUIRES: the result
/// is in row order.
template <typename Item, typename NameOf, typename IsStored, typename Write>
bool TryStoreInPlace(CommandContext& context, types::CollectionKey* target, const std::vector<Item>& result,
                     KeyEventClass kind, std::string_view event, const NameOf& name_of,
                     const IsStored& is_stored, const Write& write) {
  const size_t changes_max = result.size() / 2;
  if (result.size() < kMembersInPlaceMin || target->Count() + changes_max < result.size()) return false;
  if (target->HidesOtherRows()) return false;
  const auto place_of = [](std::string_view name) { return std::pair(storage::KeyOrder(name), name); };
  std::deque<const Item*> changed;  // a vector would move them all between two breaks
  std::deque<std::string> gone;
  const auto is_worth_it = [&] { return changed.size() + gone.size() <= changes_max; };
  auto next = result.begin();
  const auto take_next = [&] {
    changed.push_back(&*next++);
    context.transaction.MayTakeBreak();
  };
  target->Visit({}, [&](std::string_view member, const causality::Row& row) {
    const auto is_next = [&] { return next != result.end() && name_of(*next) == member; };
    while (next != result.end() && !is_next() && place_of(name_of(*next)) < place_of(member)) take_next();
    if (!is_next()) {
      gone.emplace_back(member);
    } else if (const Item& item = *next++; !is_stored(item, row)) {
      changed.push_back(&item);
    }
    return is_worth_it();
  });
  while (next != result.end() && is_worth_it()) take_next();
  if (!is_worth_it()) return false;

  // WATCH and tracking must see a write. A slot without other copies skips that of an unchanged member.
  if (changed.empty() && gone.empty()) {
    gone.emplace_back(name_of(result.front()));
    changed.push_back(&result.front());
  }
  if (target->deadline()) target->Persist();
  for (const std::string& member : gone) target->Erase(member);
  for (const Item* item : changed) write(*item);
  target->Notify(kind, event);
  context.reply.Integer(static_cast<int64_t>(result.size()));
  return true;
}

}  // namespace orrery::commands
