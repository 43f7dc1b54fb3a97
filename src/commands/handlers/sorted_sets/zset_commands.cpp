// https://redis.io/commands/?group=sorted-set: lookups, counts, removals and scans.

#include <string>
#include <vector>

#include "commands/handlers/collection_support.h"
#include "commands/handlers/row_order.h"
#include "commands/handlers/sorted_sets/zset_support.h"
#include "commands/table/command_families.h"
#include "commands/table/later_options.h"

namespace orrery::commands {
namespace {

using types::ZsetKey;

void ReplyScore(CommandContext& context, const ZsetKey& key, std::string_view member) {
  const auto score = key.Score(member);
  score ? context.reply.Double(*score) : context.reply.Null();
}

void ZScore(CommandContext& context) {
  const ZsetKey key = ZsetAt(context, 1);
  if (IsZset(context, key)) ReplyScore(context, key, context.arg(2));
}

void ZMScore(CommandContext& context) {
  const ZsetKey key = ZsetAt(context, 1);
  if (!IsZset(context, key)) return;
  context.reply.Array(context.argc() - 2);
  for (size_t i = 2; i < context.argc(); ++i) ReplyScore(context, key, context.arg(i));
}

void ZCard(CommandContext& context) {
  const ZsetKey key = ZsetAt(context, 1);
  if (IsZset(context, key)) context.reply.Integer(static_cast<int64_t>(key.Count()));
}

void ZCount(CommandContext& context) {
  const auto range = ScoreRangeArgs(context, 2, 3);
  if (!range) return;
  const ZsetKey key = ZsetAt(context, 1);
  if (!IsZset(context, key)) return;
  context.reply.Integer(static_cast<int64_t>(key.ByScore(range->first, range->second).size()));
}

void ZLexCount(CommandContext& context) {
  const auto range = LexRangeArgs(context, 2, 3);
  if (!range) return;
  const ZsetKey key = ZsetAt(context, 1);
  if (!IsZset(context, key)) return;
  context.reply.Integer(static_cast<int64_t>(key.ByLex(range->first, range->second).size()));
}

template <bool kReverse>
void ZRank(CommandContext& context) {
  if (context.argc() > 4) return context.reply.Error(WrongArityText(kReverse ? "zrevrank" : "zrank"));
  const bool with_score = context.argc() == 4;
  if (with_score && !Is(context.arg(3), "withscore")) return context.reply.Error(kSyntaxError);
  const ZsetKey key = ZsetAt(context, 1);
  if (!IsZset(context, key)) return;
  const auto rank = key.Rank(context.arg(2));
  if (!rank) return with_score ? context.reply.NullArray() : context.reply.Null();
  if (with_score) context.reply.Array(2);
  context.reply.Integer(static_cast<int64_t>(kReverse ? key.Count() - 1 - *rank : *rank));
  if (with_score) ReplyScore(context, key, context.arg(2));
}

void ZRem(CommandContext& context) {
  ZsetKey key = ZsetAt(context, 1);
  if (!IsZset(context, key)) return;
  int64_t removed = 0;
  VisitElementArgs(context, [&](std::string_view member) { removed += key.Erase(member) ? 1 : 0; });
  if (removed > 0) NotifyRemoval(context, key, KeyEventClass::kSortedSet, "zrem");
  context.reply.Integer(removed);
}

// ZPOPMIN key [count]. RESP3 nests pairs where a count was given.
template <ZsetKey::End kEnd>
void ZPop(CommandContext& context) {
  if (context.argc() > 3) return context.reply.Error(kSyntaxError);
  const bool one = context.argc() == 2;
  const auto count = one ? std::optional<int64_t>(1) : ParseInteger(context.arg(2));
  if (!count || *count < 0) return context.reply.Error(kNotPositive);
  ZsetKey key = ZsetAt(context, 1);
  if (!IsZset(context, key)) return;
  const auto popped = PopMembers(context, &key, kEnd, static_cast<uint64_t>(*count));
  if (!one) return ReplyMembers(context, popped, Scores::kShown);
  context.reply.Array(2 * popped.size());
  for (const auto& [member, score] : popped) {
    context.reply.BulkString(member);
    context.reply.Double(score);
  }
}

// ZRANDMEMBER key [count [WITHSCORES]]
void ZRandMember(CommandContext& context) {
  const bool one = context.argc() == 2;
  const auto count = one ? std::optional<int64_t>(1) : SampleCountArg(context, 2, false);
  if (!count) return;
  const bool with_scores = context.argc() > 3;
  if (context.argc() > 4 || (with_scores && !Is(context.arg(3), "withscores"))) {
    return context.reply.Error(kSyntaxError);
  }
  if (with_scores && !SampleCountArg(context, 2, true)) return;
  const ZsetKey key = ZsetAt(context, 1);
  if (!IsZset(context, key)) return;
  const auto chosen = SampleToReply(context, key, *count);
  if (!chosen) return;
  const std::vector<std::string>& members = *chosen;
  if (one) return members.empty() ? context.reply.Null() : context.reply.BulkString(members[0]);
  const Scores scores = with_scores ? Scores::kShown : Scores::kHidden;
  ReplyMemberCount(context.reply, members.size(), scores);
  for (const std::string& member : members) {
    ReplyMember(context.reply, member, with_scores ? key.Score(member).value_or(0) : 0, scores);
    context.transaction.MayTakeBreak();
  }
}

void ZScan(CommandContext& context) {
  ReplyScan(context, ZsetAt(context, 1));
}

}  // namespace

std::span<const CommandSpec> ZsetCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("zcard", 2, kReadonly | kFast, ZCard)
          .Keys(kFirstKey, "RO")
          .Syntax("key")
          .Docs("sorted-set", "1.2.0", "O(1)", "How many members there are"),
      Command("zcount", 4, kReadonly | kFast, ZCount)
          .Keys(kFirstKey, "RO access")
          .Syntax("key min:d max:d")
          .Docs("sorted-set", "2.0.0", "O(log(N)) with N members",
                "How many members have a score in a range"),
      Command("zlexcount", 4, kReadonly | kFast, ZLexCount)
          .Keys(kFirstKey, "RO access")
          .Syntax("key min max")
          .Docs("sorted-set", "2.8.9", "O(log(N)) with N members",
                "How many members are in a lexicographic range"),
      Command("zmscore", -3, kReadonly | kFast, ZMScore)
          .Keys(kFirstKey, "RO access")
          .ElementsFrom(2)
          .Syntax("key member...")
          .Docs("sorted-set", "6.2.0", "O(N) with N members given", "The scores of members"),
      Command("zpopmax", -2, kWrite | kFast, ZPop<ZsetKey::End::kMax>)
          .Keys(kFirstKey, "RW access delete")
          .MayTakeLongWith(3)
          .Syntax("key [count:i]")
          .Docs("sorted-set", "5.0.0", "O(M*log(N)) with N members, M of which are returned",
                "Removes members with the highest scores"),
      Command("zpopmin", -2, kWrite | kFast, ZPop<ZsetKey::End::kMin>)
          .Keys(kFirstKey, "RW access delete")
          .MayTakeLongWith(3)
          .Syntax("key [count:i]")
          .Docs("sorted-set", "5.0.0", "O(M*log(N)) with N members, M of which are returned",
                "Removes members with the lowest scores"),
      Command("zrandmember", -2, kReadonly, ZRandMember)
          .Keys(kFirstKey, "RO access")
          .Syntax("key [options=count:i [WITHSCORES]]")
          .Tips(kNondeterministic)
          .Docs("sorted-set", "6.2.0", "O(N) with N members returned", "Members chosen at random"),
      Command("zrank", -3, kReadonly | kFast, ZRank<false>)
          .Keys(kFirstKey, "RO access")
          .ElementsFrom(2)
          .LevelFrom(LevelOfRankCall)
          .Syntax("key member [WITHSCORE]")
          .Docs("sorted-set", "2.0.0", "O(log(N)) with N members",
                "A member's rank, counted from the lowest score"),
      Command("zrem", -3, kWrite | kFast, ZRem)
          .Keys(kFirstKey, "RW delete")
          .ElementsFrom(2)
          .Syntax("key member...")
          .Docs("sorted-set", "1.2.0", "O(M*log(N)) with N members, M of which are given", "Removes members"),
      Command("zrevrank", -3, kReadonly | kFast, ZRank<true>)
          .Keys(kFirstKey, "RO access")
          .ElementsFrom(2)
          .LevelFrom(LevelOfRankCall)
          .Syntax("key member [WITHSCORE]")
          .Docs("sorted-set", "2.0.0", "O(log(N)) with N members",
                "A member's rank, counted from the highest score"),
      Command("zscan", -3, kReadonly, ZScan)
          .Keys(kFirstKey, "RO access")
          .Syntax("key cursor:i [MATCH pattern:p] [COUNT count:i]")
          .Tips(kNondeterministic)
          .Docs("sorted-set", "2.8.0", "O(1) for a call, O(N) for all N members",
                "Some of the members and their scores, and the next cursor"),
      Command("zscore", 3, kReadonly | kFast, ZScore)
          .Keys(kFirstKey, "RO access")
          .ElementsFrom(2)
          .Syntax("key member")
          .Docs("sorted-set", "1.2.0", "O(1)", "The score of a member"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
