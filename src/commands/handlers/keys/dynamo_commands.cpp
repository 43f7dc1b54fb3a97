// DGET, DPUT, DDEL, DCOMPARE: Dynamo's get and put (section 4.1 of the paper) for ordinary keys. See
// docs/use/conflicts.md.

#include <string>

#include "commands/handlers/handler_support.h"
#include "commands/table/command_families.h"
#include "orrery/types/causal_context.h"

namespace orrery::commands {
namespace {

using causality::Causality;
using types::CausalContext;
using types::StringKey;

// Only validates R, W and TIMEOUT, which the entry node has already applied. `quorum` is "r" or "w".
bool QuorumOptionsAreValid(CommandContext& context, size_t first, std::string_view quorum,
                           std::optional<uint64_t>* expiry_ms) {
  for (size_t i = first; i < context.argc(); i += 2) {
    const std::string_view option = context.arg(i);
    if (i + 1 >= context.argc()) return context.reply.Error(kSyntaxError), false;
    auto expiry = ExpiryOptionOf(option);
    if (Is(option, quorum)) {
      const auto number = ParseInteger(context.arg(i + 1));
      if (!number || *number < 1) return context.reply.Error("ERR invalid quorum"), false;
    } else if (Is(option, "timeout")) {
      const auto number = ParseInteger(context.arg(i + 1));
      if (!number || *number < 1)
        return context.reply.Error("ERR timeout is not an integer or out of range"), false;
    } else if (expiry_ms != nullptr && expiry && expiry->base == TimeBase::kRelative && !*expiry_ms) {
      expiry->number_arg = i + 1;
      *expiry_ms = ExpiryArg(context, *expiry, "dput");
      if (!*expiry_ms) return false;
    } else {
      return context.reply.Error(kSyntaxError), false;
    }
  }
  return true;
}

std::optional<CausalContext> ContextArg(CommandContext& context) {
  auto seen = types::ParseContext(context.arg(1), context.arg(2));
  if (!seen) context.reply.Error("ERR invalid context");
  return seen;
}

void DGet(CommandContext& context) {
  if (!QuorumOptionsAreValid(context, 2, "r", nullptr)) return;
  const StringKey key = KeyAt(context, 1);
  if (!TypeFits(context, key, types::KeyType::kString)) return;
  context.reply.Array(2);
  context.reply.BulkString(types::FormatContext(context.arg(1), key.Context()));
  const std::vector<std::string> values = key.Siblings();
  context.reply.Array(values.size());
  ReplyEach(context, values);
}

void DPut(CommandContext& context) {
  std::optional<uint64_t> expiry_ms;
  if (!QuorumOptionsAreValid(context, 4, "w", &expiry_ms)) return;
  const auto seen = ContextArg(context);
  if (!seen) return;
  StringKey key = KeyAt(context, 1);
  if (!TypeFits(context, key, types::KeyType::kString)) return;
  const CausalContext written = key.Put(context.arg(3), *seen, expiry_ms);
  context.Notify(KeyEventClass::kString, "set", context.arg(1));
  if (expiry_ms) context.Notify(KeyEventClass::kGeneric, "expire", context.arg(1));
  context.reply.BulkString(types::FormatContext(context.arg(1), written));
}

void DDel(CommandContext& context) {
  if (!QuorumOptionsAreValid(context, 3, "w", nullptr)) return;
  const auto seen = ContextArg(context);
  if (!seen) return;
  StringKey key = KeyAt(context, 1);
  if (!TypeFits(context, key, types::KeyType::kString)) return;
  if (key.RemoveCovered(*seen) == 0) return context.reply.Integer(0);
  // A remaining sibling becomes the value.
  key.exists() ? key.Notify(KeyEventClass::kString, "set") : key.Notify(KeyEventClass::kGeneric, "del");
  context.reply.Integer(1);
}

void DCompare(CommandContext& context) {
  const auto a = types::ParseContextShape(context.arg(1));
  const auto b = types::ParseContextShape(context.arg(2));
  if (!a || !b) return context.reply.Error("ERR invalid context");
  switch (types::Compare(*a, *b)) {
    case Causality::kEqual:
      return context.reply.BulkString("equal");
    case Causality::kBefore:
      return context.reply.BulkString("before");
    case Causality::kAfter:
      return context.reply.BulkString("after");
    case Causality::kConcurrent:
      return context.reply.BulkString("concurrent");
  }
}

}  // namespace

std::span<const CommandSpec> DynamoCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("dcompare", 3, kReadonly | kFast, DCompare)
          .Keys(kFirstKey, "RO access")
          .ReadsNothing()
          .Syntax("context1 context2")
          .Docs("dynamo", "7.0.0", "O(N) with N entries of the contexts",
                "How two contexts relate: equal, before, after, concurrent"),
      Command("ddel", -3, kWrite | kFast, DDel)
          .Keys(kFirstKey, "RW delete")
          .QuorumOptionsFrom(3)
          .Syntax("key context [W write-quorum:i] [TIMEOUT milliseconds:i]")
          .Categories("keyspace")
          .Docs("dynamo", "7.0.0", "O(N) with N siblings", "Removes the siblings that a context covers"),
      Command("dget", -2, kReadonly | kFast, DGet)
          .Keys(kFirstKey, "RO access")
          .QuorumOptionsFrom(2)
          .Syntax("key [R read-quorum:i] [TIMEOUT milliseconds:i]")
          .Categories("keyspace")
          .Docs("dynamo", "7.0.0", "O(N) with N siblings",
                "All siblings of a key, and the context that covers them"),
      // A repeated DPUT would become its own sibling.
      Command("dput", -4, kWrite | kDenyOom | kFast, DPut)
          .Keys(kFirstKey, "RW update")
          .Blind()
          .NotIdempotent()
          .QuorumOptionsFrom(4)
          .Syntax("key context value [W write-quorum:i] [TIMEOUT milliseconds:i] [expiration=EX seconds:i|PX "
                  "milliseconds:i]")
          .Categories("keyspace")
          .Docs("dynamo", "7.0.0", "O(N) with N siblings", "Replaces the siblings that a context covers"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
