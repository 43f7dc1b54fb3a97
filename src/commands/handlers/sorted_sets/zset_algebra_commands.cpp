// Commands that combine sorted sets (https://redis.io/commands/zunion/). Members of plain sets have score 1.
// The entry node attaches keys from other slots (GatherOperation).

#include <algorithm>
#include <cmath>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "commands/handlers/count_limit.h"
#include "commands/handlers/row_order.h"
#include "commands/handlers/sorted_sets/zset_support.h"
#include "commands/handlers/store_in_place.h"
#include "commands/handlers/subtrahends.h"
#include "commands/table/command_families.h"
#include "commands/table/later_options.h"
#include "orrery/types/zset_score.h"

namespace orrery::commands {
namespace {

using causality::Row;
using types::CollectionKey;
using types::KeyType;
using types::ScoredMember;
using ScoredMembers = std::vector<ScoredMember>;

enum class Algebra : uint8_t { kUnion, kInter, kDiff };
enum class Aggregate : uint8_t { kSum, kMin, kMax };

struct Source {
  CollectionKey key;
  double weight = 1;
  bool ignores_scores = false;  // AGGREGATE COUNT

  uint64_t Count() const { return key.Count(); }
  double ScoreIn(const Row& row) const {
    return key.own_type() == KeyType::kZset && !ignores_scores ? types::ShowScore(row) : 1.0;
  }
  double WeightedIn(const Row& row) const { return weight * ScoreIn(row); }
};

/// The parsed arguments, from numkeys on.
struct Call {
  std::vector<Source> sources;
  Aggregate aggregate = Aggregate::kSum;
  Scores scores = Scores::kHidden;
  uint64_t limit = 0;
};

/// Which options a command takes.
struct Form {
  Algebra algebra = Algebra::kUnion;
  bool stores = false;
  bool counts = false;
};

// Infinite weights and scores can produce NaN, which counts as 0.
double NanToZero(double score) {
  return std::isnan(score) ? 0 : score;
}

double Aggregated(Aggregate aggregate, double a, double b) {
  if (aggregate == Aggregate::kMin) return b < a ? b : a;
  if (aggregate == Aggregate::kMax) return b > a ? b : a;
  return NanToZero(a + b);
}

// Returns false after replying with an error.
bool ParseSources(CommandContext& context, std::string_view name, size_t count_arg, Call* call) {
  const auto keys = IntegerArg(context, count_arg);
  if (!keys) return false;
  if (*keys < 1) {
    context.reply.Error("ERR at least 1 input key is needed for '" + std::string(name) + "' command");
    return false;
  }
  if (static_cast<uint64_t>(*keys) > context.argc() - count_arg - 1) {
    return context.reply.Error(kSyntaxError), false;
  }
  call->sources.reserve(static_cast<size_t>(*keys));
  for (size_t i = count_arg + 1; i <= count_arg + static_cast<size_t>(*keys); ++i) {
    const types::KeyView source = AnyKeyAt(context, i);
    const KeyType type = source.type();
    if (Finds(context, source) && type != KeyType::kZset && type != KeyType::kSet) {
      return context.reply.Error(kWrongType), false;
    }
    const KeyType read_as = type == KeyType::kSet ? KeyType::kSet : KeyType::kZset;
    call->sources.push_back({CollectionKey(&context.transaction, context.db(), context.arg(i), read_as), 1});
  }
  return true;
}

bool ParseWeights(CommandContext& context, size_t from, Call* call) {
  for (size_t i = 0; i < call->sources.size(); ++i) {
    const auto weight = ScoreArg(context, from + i, "ERR weight value is not a float");
    if (!weight) return false;
    call->sources[i].weight = *weight;
  }
  return true;
}

bool ParseAggregate(std::string_view arg, Call* call) {
  for (Source& source : call->sources) source.ignores_scores = Is(arg, "count");
  if (Is(arg, "sum") || Is(arg, "count")) return call->aggregate = Aggregate::kSum, true;
  if (Is(arg, "min")) return call->aggregate = Aggregate::kMin, true;
  if (Is(arg, "max")) return call->aggregate = Aggregate::kMax, true;
  return false;
}

bool ParseLimit(CommandContext& context, size_t from, Call* call) {
  const auto [limit, error] = ParseCountLimit(ViewsOf(context.request.args).subspan(from));
  if (!error.empty()) return context.reply.Error(error), false;
  call->limit = limit;
  return true;
}

bool ParseOptions(CommandContext& context, const Form& form, size_t from, Call* call) {
  if (form.counts) return ParseLimit(context, from, call);
  const bool combines = form.algebra != Algebra::kDiff;
  for (size_t i = from; i < context.argc(); ++i) {
    const std::string_view arg = context.arg(i);
    const size_t args_left = context.argc() - i - 1;
    if (combines && args_left >= call->sources.size() && Is(arg, "weights")) {
      if (!ParseWeights(context, i + 1, call)) return false;
      i += call->sources.size();
    } else if (combines && args_left >= 1 && Is(arg, "aggregate")) {
      if (!ParseAggregate(context.arg(++i), call)) return context.reply.Error(kSyntaxError), false;
    } else if (!form.stores && Is(arg, "withscores")) {
      call->scores = Scores::kShown;
    } else {
      return context.reply.Error(kSyntaxError), false;
    }
  }
  return true;
}

// Starting with the smallest source minimizes lookups. The order also determines how sums are rounded.
void SortBySize(const storage::Transaction& transaction, std::vector<Source>* sources) {
  std::vector<std::pair<uint64_t, size_t>> order;  // a Source is slow to move
  order.reserve(sources->size());
  for (size_t i = 0; i < sources->size(); ++i, transaction.MayTakeBreak())
    order.emplace_back((*sources)[i].Count(), i);
  if (std::ranges::is_sorted(order)) return;
  size_t calls = 0;
  std::sort(order.begin(), order.end(), WithBreaks(transaction, &calls, std::less<>()));
  std::vector<Source> sorted;
  sorted.reserve(order.size());
  for (size_t i = 0; i < order.size(); ++i, transaction.MayTakeBreak())
    sorted.push_back((*sources)[order[i].second]);
  *sources = std::move(sorted);
}

ScoredMembers Union(const storage::Transaction& transaction, const Call& call) {
  const auto append = [&](const Source& source, ScoredMembers* members) {
    source.key.Visit({}, [&](std::string_view member, const Row& row) {
      members->push_back({std::string(member), NanToZero(source.WeightedIn(row))});
      return true;
    });
  };
  const auto name_of = [](const ScoredMember& each) { return std::string_view(each.member); };
  const auto join = [&](ScoredMember* first, const ScoredMember& later) {
    first->score = Aggregated(call.aggregate, first->score, later.score);
  };
  return UniteInRowOrder<ScoredMember>(transaction, call.sources, append, name_of, join);
}

// nullopt: another source lacks the member.
std::optional<double> ScoreInAll(const Call& call, std::string_view member, double first) {
  double score = NanToZero(first);
  for (size_t i = 1; i < call.sources.size(); ++i) {
    const Row* row = call.sources[i].key.Find(member);
    if (row == nullptr) return std::nullopt;
    score = Aggregated(call.aggregate, score, call.sources[i].WeightedIn(*row));
  }
  return score;
}

// Returns how many members it visited. REQUIRES: the sources are sorted by size.
template <typename Visit>
uint64_t VisitCommonMembers(const Call& call, const Visit& visit) {
  const Source& smallest = call.sources.front();
  uint64_t count = 0;
  smallest.key.Visit({}, [&](std::string_view member, const Row& row) {
    const auto score = ScoreInAll(call, member, smallest.WeightedIn(row));
    if (score) visit(member, *score);
    return !score || ++count != call.limit;
  });
  return count;
}

// This and Difference reserve what they may need, because a vector grows in steps that take no breaks.
ScoredMembers Intersection(const Call& call) {
  ScoredMembers members;
  members.reserve(call.sources.front().Count());
  VisitCommonMembers(
      call, [&](std::string_view member, double score) { members.push_back({std::string(member), score}); });
  return members;
}

ScoredMembers Difference(const storage::Transaction& transaction, const Call& call) {
  const Source& first = call.sources.front();
  Subtrahends others(transaction, first.key);
  for (size_t i = 1; i < call.sources.size(); ++i) others.Add(call.sources[i].key);
  ScoredMembers members;
  members.reserve(first.Count());
  first.key.Visit({}, [&](std::string_view member, const Row& row) {
    if (!others.Contains(member)) members.push_back({std::string(member), first.ScoreIn(row)});
    return true;
  });
  return members;
}

ScoredMembers Combine(const storage::Transaction& transaction, Algebra algebra, const Call& call) {
  if (algebra == Algebra::kUnion) return Union(transaction, call);
  return algebra == Algebra::kDiff ? Difference(transaction, call) : Intersection(call);
}

void StoreCombined(CommandContext& context, std::string_view name, const Call& call,
                   const ScoredMembers& members) {
  types::ZsetKey target(&context.transaction, context.db(), context.arg(1));
  const auto name_of = [](const ScoredMember& each) { return std::string_view(each.member); };
  const auto is_stored = [](const ScoredMember& each, const Row& row) {
    return types::ShowScore(row) == each.score;
  };
  const auto write = [&](const ScoredMember& each) { target.Set(each.member, each.score); };
  if (!StoresOntoASource(context, 3, 3 + call.sources.size()) ||
      !TryStoreInPlace(context, &target, members, KeyEventClass::kSortedSet, name, name_of, is_stored, write))
    StoreMembers(context, name, context.arg(1), members);
}

void RunZsetAlgebra(CommandContext& context, std::string_view name, const Form& form) {
  const size_t count_arg = form.stores ? 2 : 1;
  Call call;
  if (!ParseSources(context, name, count_arg, &call)) return;
  if (!ParseOptions(context, form, count_arg + 1 + call.sources.size(), &call)) return;
  if (form.algebra != Algebra::kDiff) SortBySize(context.transaction, &call.sources);
  if (form.counts)
    return context.reply.Integer(
        static_cast<int64_t>(VisitCommonMembers(call, [](std::string_view, double) {})));
  ScoredMembers members = Combine(context.transaction, form.algebra, call);
  if (form.stores) return StoreCombined(context, name, call, members);
  const auto is_before = [](const ScoredMember& a, const ScoredMember& b) {
    return a.score != b.score ? a.score < b.score : a.member < b.member;
  };
  size_t calls = 0;
  std::sort(members.begin(), members.end(), WithBreaks(context.transaction, &calls, is_before));
  ReplyMembers(context, members, call.scores);
}

void ZUnion(CommandContext& context) {
  RunZsetAlgebra(context, "zunion", {Algebra::kUnion});
}
void ZInter(CommandContext& context) {
  RunZsetAlgebra(context, "zinter", {Algebra::kInter});
}
void ZDiff(CommandContext& context) {
  RunZsetAlgebra(context, "zdiff", {Algebra::kDiff});
}
void ZUnionStore(CommandContext& context) {
  RunZsetAlgebra(context, "zunionstore", {Algebra::kUnion, true});
}
void ZInterStore(CommandContext& context) {
  RunZsetAlgebra(context, "zinterstore", {Algebra::kInter, true});
}
void ZDiffStore(CommandContext& context) {
  RunZsetAlgebra(context, "zdiffstore", {Algebra::kDiff, true});
}
void ZInterCard(CommandContext& context) {
  RunZsetAlgebra(context, "zintercard", {Algebra::kInter, false, true});
}

constexpr std::string_view kAllCost = "O(N*log(N)) with N members of all sets";
constexpr std::string_view kSmallestCost = "O(N*M) with N members of the smallest of M sets";

}  // namespace

std::span<const CommandSpec> ZsetAlgebraCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("zdiff", -3, kReadonly, ZDiff)
          .Keys(kCountedKeysOnly, "RO access")
          .KeyCountAt(1)
          .Combines(Combination::kDifference)
          .Syntax("numkeys:i key... [WITHSCORES]")
          .Docs("sorted-set", "6.2.0", kAllCost, "Members of the first set that no other one has"),
      Command("zdiffstore", -4, kWrite | kDenyOom, ZDiffStore)
          .Keys(kFirstKey, "OW update/RO access")
          .KeyCountAt(2)
          .Combines(Combination::kDifference)
          .CountsLookups()
          .Syntax("destination:k numkeys:i key:k1...")
          .Docs("sorted-set", "6.2.0", kAllCost, "Stores the members of the first set that no other one has"),
      Command("zinter", -3, kReadonly, ZInter)
          .Keys(kCountedKeysOnly, "RO access")
          .KeyCountAt(1)
          .Combines(Combination::kScoredIntersection)
          .LevelFrom(LevelOfAggregateCall)
          .Syntax("numkeys:i key... [WEIGHTS weight:i...] [AGGREGATE (aggregate=SUM|MIN|MAX)] [WITHSCORES]")
          .Docs("sorted-set", "6.2.0", kSmallestCost, "Members that all sets have, their scores combined"),
      Command("zintercard", -3, kReadonly, ZInterCard)
          .Keys(kCountedKeysOnly, "RO access")
          .KeyCountAt(1)
          .Combines(Combination::kIntersection)
          .Syntax("numkeys:i key... [LIMIT limit:i]")
          .Docs("sorted-set", "7.0.0", kSmallestCost, "How many members all sets have"),
      Command("zinterstore", -4, kWrite | kDenyOom, ZInterStore)
          .Keys(kFirstKey, "OW update/RO access")
          .KeyCountAt(2)
          .Combines(Combination::kScoredIntersection)
          .CountsLookups()
          .LevelFrom(LevelOfAggregateCall)
          .Syntax(
              "destination:k numkeys:i key:k1... [WEIGHTS weight:i...] [AGGREGATE (aggregate=SUM|MIN|MAX)]")
          .Docs("sorted-set", "2.0.0", kSmallestCost,
                "Stores the members that all sets have, their scores combined"),
      Command("zunion", -3, kReadonly, ZUnion)
          .Keys(kCountedKeysOnly, "RO access")
          .KeyCountAt(1)
          .Routing(RoutingPolicy::kGather)
          .LevelFrom(LevelOfAggregateCall)
          .Syntax("numkeys:i key... [WEIGHTS weight:i...] [AGGREGATE (aggregate=SUM|MIN|MAX)] [WITHSCORES]")
          .Docs("sorted-set", "6.2.0", kAllCost, "Members that any of the sets has, their scores combined"),
      Command("zunionstore", -4, kWrite | kDenyOom, ZUnionStore)
          .Keys(kFirstKey, "OW update/RO access")
          .KeyCountAt(2)
          .Routing(RoutingPolicy::kGather)
          .CountsLookups()
          .LevelFrom(LevelOfAggregateCall)
          .Syntax(
              "destination:k numkeys:i key:k1... [WEIGHTS weight:i...] [AGGREGATE (aggregate=SUM|MIN|MAX)]")
          .Docs("sorted-set", "2.0.0", kAllCost,
                "Stores the members that any of the sets has, their scores combined"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
