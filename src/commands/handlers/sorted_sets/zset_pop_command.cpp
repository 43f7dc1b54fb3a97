// ZMPOP (https://redis.io/commands/zmpop/) and the blocking pops. These handlers only pop what is available.
// The entry node tries each slot and does the waiting (FirstOfOperation, BlockingOperation).

#include <string>

#include "commands/handlers/blocking_timeout.h"
#include "commands/handlers/sorted_sets/zset_support.h"
#include "commands/table/command_families.h"

namespace orrery::commands {
namespace {

using types::KeyType;
using types::ZsetKey;

struct PopOptions {
  ZsetKey::End end = ZsetKey::End::kMin;
  uint64_t count = 1;
};

// MIN|MAX [COUNT count]. Returns false after replying with an error.
bool ParsePopOptions(CommandContext& context, size_t from, PopOptions* options) {
  if (from >= context.argc()) return context.reply.Error(kSyntaxError), false;
  if (Is(context.arg(from), "max")) {
    options->end = ZsetKey::End::kMax;
  } else if (!Is(context.arg(from), "min")) {
    return context.reply.Error(kSyntaxError), false;
  }
  return ParsePopCount(context, from + 1, &options->count);
}

// Pops from the first of the keys that has members.
void PopFirstZset(CommandContext& context, size_t first_key, size_t end_key, const PopOptions& options) {
  for (size_t i = first_key; i < end_key; ++i) {
    ZsetKey key = ZsetAt(context, i);
    if (!IsZset(context, key)) return;
    if (key.empty() || !context.request.MayTake(context.arg(i), key.Count())) continue;
    context.reply.Array(2);
    context.reply.BulkString(context.arg(i));
    const auto popped = PopMembers(context, &key, options.end, options.count);
    context.reply.Array(popped.size());
    for (const auto& [member, score] : popped) {
      context.reply.Array(2);
      context.reply.BulkString(member);
      context.reply.Double(score);
      context.transaction.MayTakeBreakAfter(member.size());
    }
    return;
  }
  context.reply.NullArray();
}

// ZMPOP numkeys key [key...] MIN|MAX [COUNT count]. BZMPOP takes a timeout first.
template <bool kWaits>
void ZMPop(CommandContext& context) {
  constexpr size_t kCountArg = kWaits ? 2 : 1;
  constexpr size_t kFirst = kCountArg + 1;
  const auto keys = PositiveArg(context, kCountArg, kBadKeyCount);
  if (!keys) return;
  if (*keys > context.argc() - kFirst) return context.reply.Error(kSyntaxError);
  const size_t end_key = kFirst + static_cast<size_t>(*keys);
  PopOptions options;
  if (!ParsePopOptions(context, end_key, &options)) return;
  if (kWaits && !IsTimeout(context, 1)) return;
  PopFirstZset(context, kFirst, end_key, options);
}

// BZPOPMIN key [key...] timeout
template <ZsetKey::End kEnd>
void BZPop(CommandContext& context) {
  const size_t end_key = context.argc() - 1;
  if (!IsTimeout(context, end_key)) return;
  for (size_t i = 1; i < end_key; ++i) {
    ZsetKey key = ZsetAt(context, i);
    if (!IsZset(context, key)) return;
    if (key.empty() || !context.request.MayTake(context.arg(i), key.Count())) continue;
    const auto popped = PopMembers(context, &key, kEnd, 1);
    if (popped.empty()) break;  // the sorted set is damaged
    context.reply.Array(3);
    context.reply.BulkString(context.arg(i));
    context.reply.BulkString(popped.front().member);
    return context.reply.Double(popped.front().score);
  }
  context.reply.NullArray();
}

}  // namespace

std::span<const CommandSpec> ZsetPopCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("bzpopmax", -3, kWrite | kFast | kBlocking, BZPop<ZsetKey::End::kMax>)
          .Keys({1, -2, 1}, "RW access delete")
          .WaitsFor("zset")
          .Syntax("key... timeout:d")
          .Docs("sorted-set", "5.0.0", "O(log(N)) with N members",
                "Removes the member with the highest score of the first sorted set that has any, or waits "
                "for one"),
      Command("bzpopmin", -3, kWrite | kFast | kBlocking, BZPop<ZsetKey::End::kMin>)
          .Keys({1, -2, 1}, "RW access delete")
          .WaitsFor("zset")
          .Syntax("key... timeout:d")
          .Docs("sorted-set", "5.0.0", "O(log(N)) with N members",
                "Removes the member with the lowest score of the first sorted set that has any, or waits for "
                "one"),
      Command("bzmpop", -5, kWrite | kBlocking, ZMPop<true>)
          .Keys(kCountedKeysOnly, "RW access delete")
          .KeyCountAt(2)
          .WaitsFor("zset")
          .TimeoutAt(1)
          .Syntax("timeout:d numkeys:i key... (where=MIN|MAX) [COUNT count:i]")
          .Docs("sorted-set", "7.0.0", "O(K+M*log(N)) with K keys, N members and M of them returned",
                "Removes members of the first sorted set that has any, or waits for some"),
      Command("zmpop", -4, kWrite, ZMPop<false>)
          .Keys(kCountedKeysOnly, "RW access delete")
          .KeyCountAt(1)
          .Routing(RoutingPolicy::kFirstOf)
          .Syntax("numkeys:i key... (where=MIN|MAX) [COUNT count:i]")
          .Docs("sorted-set", "7.0.0", "O(K+M*log(N)) with K keys, N members and M of them returned",
                "Removes members of the first sorted set that has any"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
