// https://redis.io/commands/?group=list: pushes, pops and moves.

#include <string>
#include <string_view>
#include <vector>

#include "commands/handlers/lists/list_support.h"
#include "commands/table/command_families.h"

namespace orrery::commands {
namespace {

using types::ListKey;
using End = ListKey::End;

enum class Absent : bool { kIsMade, kStaysAbsent };

// LPUSH key element [element...]
template <End kEnd, Absent kAbsent>
void Push(CommandContext& context) {
  ListKey key = ListAt(context, 1);
  if (!IsList(context, key)) return;
  if (kAbsent == Absent::kStaysAbsent && key.empty()) return context.reply.Integer(0);
  ArgViews values;
  values.reserve(context.argc() - 2);
  for (size_t i = 2; i < context.argc(); ++i, context.transaction.MayTakeBreak())
    values.push_back(context.arg(i));
  PushElements(&key, kEnd, values);
  context.reply.Integer(static_cast<int64_t>(key.Count()));
}

void PopCount(CommandContext& context, End end) {
  const auto count = ParseInteger(context.arg(2));
  if (!count || *count < 0) return context.reply.Error(kNotPositive);
  ListKey key = ListAt(context, 1);
  if (!IsList(context, key)) return;
  if (key.empty()) return context.reply.NullArray();
  const auto popped = PopElements(context, &key, end, static_cast<uint64_t>(*count));
  context.reply.Array(popped.size());
  ReplyEach(context, popped);
}

// LPOP key [count]
template <End kEnd>
void Pop(CommandContext& context) {
  if (context.argc() > 3) return context.reply.Error(WrongArityText(kEnd == End::kHead ? "lpop" : "rpop"));
  if (context.argc() == 3) return PopCount(context, kEnd);
  ListKey key = ListAt(context, 1);
  if (!IsList(context, key)) return;
  const auto popped = PopElements(context, &key, kEnd, 1);
  popped.empty() ? context.reply.Null() : context.reply.BulkString(popped.front());
}

void LLen(CommandContext& context) {
  const ListKey key = ListAt(context, 1);
  if (IsList(context, key)) context.reply.Integer(static_cast<int64_t>(key.Count()));
}

// LMOVE source destination LEFT|RIGHT LEFT|RIGHT
void LMove(CommandContext& context) {
  End from, to;
  if (ListEndArg(context, 3, &from) && ListEndArg(context, 4, &to)) MoveElement(context, from, to);
}
void RPopLPush(CommandContext& context) {
  MoveElement(context, End::kTail, End::kHead);
}

// LMPOP numkeys key [key...] LEFT|RIGHT [COUNT count]
void LMPop(CommandContext& context) {
  MultiPop pop;
  if (ParseMultiPop(context, 1, &pop)) PopFirst(context, pop);
}

constexpr std::string_view kPushed = "O(N*log(L)) with N elements given and L in the list";
constexpr std::string_view kPopped = "O(N*log(L)) with N elements returned and L in the list";
constexpr std::string_view kMoved = "O(log(L)) with L elements in the lists";

}  // namespace

std::span<const CommandSpec> ListCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("llen", 2, kReadonly | kFast, LLen)
          .Keys(kFirstKey, "RO")
          .Syntax("key")
          .Docs("list", "1.0.0", "O(1)", "How many elements there are"),
      Command("lmove", 5, kWrite | kDenyOom, LMove)
          .Keys(kTwoKeys, "RW access delete/RW insert")
          .Routing(RoutingPolicy::kGather)
          .Moves(MoveKind::kListEnd)
          .Syntax("source:k destination:k1 (wherefrom=LEFT|RIGHT) (whereto=LEFT|RIGHT)")
          .Docs("list", "6.2.0", kMoved, "Moves an element from one end of a list to an end of another"),
      Command("lmpop", -4, kWrite, LMPop)
          .Keys(kCountedKeysOnly, "RW access delete")
          .KeyCountAt(1)
          .Routing(RoutingPolicy::kFirstOf)
          .Syntax("numkeys:i key... (where=LEFT|RIGHT) [COUNT count:i]")
          .Docs("list", "7.0.0", "O(K+N*log(L)) with K keys, N elements returned and L in the list",
                "Removes elements of the first list that has any"),
      Command("lpop", -2, kWrite | kFast, Pop<End::kHead>)
          .Keys(kFirstKey, "RW access delete")
          .MayTakeLongWith(3)
          .Syntax("key [count:i]")
          .Docs("list", "1.0.0", kPopped, "Removes the first elements"),
      Command("lpush", -3, kWrite | kDenyOom | kFast, Push<End::kHead, Absent::kIsMade>)
          .Keys(kFirstKey, "RW insert")
          .Syntax("key element...")
          .Docs("list", "1.0.0", kPushed, "Prepends elements"),
      Command("lpushx", -3, kWrite | kDenyOom | kFast, Push<End::kHead, Absent::kStaysAbsent>)
          .Keys(kFirstKey, "RW insert")
          .Syntax("key element...")
          .Docs("list", "2.2.0", kPushed, "Prepends elements if the list exists"),
      Command("rpop", -2, kWrite | kFast, Pop<End::kTail>)
          .Keys(kFirstKey, "RW access delete")
          .MayTakeLongWith(3)
          .Syntax("key [count:i]")
          .Docs("list", "1.0.0", kPopped, "Removes the last elements"),
      Command("rpoplpush", 3, kWrite | kDenyOom, RPopLPush)
          .Keys(kTwoKeys, "RW access delete/RW insert")
          .Routing(RoutingPolicy::kGather)
          .Moves(MoveKind::kListTail)
          .Syntax("source:k destination:k1")
          .Deprecated("6.2.0", "`LMOVE` with the `RIGHT` and `LEFT` arguments")
          .Docs("list", "1.2.0", kMoved, "Moves the last element of a list to the head of another"),
      Command("rpush", -3, kWrite | kDenyOom | kFast, Push<End::kTail, Absent::kIsMade>)
          .Keys(kFirstKey, "RW insert")
          .Syntax("key element...")
          .Docs("list", "1.0.0", kPushed, "Appends elements"),
      Command("rpushx", -3, kWrite | kDenyOom | kFast, Push<End::kTail, Absent::kStaysAbsent>)
          .Keys(kFirstKey, "RW insert")
          .Syntax("key element...")
          .Docs("list", "2.2.0", kPushed, "Appends elements if the list exists"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
