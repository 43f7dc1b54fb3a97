// ZRANGE and its older variants, ZRANGESTORE and ZREMRANGEBY* (https://redis.io/commands/zrange/). The key's
// index turns every range into two ranks, so only the returned members are read.

#include <algorithm>
#include <limits>
#include <optional>
#include <vector>

#include "commands/handlers/rows_reply.h"
#include "commands/handlers/sorted_sets/zset_support.h"
#include "commands/table/command_families.h"

namespace orrery::commands {
namespace {

using types::RankRange;
using types::ScoredMember;
using types::ZsetKey;

enum class By : uint8_t { kRank, kScore, kLex };

// The settings that the command's name implies. nullopt leaves a setting to the options.
struct RangeForm {
  std::optional<By> by;
  std::optional<bool> reverse;
  bool stores = false;
};

struct RangeOptions {
  By by = By::kRank;
  bool reverse = false;
  bool with_scores = false;
  int64_t offset = 0;
  int64_t limit = -1;
};

// Parses the options after key, min and max. Returns false after replying with an error.
bool ParseRangeOptions(CommandContext& context, const RangeForm& form, size_t from, RangeOptions* options) {
  std::optional<By> by = form.by;
  std::optional<bool> reverse = form.reverse;
  for (size_t i = from; i < context.argc(); ++i) {
    const std::string_view arg = context.arg(i);
    if (!form.stores && Is(arg, "withscores")) {
      options->with_scores = true;
    } else if (Is(arg, "limit") && i + 2 < context.argc()) {
      const auto offset = IntegerArg(context, i + 1);
      const auto limit = offset ? IntegerArg(context, i + 2) : std::nullopt;
      if (!limit) return false;
      options->offset = *offset;
      options->limit = *limit;
      i += 2;
    } else if (!reverse && Is(arg, "rev")) {
      reverse = true;
    } else if (!by && Is(arg, "bylex")) {
      by = By::kLex;
    } else if (!by && Is(arg, "byscore")) {
      by = By::kScore;
    } else {
      return context.reply.Error(kSyntaxError), false;
    }
  }
  options->by = by.value_or(By::kRank);
  options->reverse = reverse.value_or(false);
  if (options->limit != -1 && options->by == By::kRank) {
    context.reply.Error(
        "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
    return false;
  }
  if (options->with_scores && options->by == By::kLex) {
    context.reply.Error("ERR syntax error, WITHSCORES not supported in combination with BYLEX");
    return false;
  }
  return true;
}

// The bounds of a range, which are parsed before the key is looked up.
class RangeBounds {
 public:
  // first_arg holds the lower bound, except in a reversed score or lex range. Returns false after replying
  // with an error.
  bool Parse(CommandContext& context, By by, size_t first_arg, bool swapped) {
    by_ = by;
    const size_t min = first_arg + (swapped ? 1 : 0), max = first_arg + (swapped ? 0 : 1);
    if (by == By::kScore) return (scores_ = ScoreRangeArgs(context, min, max)).has_value();
    if (by == By::kLex) return (members_ = LexRangeArgs(context, min, max)).has_value();
    const auto first = IntegerArg(context, first_arg);
    const auto last = first ? IntegerArg(context, first_arg + 1) : std::nullopt;
    if (!last) return false;
    ranks_ = {*first, *last};
    return true;
  }

  RankRange In(const ZsetKey& key, bool reverse) const {
    if (by_ == By::kScore) return key.ByScore(scores_->first, scores_->second);
    if (by_ == By::kLex) return key.ByLex(members_->first, members_->second, reverse);
    const RankRange range = key.ByRank(ranks_.first, ranks_.second);
    if (!reverse || range.size() == 0) return range;
    return {key.Count() - range.end, key.Count() - range.begin};
  }

 private:
  By by_ = By::kRank;
  std::pair<int64_t, int64_t> ranks_;
  std::optional<ScoreRange> scores_;
  std::optional<LexRange> members_;
};

// Applies LIMIT. A negative offset selects nothing, and a negative count everything. Rank ranges accept only
// a count of -1, and ignore its offset.
RankRange Limited(RankRange range, const RangeOptions& options) {
  if (options.by == By::kRank) return range;
  const uint64_t size = range.size();
  if (options.offset < 0 || static_cast<uint64_t>(options.offset) >= size) return {};
  const auto skipped = static_cast<uint64_t>(options.offset);
  const uint64_t left = size - skipped;
  const uint64_t taken = options.limit < 0 ? left : std::min(left, static_cast<uint64_t>(options.limit));
  if (options.reverse) return {range.end - skipped - taken, range.end - skipped};
  return {range.begin + skipped, range.begin + skipped + taken};
}

// Writes the reply while iterating, because the range may be large.
void ReplyRange(CommandContext& context, const ZsetKey& key, const RankRange& range,
                const RangeOptions& options) {
  const Scores scores = options.with_scores ? Scores::kShown : Scores::kHidden;
  ReplyMemberCount(context.reply, range.size(), scores);
  key.VisitRange(range, options.reverse, [&](std::string_view member, double score) {
    ReplyMember(context.reply, member, score, scores);
    return true;
  });
}

void ReplyRows(CommandContext& context, const ZsetKey& key, std::string_view name, const RankRange& range) {
  RowsReply rows(context);
  const std::string prefix = storage::TagPrefix(context.db(), name, storage::RowTag::kZset);
  key.VisitRange(range, /*reverse=*/false, [&](std::string_view member, double) {
    if (const causality::Row* row = key.Find(member))
      rows.Add(prefix + types::ElementBytes(storage::RowTag::kZset, member), *row);
    return true;
  });
  rows.End();
}

void Range(CommandContext& context, const RangeForm& form) {
  const size_t key_arg = form.stores ? 2 : 1;
  RangeOptions options;
  if (!ParseRangeOptions(context, form, key_arg + 3, &options)) return;
  RangeBounds ends;
  if (!ends.Parse(context, options.by, key_arg + 1, options.reverse)) return;
  const ZsetKey key = ZsetAt(context, key_arg);
  if (!context.gives_sources && !IsZset(context, key)) return;
  const RankRange range = key.empty() ? RankRange() : Limited(ends.In(key, options.reverse), options);
  if (context.gives_sources) return ReplyRows(context, key, context.arg(key_arg), range);
  if (form.stores)
    return StoreMembers(context, "zrangestore", context.arg(1), key.Slice(range, options.reverse));
  ReplyRange(context, key, range, options);
}

void ZRange(CommandContext& context) {
  Range(context, {});
}
void ZRangeStore(CommandContext& context) {
  Range(context, {std::nullopt, std::nullopt, true});
}
void ZRevRange(CommandContext& context) {
  Range(context, {By::kRank, true, false});
}
void ZRangeByScore(CommandContext& context) {
  Range(context, {By::kScore, false, false});
}
void ZRevRangeByScore(CommandContext& context) {
  Range(context, {By::kScore, true, false});
}
void ZRangeByLex(CommandContext& context) {
  Range(context, {By::kLex, false, false});
}
void ZRevRangeByLex(CommandContext& context) {
  Range(context, {By::kLex, true, false});
}

template <By kBy>
void ZRemRange(CommandContext& context) {
  RangeBounds ends;
  if (!ends.Parse(context, kBy, 2, false)) return;
  ZsetKey key = ZsetAt(context, 1);
  if (!IsZset(context, key)) return;
  const types::RankRange range = key.empty() ? types::RankRange() : ends.In(key, false);
  if (range.size() == 0) return context.reply.Integer(0);
  key.EraseRange(range);
  constexpr std::string_view kEvent = kBy == By::kRank    ? "zremrangebyrank"
                                      : kBy == By::kScore ? "zremrangebyscore"
                                                          : "zremrangebylex";
  NotifyRemoval(context, key, KeyEventClass::kSortedSet, kEvent);
  context.reply.Integer(static_cast<int64_t>(range.size()));
}

constexpr std::string_view kRangeCost = "O(log(N)+M) with N members, M of which are in the range";

}  // namespace

std::span<const CommandSpec> ZsetRangeCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("zrange", -4, kReadonly, ZRange)
          .Keys(kFirstKey, "RO access")
          .Syntax("key start stop [sortby=BYSCORE|BYLEX] [REV] [LIMIT (offset_count=offset:i count:i)] "
                  "[WITHSCORES]")
          .Docs("sorted-set", "1.2.0", kRangeCost, "Members in a range of ranks, scores or members"),
      Command("zrangebylex", -4, kReadonly, ZRangeByLex)
          .Keys(kFirstKey, "RO access")
          .Syntax("key min max [LIMIT (offset_count=offset:i count:i)]")
          .Deprecated("6.2.0", "`ZRANGE` with the `BYLEX` argument")
          .Docs("sorted-set", "2.8.9", kRangeCost, "Members in a lexicographic range"),
      Command("zrangebyscore", -4, kReadonly, ZRangeByScore)
          .Keys(kFirstKey, "RO access")
          .Syntax("key min:d max:d [WITHSCORES] [LIMIT (offset_count=offset:i count:i)]")
          .Deprecated("6.2.0", "`ZRANGE` with the `BYSCORE` argument")
          .Docs("sorted-set", "1.0.5", kRangeCost, "Members in a range of scores"),
      Command("zrangestore", -5, kWrite | kDenyOom, ZRangeStore)
          .Keys(kTwoKeys, "OW update/RO access")
          .Combines(Combination::kRange)
          .CountsLookups()
          .Syntax("dst:k src:k1 min max [sortby=BYSCORE|BYLEX] [REV] [LIMIT (offset_count=offset:i count:i)]")
          .Docs("sorted-set", "6.2.0", kRangeCost, "Stores the members of a range"),
      Command("zremrangebylex", 4, kWrite, ZRemRange<By::kLex>)
          .Keys(kFirstKey, "RW delete")
          .Syntax("key min max")
          .Docs("sorted-set", "2.8.9", "O(M*log(N)) with N members, M of which are removed",
                "Removes a lexicographic range"),
      Command("zremrangebyrank", 4, kWrite, ZRemRange<By::kRank>)
          .Keys(kFirstKey, "RW delete")
          .Syntax("key start:i stop:i")
          .Docs("sorted-set", "2.0.0", "O(M*log(N)) with N members, M of which are removed",
                "Removes a range of ranks"),
      Command("zremrangebyscore", 4, kWrite, ZRemRange<By::kScore>)
          .Keys(kFirstKey, "RW delete")
          .Syntax("key min:d max:d")
          .Docs("sorted-set", "1.2.0", "O(M*log(N)) with N members, M of which are removed",
                "Removes a range of scores"),
      Command("zrevrange", -4, kReadonly, ZRevRange)
          .Keys(kFirstKey, "RO access")
          .Syntax("key start:i stop:i [WITHSCORES]")
          .Deprecated("6.2.0", "`ZRANGE` with the `REV` argument")
          .Docs("sorted-set", "1.2.0", kRangeCost, "Members in a range of ranks, counted from the last one"),
      Command("zrevrangebylex", -4, kReadonly, ZRevRangeByLex)
          .Keys(kFirstKey, "RO access")
          .Syntax("key max min [LIMIT (offset_count=offset:i count:i)]")
          .Deprecated("6.2.0", "`ZRANGE` with the `REV` and `BYLEX` arguments")
          .Docs("sorted-set", "2.8.9", kRangeCost, "Members in a lexicographic range, the last one first"),
      Command("zrevrangebyscore", -4, kReadonly, ZRevRangeByScore)
          .Keys(kFirstKey, "RO access")
          .Syntax("key max:d min:d [WITHSCORES] [LIMIT (offset_count=offset:i count:i)]")
          .Deprecated("6.2.0", "`ZRANGE` with the `REV` and `BYSCORE` arguments")
          .Docs("sorted-set", "2.2.0", kRangeCost, "Members in a range of scores, the highest first"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
