// Compare and delete: DELEX and DIGEST of Redis, and DELIFEQ of Valkey.

#include "commands/handlers/strings/string_support.h"
#include "commands/table/command_families.h"

namespace orrery::commands {
namespace {

using types::KeyType;
using types::StringKey;

void DeleteIf(CommandContext& context, StringKey* key, const ValueCondition& condition,
              std::string_view operand) {
  const std::optional<bool> met = condition.IsMet(context, *key, operand);
  if (met.has_value()) context.reply.Integer(*met && DeleteKey(key) ? 1 : 0);
}

void DelEx(CommandContext& context) {
  StringKey key = KeyAt(context, 1);
  if (context.argc() == 2) return context.reply.Integer(DeleteKey(&key) ? 1 : 0);
  if (context.argc() != 4) return context.reply.Error(WrongArityText("delex"));
  if (!Finds(context, key)) return context.reply.Integer(0);
  if (key.type() != KeyType::kString)
    return context.reply.Error("ERR Key should be of string type if conditions are specified");
  const auto condition = ValueCondition::Parse(context.arg(2));
  if (!condition) return context.reply.Error("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
  DeleteIf(context, &key, *condition, context.arg(3));
}

void DelIfEq(CommandContext& context) {
  StringKey key = KeyAt(context, 1);
  if (TypeFits(context, key, KeyType::kString))
    DeleteIf(context, &key, {.wants_equal = true}, context.arg(2));
}

void DigestString(CommandContext& context) {
  const StringKey key = KeyAt(context, 1);
  if (!TypeFits(context, key, KeyType::kString)) return;
  key.exists() ? context.reply.BulkString(ValueDigest(context, key)) : context.reply.Null();
}

std::string_view KeyFlagsOfDelEx(Args args) {
  return args.size() > 2 ? "RW delete" : "RM delete";
}

}  // namespace

std::span<const CommandSpec> StringCompareCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("delex", -2, kWrite | kFast, DelEx)
          .Keys(kFirstKey, "RW delete variable_flags")
          .KeyFlagsFrom(KeyFlagsOfDelEx)
          .CountsLookups()
          .Syntax("key [condition=IFEQ ifeq-value|IFNE ifne-value|IFDEQ ifdeq-digest|IFDNE ifdne-digest]")
          .Docs("string", "8.4.0", "O(N) with N bytes of the value",
                "Removes a key if its value meets a condition"),
      Command("delifeq", 3, kWrite | kFast, DelIfEq)
          .Keys(kFirstKey, "RM delete")
          .Syntax("key value")
          .Docs("string", "9.0.0", "O(N) with N bytes of the value", "Removes a key if it has this value"),
      Command("digest", 2, kReadonly | kFast, DigestString)
          .Keys(kFirstKey, "RO access")
          .Syntax("key")
          .Docs("string", "8.4.0", "O(N) with N bytes of the value",
                "A hash of a value, for IFDEQ and IFDNE"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
