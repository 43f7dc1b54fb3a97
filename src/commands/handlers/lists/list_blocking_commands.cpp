// Blocking list commands (https://redis.io/commands/blpop/). These handlers only pop what is available. The
// entry node tries each slot and does the waiting (BlockingOperation).

#include <string>
#include <string_view>

#include "commands/handlers/blocking_timeout.h"
#include "commands/handlers/lists/list_support.h"
#include "commands/table/command_families.h"

namespace orrery::commands {
namespace {

using types::ListKey;
using End = ListKey::End;

// BLPOP key [key...] timeout
template <End kEnd>
void BPop(CommandContext& context) {
  const size_t end_key = context.argc() - 1;
  if (!IsTimeout(context, end_key)) return;
  for (size_t i = 1; i < end_key; ++i) {
    ListKey key = ListAt(context, i);
    if (!IsList(context, key)) return;
    if (key.empty() || !context.request.MayTake(context.arg(i), key.Count())) continue;
    const std::vector<std::string> popped = PopElements(context, &key, kEnd, 1);
    if (popped.empty()) break;  // the list is damaged
    context.reply.Array(2);
    context.reply.BulkString(context.arg(i));
    return context.reply.BulkString(popped.front());
  }
  context.reply.NullArray();
}

// BLMPOP timeout numkeys key [key...] LEFT|RIGHT [COUNT count]
void BLMPop(CommandContext& context) {
  MultiPop pop;
  if (ParseMultiPop(context, 2, &pop) && IsTimeout(context, 1)) PopFirst(context, pop);
}

// Moves nothing if the source is reserved for another client, but still reports a wrong type.
void MoveInTurn(CommandContext& context, End from, End to) {
  const ListKey source = ListAt(context, 1);
  if (context.request.MayTake(context.arg(1), source.Count())) return MoveElement(context, from, to);
  if (IsList(context, source)) context.reply.Null();
}

// BLMOVE source destination LEFT|RIGHT LEFT|RIGHT timeout
void BLMove(CommandContext& context) {
  End from, to;
  if (!ListEndArg(context, 3, &from) || !ListEndArg(context, 4, &to) || !IsTimeout(context, 5)) return;
  MoveInTurn(context, from, to);
}

// BRPOPLPUSH source destination timeout
void BRPopLPush(CommandContext& context) {
  if (IsTimeout(context, 3)) MoveInTurn(context, End::kTail, End::kHead);
}

constexpr std::string_view kBlockingPopCost = "O(K+log(L)) with K keys and L elements in the list";
constexpr std::string_view kBlockingMoveCost = "O(log(L)) with L elements in the lists";

}  // namespace

std::span<const CommandSpec> ListBlockingCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("blmove", 6, kDenyOom | kWrite | kBlocking, BLMove)
          .Keys(kTwoKeys, "RW access delete/RW insert")
          .WaitsFor("list")
          .Moves(MoveKind::kListEnd)
          .Syntax("source:k destination:k1 (wherefrom=LEFT|RIGHT) (whereto=LEFT|RIGHT) timeout:d")
          .Docs("list", "6.2.0", kBlockingMoveCost,
                "Moves an element from one end of a list to an end of another, or waits for one"),
      Command("blmpop", -5, kWrite | kBlocking, BLMPop)
          .Keys(kCountedKeysOnly, "RW access delete")
          .KeyCountAt(2)
          .WaitsFor("list")
          .TimeoutAt(1)
          .Syntax("timeout:d numkeys:i key... (where=LEFT|RIGHT) [COUNT count:i]")
          .Docs("list", "7.0.0", "O(K+N*log(L)) with K keys, N elements returned and L in the list",
                "Removes elements of the first list that has any, or waits for some"),
      Command("blpop", -3, kWrite | kBlocking, BPop<End::kHead>)
          .Keys({1, -2, 1}, "RW access delete")
          .WaitsFor("list")
          .Syntax("key... timeout:d")
          .Docs("list", "2.0.0", kBlockingPopCost,
                "Removes the first element of the first list that has any, or waits for one"),
      Command("brpop", -3, kWrite | kBlocking, BPop<End::kTail>)
          .Keys({1, -2, 1}, "RW access delete")
          .WaitsFor("list")
          .Syntax("key... timeout:d")
          .Docs("list", "2.0.0", kBlockingPopCost,
                "Removes the last element of the first list that has any, or waits for one"),
      Command("brpoplpush", 4, kDenyOom | kWrite | kBlocking, BRPopLPush)
          .Keys(kTwoKeys, "RW access delete/RW insert")
          .WaitsFor("list")
          .Moves(MoveKind::kListTail)
          .Syntax("source:k destination:k1 timeout:d")
          .Deprecated("6.2.0", "`BLMOVE` with the `RIGHT` and `LEFT` arguments")
          .Docs("list", "2.2.0", kBlockingMoveCost,
                "Moves the last element of a list to the head of another, or waits for one"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
