// https://redis.io/commands/?group=set

#include <functional>
#include <string>
#include <vector>

#include "commands/handlers/collection_support.h"
#include "commands/handlers/handler_support.h"
#include "commands/handlers/row_order.h"
#include "commands/table/command_families.h"
#include "orrery/types/set_type.h"

namespace orrery::commands {
namespace {

using types::KeyType;
using types::SetKey;

SetKey SetAt(CommandContext& context, size_t arg) {
  return SetKey(&context.transaction, context.db(), context.arg(arg));
}

bool IsSet(CommandContext& context, const types::KeyView& key) {
  return TypeFits(context, key, KeyType::kSet);
}

// ---- writing ----

void SAdd(CommandContext& context) {
  SetKey key = SetAt(context, 1);
  if (!IsSet(context, key)) return;
  int64_t added = 0;
  VisitElementArgs(context, [&](std::string_view member) { added += key.Insert(member) ? 1 : 0; });
  if (added > 0) context.Notify(KeyEventClass::kSet, "sadd", context.arg(1));
  context.reply.Integer(added);
}

void SRem(CommandContext& context) {
  SetKey key = SetAt(context, 1);
  if (!IsSet(context, key)) return;
  int64_t removed = 0;
  VisitElementArgs(context, [&](std::string_view member) { removed += key.Erase(member) ? 1 : 0; });
  if (removed > 0) NotifyRemoval(context, key, KeyEventClass::kSet, "srem");
  context.reply.Integer(removed);
}

// SPOP key [count]
void SPop(CommandContext& context) {
  if (context.argc() > 3) return context.reply.Error(kSyntaxError);
  const bool one = context.argc() == 2;
  int64_t count = 1;
  if (!one) {
    const auto number = ParseInteger(context.arg(2));
    if (!number || *number < 0) return context.reply.Error(kNotPositive);
    count = *number;
  }
  SetKey key = SetAt(context, 1);
  if (!IsSet(context, key)) return;
  const std::vector<std::string> popped = SampleOf(context, key, count);
  if (popped.size() == key.Count()) {
    key.Remove();
  } else {
    VisitInRowOrder(context.transaction, popped, std::identity(),
                    [&](const auto& member) { key.Erase(member); });
  }
  if (!popped.empty()) NotifyRemoval(context, key, KeyEventClass::kSet, "spop");
  if (one && popped.empty()) return context.reply.Null();
  if (!one) context.reply.Set(popped.size());
  ReplyEach(context, popped);
}

// SMOVE source destination member. If the source is in another slot, the entry node attaches its rows and
// removes the member from it afterwards (GatherOperation).
void SMove(CommandContext& context) {
  const std::string_view member = context.arg(3);
  SetKey source = SetAt(context, 1);
  if (!source.exists()) return context.reply.Integer(0);
  SetKey destination = SetAt(context, 2);
  if (!IsSet(context, source) || !IsSet(context, destination)) return;
  const bool there = source.Contains(member);
  if (there && context.arg(1) != context.arg(2)) {
    if (SlotOf(context.arg(1)) == context.request.slot) {
      source.Erase(member);
      NotifyRemoval(context, source, KeyEventClass::kSet, "srem");
    }
    if (destination.Insert(member)) destination.Notify(KeyEventClass::kSet, "sadd");
  }
  context.reply.Integer(there ? 1 : 0);
}

// ---- reading ----

void SCard(CommandContext& context) {
  const SetKey key = SetAt(context, 1);
  if (IsSet(context, key)) context.reply.Integer(static_cast<int64_t>(key.Count()));
}

void SIsMember(CommandContext& context) {
  const SetKey key = SetAt(context, 1);
  if (IsSet(context, key)) context.reply.Integer(key.Contains(context.arg(2)) ? 1 : 0);
}

void SMIsMember(CommandContext& context) {
  const SetKey key = SetAt(context, 1);
  if (!IsSet(context, key)) return;
  context.reply.Array(context.argc() - 2);
  for (size_t i = 2; i < context.argc(); ++i) context.reply.Integer(key.Contains(context.arg(i)) ? 1 : 0);
}

void SMembers(CommandContext& context) {
  const SetKey key = SetAt(context, 1);
  if (!IsSet(context, key)) return;
  context.reply.Set(key.Count());
  key.VisitMembers([&](std::string_view member) { context.reply.BulkString(member); });
}

// SRANDMEMBER key [count]
void SRandMember(CommandContext& context) {
  if (context.argc() > 3) return context.reply.Error(kSyntaxError);
  const bool one = context.argc() == 2;
  const auto count = one ? std::optional<int64_t>(1) : SampleCountArg(context, 2, false);
  if (!count) return;
  const SetKey key = SetAt(context, 1);
  if (!IsSet(context, key)) return;
  const auto chosen = SampleToReply(context, key, *count);
  if (!chosen) return;
  const std::vector<std::string>& members = *chosen;
  if (one && members.empty()) return context.reply.Null();
  if (!one) context.reply.Array(members.size());
  ReplyEach(context, members);
}

void SScan(CommandContext& context) {
  ReplyScan(context, SetAt(context, 1));
}

}  // namespace

std::span<const CommandSpec> SetCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("sadd", -3, kWrite | kDenyOom | kFast, SAdd)
          .Keys(kFirstKey, "RW insert")
          .ElementsFrom(2)
          .Syntax("key member...")
          .Docs("set", "1.0.0", "O(N) with N members given", "Adds members"),
      Command("scard", 2, kReadonly | kFast, SCard)
          .Keys(kFirstKey, "RO")
          .Syntax("key")
          .Docs("set", "1.0.0", "O(1)", "How many members there are"),
      Command("sismember", 3, kReadonly | kFast, SIsMember)
          .Keys(kFirstKey, "RO")
          .ElementsFrom(2)
          .Syntax("key member")
          .Docs("set", "1.0.0", "O(1)", "Whether a member exists"),
      Command("smembers", 2, kReadonly, SMembers)
          .Keys(kFirstKey, "RO access")
          .ReadsAllElements()
          .Syntax("key")
          .Tips(kUnordered)
          .Docs("set", "1.0.0", "O(N) with N members", "All members"),
      Command("smismember", -3, kReadonly | kFast, SMIsMember)
          .Keys(kFirstKey, "RO access")
          .ElementsFrom(2)
          .Syntax("key member...")
          .Docs("set", "6.2.0", "O(N) with N members given", "Which of these members exist"),
      Command("smove", 4, kWrite | kFast, SMove)
          .Keys(kTwoKeys, "RW access delete/RW insert")
          .Routing(RoutingPolicy::kGather)
          .Moves(MoveKind::kSetMember)
          .Syntax("source:k destination:k1 member")
          .Docs("set", "1.0.0", "O(1) within a slot, else O(N) with N members of the source",
                "Moves a member to another set"),
      Command("spop", -2, kWrite | kFast, SPop)
          .Keys(kFirstKey, "RW access delete")
          .MayTakeLongWith(3)
          .Syntax("key [count:i]")
          .Tips(kNondeterministic)
          .Docs("set", "1.0.0", "O(N) with N members returned", "Removes members chosen at random"),
      Command("srandmember", -2, kReadonly, SRandMember)
          .Keys(kFirstKey, "RO access")
          .Syntax("key [count:i]")
          .Tips(kNondeterministic)
          .Docs("set", "1.0.0", "O(N) with N members returned", "Members chosen at random"),
      Command("srem", -3, kWrite | kFast, SRem)
          .Keys(kFirstKey, "RW delete")
          .ElementsFrom(2)
          .Syntax("key member...")
          .Docs("set", "1.0.0", "O(N) with N members given", "Removes members"),
      Command("sscan", -3, kReadonly, SScan)
          .Keys(kFirstKey, "RO access")
          .Syntax("key cursor:i [MATCH pattern:p] [COUNT count:i]")
          .Tips(kNondeterministic)
          .Docs("set", "2.8.0", "O(1) for a call, O(N) for all N members",
                "Some of the members, and the next cursor"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
