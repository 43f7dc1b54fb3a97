// https://redis.io/commands/?group=hash

#include <cmath>
#include <string>
#include <vector>

#include "commands/handlers/collection_support.h"
#include "commands/handlers/hashes/hash_support.h"
#include "commands/handlers/row_order.h"
#include "commands/table/command_families.h"
#include "commands/table/later_options.h"
#include "orrery/types/element.h"
#include "orrery/types/hash_type.h"

namespace orrery::commands {
namespace {

using types::HashKey;

// ---- writing ----

// Returns the number of new fields, or nullopt after replying with an error.
std::optional<int64_t> SetFields(CommandContext& context, std::string_view name) {
  if (context.argc() % 2 == 1) {
    context.reply.Error(WrongArityText(name));
    return std::nullopt;
  }
  HashKey key = HashAt(context);
  if (!IsHash(context, key)) return std::nullopt;
  int64_t created = 0;
  const auto set = [&](size_t i) { created += key.Set(context.arg(i), context.arg(i + 1)) ? 1 : 0; };
  VisitFieldsToSet(context, key, 2, context.argc(), set);
  context.Notify(KeyEventClass::kHash, "hset", context.arg(1));
  return created;
}
void HSet(CommandContext& context) {
  if (const auto created = SetFields(context, "hset")) context.reply.Integer(*created);
}
void HMSet(CommandContext& context) {
  if (SetFields(context, "hmset")) context.reply.Ok();
}

void HSetNx(CommandContext& context) {
  HashKey key = HashAt(context);
  if (!IsHash(context, key)) return;
  const bool absent = !key.Contains(context.arg(2));
  if (absent) {
    key.Set(context.arg(2), context.arg(3));
    context.Notify(KeyEventClass::kHash, "hset", context.arg(1));
  }
  context.reply.Integer(absent ? 1 : 0);
}

void HDel(CommandContext& context) {
  HashKey key = HashAt(context);
  if (!IsHash(context, key)) return;
  int64_t removed = 0;
  VisitElementArgs(context, [&](std::string_view field) { removed += key.Erase(field) ? 1 : 0; });
  if (removed > 0) NotifyRemoval(context, key, KeyEventClass::kHash, "hdel");
  context.reply.Integer(removed);
}

void HIncrBy(CommandContext& context) {
  const auto delta = IntegerArg(context, 3);
  if (!delta) return;
  HashKey key = HashAt(context);
  if (!IsHash(context, key)) return;
  int64_t value = 0, sum = 0;
  if (!key.GetInteger(context.arg(2), &value)) return context.reply.Error("ERR hash value is not an integer");
  if (__builtin_add_overflow(value, *delta, &sum)) return context.reply.Error(kOverflow);
  key.Increment(context.arg(2), *delta);
  context.Notify(KeyEventClass::kHash, "hincrby", context.arg(1));
  context.reply.Integer(sum);
}

void HIncrByFloat(CommandContext& context) {
  const auto delta = ParseLongDouble(context.arg(3));
  if (!delta) return context.reply.Error(kNotFloat);
  if (std::isnan(*delta) || std::isinf(*delta)) return context.reply.Error("ERR value is NaN or Infinity");
  HashKey key = HashAt(context);
  if (!IsHash(context, key)) return;
  const auto shown = key.Get(context.arg(2));
  const auto value = shown ? ParseLongDouble(*shown) : std::optional<long double>(0);
  if (!value) return context.reply.Error("ERR hash value is not a float");
  const long double sum = *value + *delta;
  if (std::isnan(sum) || std::isinf(sum)) {
    return context.reply.Error(kNotFinite);
  }
  const std::string text = LongDoubleToText(sum);
  key.SetKeepingDeadline(context.arg(2), text);
  context.Notify(KeyEventClass::kHash, "hincrbyfloat", context.arg(1));
  context.reply.BulkString(text);
}

// ---- reading ----

void HGet(CommandContext& context) {
  const HashKey key = HashAt(context);
  if (IsHash(context, key)) ReplyField(context, key, context.arg(2));
}

void HMGet(CommandContext& context) {
  const HashKey key = HashAt(context);
  if (!IsHash(context, key)) return;
  context.reply.Array(context.argc() - 2);
  for (size_t i = 2; i < context.argc(); ++i) ReplyField(context, key, context.arg(i));
}

void HGetAll(CommandContext& context) {
  const HashKey key = HashAt(context);
  if (!IsHash(context, key)) return;
  context.reply.Map(key.Count());
  key.VisitFields([&](const types::Field& field) {
    context.reply.BulkString(field.name);
    context.reply.BulkString(field.value);
  });
}

void HKeys(CommandContext& context) {
  const HashKey key = HashAt(context);
  if (!IsHash(context, key)) return;
  context.reply.Array(key.Count());
  key.VisitNames([&](const types::Field& field) { context.reply.BulkString(field.name); });
}

void HVals(CommandContext& context) {
  const HashKey key = HashAt(context);
  if (!IsHash(context, key)) return;
  context.reply.Array(key.Count());
  key.VisitFields([&](const types::Field& field) { context.reply.BulkString(field.value); });
}

void HExists(CommandContext& context) {
  const HashKey key = HashAt(context);
  if (IsHash(context, key)) context.reply.Integer(key.Contains(context.arg(2)) ? 1 : 0);
}

void HLen(CommandContext& context) {
  const HashKey key = HashAt(context);
  if (IsHash(context, key)) context.reply.Integer(static_cast<int64_t>(key.Count()));
}

void HStrLen(CommandContext& context) {
  const HashKey key = HashAt(context);
  if (!IsHash(context, key)) return;
  const auto value = key.Get(context.arg(2));
  context.reply.Integer(value ? static_cast<int64_t>(value->size()) : 0);
}

// HRANDFIELD key [count [WITHVALUES]]
void HRandField(CommandContext& context) {
  if (context.argc() == 2) {
    const HashKey key = HashAt(context);
    if (!IsHash(context, key)) return;
    const std::vector<std::string> one = SampleOf(context, key, 1);
    return one.empty() ? context.reply.Null() : context.reply.BulkString(one[0]);
  }
  const bool with_values = context.argc() > 3;
  const auto count = SampleCountArg(context, 2, false);
  if (!count) return;
  if (context.argc() > 4 || (with_values && !Is(context.arg(3), "withvalues"))) {
    return context.reply.Error(kSyntaxError);
  }
  if (!SampleCountArg(context, 2, with_values)) return;
  const HashKey key = HashAt(context);
  if (!IsHash(context, key)) return;
  const auto value_bytes = [&](std::string_view field) {
    return with_values ? key.Get(field).value_or("").size() : 0;
  };
  const auto chosen = SampleToReply(context, key, *count, value_bytes);
  if (!chosen) return;
  const std::vector<std::string>& fields = *chosen;
  const bool pairs = with_values && context.reply.resp3();
  context.reply.Array(with_values && !pairs ? 2 * fields.size() : fields.size());
  for (const std::string& field : fields) {
    if (pairs) context.reply.Array(2);
    context.reply.BulkString(field);
    if (with_values) ReplyField(context, key, field);
    context.transaction.MayTakeBreak();
  }
}

void HScan(CommandContext& context) {
  ReplyScan(context, HashAt(context));
}

}  // namespace

std::span<const CommandSpec> HashCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("hdel", -3, kWrite | kFast, HDel)
          .Keys(kFirstKey, "RW delete")
          .ElementsFrom(2)
          .Syntax("key field...")
          .Docs("hash", "2.0.0", "O(N) with N fields given", "Removes fields"),
      Command("hexists", 3, kReadonly | kFast, HExists)
          .Keys(kFirstKey, "RO")
          .ElementsFrom(2)
          .Syntax("key field")
          .Docs("hash", "2.0.0", "O(1)", "Whether a field exists"),
      Command("hget", 3, kReadonly | kFast, HGet)
          .Keys(kFirstKey, "RO access")
          .ElementsFrom(2)
          .Syntax("key field")
          .Docs("hash", "2.0.0", "O(1)", "The value of a field"),
      Command("hgetall", 2, kReadonly, HGetAll)
          .Keys(kFirstKey, "RO access")
          .ReadsAllElements()
          .Syntax("key")
          .Tips(kUnordered)
          .Docs("hash", "2.0.0", "O(N) with N fields", "All fields and their values"),
      Command("hincrby", 4, kWrite | kDenyOom | kFast, HIncrBy)
          .Keys(kFirstKey, "RW access update")
          .ElementsFrom(2, 2)
          .Syntax("key field increment:i")
          .Docs("hash", "2.0.0", "O(1)", "Adds an integer to a field"),
      Command("hincrbyfloat", 4, kWrite | kDenyOom | kFast, HIncrByFloat)
          .Keys(kFirstKey, "RW access update")
          .ElementsFrom(2, 2)
          .Syntax("key field increment:d")
          .Docs("hash", "2.6.0", "O(1)", "Adds a floating-point number to a field"),
      Command("hkeys", 2, kReadonly, HKeys)
          .Keys(kFirstKey, "RO access")
          .ReadsAllElements()
          .Syntax("key")
          .Tips(kUnordered)
          .Docs("hash", "2.0.0", "O(N) with N fields", "All fields"),
      Command("hlen", 2, kReadonly | kFast, HLen)
          .Keys(kFirstKey, "RO")
          .Syntax("key")
          .Docs("hash", "2.0.0", "O(1)", "How many fields there are"),
      Command("hmget", -3, kReadonly | kFast, HMGet)
          .Keys(kFirstKey, "RO access")
          .ElementsFrom(2)
          .Syntax("key field...")
          .Docs("hash", "2.0.0", "O(N) with N fields given", "The values of fields"),
      Command("hmset", -4, kWrite | kDenyOom | kFast, HMSet)
          .Keys(kFirstKey, "RW update")
          .ElementsFrom(2, 2)
          .Syntax("key (field_value=field value)...")
          .Deprecated("4.0.0", "`HSET` with multiple field-value pairs")
          .Docs("hash", "2.0.0", "O(N) with N fields given", "Sets fields"),
      Command("hrandfield", -2, kReadonly, HRandField)
          .Keys(kFirstKey, "RO access")
          .Syntax("key [options=count:i [WITHVALUES]]")
          .Tips(kNondeterministic)
          .Docs("hash", "6.2.0", "O(N) with N fields returned", "Fields chosen at random"),
      Command("hscan", -3, kReadonly, HScan)
          .Keys(kFirstKey, "RO access")
          .LevelFrom(LevelOfHScanCall)
          .Syntax("key cursor:i [MATCH pattern:p] [COUNT count:i] [NOVALUES]")
          .Tips(kNondeterministic)
          .Docs("hash", "2.8.0", "O(1) for a call, O(N) for all N fields",
                "Some of the fields, and the next cursor"),
      Command("hset", -4, kWrite | kDenyOom | kFast, HSet)
          .Keys(kFirstKey, "RW update")
          .ElementsFrom(2, 2)
          .Syntax("key (field_value=field value)...")
          .Docs("hash", "2.0.0", "O(N) with N fields given", "Sets fields"),
      Command("hsetnx", 4, kWrite | kDenyOom | kFast, HSetNx)
          .Keys(kFirstKey, "RW insert")
          .ElementsFrom(2, 2)
          .Syntax("key field value")
          .Docs("hash", "2.0.0", "O(1)", "Sets a field if it is absent"),
      Command("hstrlen", 3, kReadonly | kFast, HStrLen)
          .Keys(kFirstKey, "RO")
          .ElementsFrom(2)
          .Syntax("key field")
          .Docs("hash", "3.2.0", "O(1)", "The length of a field's value"),
      Command("hvals", 2, kReadonly, HVals)
          .Keys(kFirstKey, "RO access")
          .ReadsAllElements()
          .Syntax("key")
          .Tips(kUnordered)
          .Docs("hash", "2.0.0", "O(N) with N fields", "All values"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
