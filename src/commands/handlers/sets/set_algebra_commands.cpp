// Commands over several sets. Sets of other slots are attached by the entry node (GatherOperation).

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "commands/handlers/count_limit.h"
#include "commands/handlers/handler_support.h"
#include "commands/handlers/row_order.h"
#include "commands/handlers/store_in_place.h"
#include "commands/handlers/subtrahends.h"
#include "commands/table/command_families.h"
#include "orrery/types/set_type.h"

namespace orrery::commands {
namespace {

using types::KeyType;
using types::SetKey;
using Members = std::vector<std::string>;

// The sets in the arguments from first up to last. Replies with an error if a key has another type.
std::optional<std::vector<SetKey>> SetsAt(CommandContext& context, size_t first, size_t last) {
  std::vector<SetKey> sets;
  sets.reserve(last - first);
  for (size_t i = first; i < last; ++i) {
    sets.emplace_back(&context.transaction, context.db(), context.arg(i));
    if (!TypeFits(context, sets.back(), KeyType::kSet)) return std::nullopt;
  }
  return sets;
}

template <typename Visit>
void VisitMembers(const SetKey& set, const Visit& visit) {
  set.VisitShown({}, [&](std::string_view member, const auto&) { return visit(member); });
}

const SetKey& Smallest(const storage::Transaction& transaction, const std::vector<SetKey>& sets) {
  size_t calls = 0;
  return *std::ranges::min_element(sets, WithBreaks(transaction, &calls, std::less<>()), &SetKey::Count);
}

// Visits at most `limit` members; 0 means no limit. Walks only the smallest set. Returns how many it visited.
template <typename Visit>
uint64_t VisitIntersection(const std::vector<SetKey>& sets, const SetKey& smallest, uint64_t limit,
                           const Visit& visit) {
  uint64_t count = 0;
  VisitMembers(smallest, [&](std::string_view member) {
    const auto has_it = [&](const SetKey& set) { return &set == &smallest || set.Contains(member); };
    if (!std::ranges::all_of(sets, has_it)) return true;
    visit(member);
    return ++count != limit;
  });
  return count;
}

// This and SetDifference reserve what they may need, because a vector grows in steps that take no breaks.
Members SetIntersection(const storage::Transaction& transaction, const std::vector<SetKey>& sets) {
  const SetKey& smallest = Smallest(transaction, sets);
  Members members;
  members.reserve(smallest.Count());
  VisitIntersection(sets, smallest, 0, [&](std::string_view member) { members.emplace_back(member); });
  return members;
}

Members SetUnion(const storage::Transaction& transaction, const std::vector<SetKey>& sets) {
  const auto append = [&](const SetKey& set, Members* members) {
    VisitMembers(set, [&](std::string_view member) {
      members->emplace_back(member);
      return true;
    });
  };
  const auto name_of = [](const std::string& member) { return std::string_view(member); };
  return UniteInRowOrder<std::string>(transaction, sets, append, name_of, [](auto*, const auto&) {});
}

Members SetDifference(const storage::Transaction& transaction, const std::vector<SetKey>& sets) {
  Subtrahends others(transaction, sets.front());
  for (size_t i = 1; i < sets.size(); ++i) others.Add(sets[i]);
  Members members;
  members.reserve(sets.front().Count());
  VisitMembers(sets.front(), [&](std::string_view member) {
    if (!others.Contains(member)) members.emplace_back(member);
    return true;
  });
  return members;
}

enum class SetAlgebra : uint8_t { kInter, kUnion, kDiff };

Members CombineSets(const storage::Transaction& transaction, SetAlgebra algebra,
                    const std::vector<SetKey>& sets) {
  if (algebra == SetAlgebra::kInter) return SetIntersection(transaction, sets);
  return algebra == SetAlgebra::kUnion ? SetUnion(transaction, sets) : SetDifference(transaction, sets);
}

template <SetAlgebra kAlgebra>
void ReplySet(CommandContext& context) {
  const auto sets = SetsAt(context, 1, context.argc());
  if (!sets) return;
  Members members = CombineSets(context.transaction, kAlgebra, *sets);
  types::SortIfFewIntegers(&members);
  context.reply.Set(members.size());
  ReplyEach(context, members);
}

template <SetAlgebra kAlgebra>
void StoreSet(CommandContext& context) {
  const auto sets = SetsAt(context, 2, context.argc());
  if (!sets) return;
  const Members members = CombineSets(context.transaction, kAlgebra, *sets);
  SetKey target(&context.transaction, context.db(), context.arg(1));
  constexpr std::string_view kEvent = kAlgebra == SetAlgebra::kInter   ? "sinterstore"
                                      : kAlgebra == SetAlgebra::kUnion ? "sunionstore"
                                                                       : "sdiffstore";
  const auto insert = [&](const std::string& member) { target.Insert(member); };
  const auto is_stored = [](const std::string&, const causality::Row&) { return true; };
  if (StoresOntoASource(context, 2, context.argc()) &&
      TryStoreInPlace(context, &target, members, KeyEventClass::kSet, kEvent, std::identity(), is_stored,
                      insert))
    return;
  StoreResult(context, &target, members.size(), KeyEventClass::kSet, kEvent,
              [&] { std::ranges::for_each(members, insert); });
}

// SINTERCARD numkeys key [key...] [LIMIT limit]
void SInterCard(CommandContext& context) {
  const auto keys = ParseInteger(context.arg(1));
  if (!keys || *keys <= 0) return context.reply.Error(kBadKeyCount);
  if (static_cast<uint64_t>(*keys) > context.argc() - 2) {
    return context.reply.Error("ERR Number of keys can't be greater than number of args");
  }
  const size_t end = 2 + static_cast<size_t>(*keys);
  const auto [limit, error] = ParseCountLimit(ViewsOf(context.request.args).subspan(end));
  if (!error.empty()) return context.reply.Error(error);
  const auto sets = SetsAt(context, 2, end);
  if (!sets) return;
  const SetKey& smallest = Smallest(context.transaction, *sets);
  context.reply.Integer(
      static_cast<int64_t>(VisitIntersection(*sets, smallest, limit, [](std::string_view) {})));
}

}  // namespace

std::span<const CommandSpec> SetAlgebraCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("sdiff", -2, kReadonly, ReplySet<SetAlgebra::kDiff>)
          .Keys(kAllKeys, "RO access")
          .Combines(Combination::kDifference)
          .Syntax("key...")
          .Tips(kUnordered)
          .Docs("set", "1.0.0", "O(N) with N members of all sets",
                "Members of the first set that no other one has"),
      Command("sdiffstore", -3, kWrite | kDenyOom, StoreSet<SetAlgebra::kDiff>)
          .Keys(kAllKeys, "OW update/RO access")
          .Combines(Combination::kDifference)
          .CountsLookups()
          .Syntax("destination:k key:k1...")
          .Docs("set", "1.0.0", "O(N) with N members of all sets",
                "Stores the members of the first set that no other one has"),
      Command("sinter", -2, kReadonly, ReplySet<SetAlgebra::kInter>)
          .Keys(kAllKeys, "RO access")
          .Combines(Combination::kIntersection)
          .Syntax("key...")
          .Tips(kUnordered)
          .Docs("set", "1.0.0", "O(N*M) with N members of the smallest of M sets",
                "Members that all sets have"),
      Command("sintercard", -3, kReadonly, SInterCard)
          .Keys(kCountedKeysOnly, "RO access")
          .KeyCountAt(1)
          .Combines(Combination::kIntersection)
          .Syntax("numkeys:i key... [LIMIT limit:i]")
          .Docs("set", "7.0.0", "O(N*M) with N members of the smallest of M sets",
                "How many members all sets have"),
      Command("sinterstore", -3, kWrite | kDenyOom, StoreSet<SetAlgebra::kInter>)
          .Keys(kAllKeys, "RW update/RO access")
          .Combines(Combination::kIntersection)
          .CountsLookups()
          .Syntax("destination:k key:k1...")
          .Docs("set", "1.0.0", "O(N*M) with N members of the smallest of M sets",
                "Stores the members that all sets have"),
      Command("sunion", -2, kReadonly, ReplySet<SetAlgebra::kUnion>)
          .Keys(kAllKeys, "RO access")
          .Routing(RoutingPolicy::kGather)
          .Syntax("key...")
          .Tips(kUnordered)
          .Docs("set", "1.0.0", "O(N) with N members of all sets", "Members that any of the sets has"),
      Command("sunionstore", -3, kWrite | kDenyOom, StoreSet<SetAlgebra::kUnion>)
          .Keys(kAllKeys, "OW update/RO access")
          .Routing(RoutingPolicy::kGather)
          .CountsLookups()
          .Syntax("destination:k key:k1...")
          .Docs("set", "1.0.0", "O(N) with N members of all sets",
                "Stores the members that any of the sets has"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
