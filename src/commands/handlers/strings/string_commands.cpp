// https://redis.io/commands/?group=string: commands that read a value or change a part of it.

#include <cmath>
#include <string>

#include "commands/handlers/handler_support.h"
#include "commands/handlers/strings/string_support.h"
#include "commands/table/command_families.h"

namespace orrery::commands {
namespace {

using types::KeyType;
using types::Lifetime;
using types::StringKey;

bool ReplyIfUsual(CommandContext& context, const StringKey& key) {
  const std::optional<std::string_view> value = key.Peek();
  if (!value) return false;
  context.CountLookup(true);
  context.reply.BulkString(*value);
  return true;
}

void Get(CommandContext& context) {
  const StringKey key = KeyAt(context, 1);
  if (!ReplyIfUsual(context, key) && TypeFits(context, key, KeyType::kString)) ReplyValue(context, key);
}

void GetDel(CommandContext& context) {
  StringKey key = KeyAt(context, 1);
  if (!TypeFits(context, key, KeyType::kString)) return;
  ReplyValue(context, key);
  if (key.exists()) DeleteKey(&key);
}

struct GetExOptions {
  bool persist = false;
  std::optional<ExpiryOption> expiry;
};

bool ParseGetExOptions(CommandContext& context, GetExOptions* options) {
  for (size_t i = 2; i < context.argc(); ++i) {
    if (Is(context.arg(i), "persist") && !options->expiry) {
      options->persist = true;
    } else if (options->persist || !TakeExpiryOption(context, &i, &options->expiry)) {
      return false;
    }
  }
  return true;
}

void GetEx(CommandContext& context) {
  GetExOptions options;
  if (!ParseGetExOptions(context, &options)) return context.reply.Error(kSyntaxError);
  StringKey key = KeyAt(context, 1);
  if (!TypeFits(context, key, KeyType::kString)) return;
  if (!key.exists()) return context.reply.Null();
  std::optional<uint64_t> expiry_ms;
  if (options.expiry) {
    expiry_ms = ExpiryArg(context, *options.expiry, "getex");
    if (!expiry_ms) return;
  }
  ReplyValue(context, key);
  if (expiry_ms) ExpireKey(context, &key, static_cast<int64_t>(*expiry_ms));
  if (options.persist) PersistKey(&key);
}

void Append(CommandContext& context) {
  StringKey key = KeyAt(context, 1);
  if (!TypeFits(context, key, KeyType::kString)) return;
  const std::string_view tail = context.arg(2);
  const size_t size = key.Length();
  if (size + tail.size() > kValueBytesMax) return context.reply.Error(kTooLong);
  if (!tail.empty() || !key.exists()) key.Write({size, tail});
  context.Notify(KeyEventClass::kString, "append", context.arg(1));
  context.reply.Integer(static_cast<int64_t>(size + tail.size()));
}

void StrLen(CommandContext& context) {
  const StringKey key = KeyAt(context, 1);
  if (!TypeFits(context, key, KeyType::kString)) return;
  context.reply.Integer(static_cast<int64_t>(key.Length()));
}

void GetRange(CommandContext& context) {
  const auto first = IntegerArg(context, 2);
  if (!first) return;
  const auto last = IntegerArg(context, 3);
  if (!last) return;
  const StringKey key = KeyAt(context, 1);
  if (!TypeFits(context, key, KeyType::kString)) return;
  const auto size = static_cast<int64_t>(key.Length());
  if (*first < 0 && *last < 0 && *first > *last) return context.reply.BulkString("");
  const int64_t begin = std::max<int64_t>(*first < 0 ? size + *first : *first, 0);
  const int64_t end = std::min(std::max<int64_t>(*last < 0 ? size + *last : *last, 0), size - 1);
  if (begin > end || size == 0) return context.reply.BulkString("");
  const auto length = static_cast<uint64_t>(end - begin + 1);
  context.reply.BulkString(
      length, [&](std::string* out) { key.AppendTo(static_cast<uint64_t>(begin), length, out); });
}

void SetRange(CommandContext& context) {
  const auto offset = IntegerArg(context, 2);
  if (!offset) return;
  if (*offset < 0) return context.reply.Error("ERR offset is out of range");
  StringKey key = KeyAt(context, 1);
  if (!TypeFits(context, key, KeyType::kString)) return;
  const std::string_view patch = context.arg(3);
  if (patch.empty()) return context.reply.Integer(static_cast<int64_t>(key.Length()));
  if (static_cast<uint64_t>(*offset) + patch.size() > kValueBytesMax) return context.reply.Error(kTooLong);
  key.Write({static_cast<uint64_t>(*offset), patch});
  context.Notify(KeyEventClass::kString, "setrange", context.arg(1));
  context.reply.Integer(static_cast<int64_t>(key.Length()));
}

void IncrementBy(CommandContext& context, int64_t delta) {
  StringKey key = KeyAt(context, 1);
  if (!TypeFits(context, key, KeyType::kString)) return;
  const std::optional<int64_t> value = key.AsInteger();
  if (!value) return context.reply.Error(kNotInteger);
  int64_t sum = 0;
  if (__builtin_add_overflow(*value, delta, &sum)) return context.reply.Error(kOverflow);
  key.Increment(delta);
  context.Notify(KeyEventClass::kString, "incrby", context.arg(1));
  context.reply.Integer(sum);
}
void Incr(CommandContext& context) {
  IncrementBy(context, 1);
}
void Decr(CommandContext& context) {
  IncrementBy(context, -1);
}
void IncrBy(CommandContext& context) {
  if (const auto delta = IntegerArg(context, 2)) IncrementBy(context, *delta);
}
void DecrBy(CommandContext& context) {
  const auto delta = IntegerArg(context, 2);
  if (!delta) return;
  if (*delta == INT64_MIN) return context.reply.Error("ERR decrement would overflow");
  IncrementBy(context, -*delta);
}

void IncrByFloat(CommandContext& context) {
  StringKey key = KeyAt(context, 1);
  if (!TypeFits(context, key, KeyType::kString)) return;
  const auto value =
      key.exists() ? ParseLongDouble(key.Read(0, kParsedBytesMax)) : std::optional<long double>(0);
  const auto delta = ParseLongDouble(context.arg(2));
  if (!value || !delta) return context.reply.Error(kNotFloat);
  const long double sum = *value + *delta;
  if (std::isnan(sum) || std::isinf(sum)) {
    return context.reply.Error(kNotFinite);
  }
  const std::string text = LongDoubleToText(sum);
  key.Set(text, Lifetime::Keep());
  context.Notify(KeyEventClass::kString, "incrbyfloat", context.arg(1));
  context.reply.BulkString(text);
}

// The length of the values from this argument on.
size_t LengthOfValues(CommandContext& context, size_t first) {
  size_t bytes = 0;
  for (size_t i = first; i < context.argc(); ++i) {
    ForgetEarlierKeys(context, i);
    if (const StringKey key = KeyAt(context, i); key.type() == KeyType::kString) bytes += key.Length();
  }
  return bytes;
}

void MGet(CommandContext& context) {
  bool is_measured = false;
  context.reply.Array(context.argc() - 1);
  for (size_t i = 1; i < context.argc(); ++i) {
    ForgetEarlierKeys(context, i);
    StringKey key = KeyAt(context, i);
    if (ReplyIfUsual(context, key)) continue;
    // A reply that will be too large is refused before any large value is copied.
    if (key.type() == KeyType::kString && key.is_chunked() && !std::exchange(is_measured, true)) {
      const size_t framing_bytes = (context.argc() - i) * resp::ReplyWriter::kFramingBytesMax;
      if (!context.reply.MakeRoomFor(LengthOfValues(context, i), framing_bytes)) return;
      key = KeyAt(context, i);  // its row may be forgotten
    }
    Finds(context, key) ? ReplyValue(context, key) : context.reply.Null();
  }
}

}  // namespace

std::span<const CommandSpec> StringCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("append", 3, kWrite | kDenyOom | kFast, Append)
          .Keys(kFirstKey, "RW insert")
          .Syntax("key value")
          .Docs("string", "2.0.0", "O(N) with N bytes added", "Adds to the end of a value"),
      Command("decr", 2, kWrite | kDenyOom | kFast, Decr)
          .Keys(kFirstKey, "RW access update")
          .Syntax("key")
          .Docs("string", "1.0.0", "O(1)", "Decrements a value"),
      Command("decrby", 3, kWrite | kDenyOom | kFast, DecrBy)
          .Keys(kFirstKey, "RW access update")
          .Syntax("key decrement:i")
          .Docs("string", "1.0.0", "O(1)", "Subtracts an integer from a value"),
      Command("get", 2, kReadonly | kFast, Get)
          .Keys(kFirstKey, "RO access")
          .Syntax("key")
          .Docs("string", "1.0.0", "O(1)", "The value of a key"),
      Command("getdel", 2, kWrite | kFast, GetDel)
          .Keys(kFirstKey, "RW access delete")
          .CountsLookups()
          .Syntax("key")
          .Docs("string", "6.2.0", "O(1)", "Returns a value and deletes its key"),
      Command("getex", -2, kWrite | kFast, GetEx)
          .Keys(kFirstKey, "RW access update")
          .CountsLookups()
          .Syntax("key [expiration=EX seconds:i|PX milliseconds:i|EXAT unix-time-seconds:u|PXAT "
                  "unix-time-milliseconds:u|PERSIST]")
          .Docs("string", "6.2.0", "O(1)", "Returns a value and changes its expiry"),
      Command("getrange", 4, kReadonly, GetRange)
          .Keys(kFirstKey, "RO access")
          .Syntax("key start:i end:i")
          .Docs("string", "2.4.0", "O(N) with N bytes returned", "A part of a value"),
      Command("incr", 2, kWrite | kDenyOom | kFast, Incr)
          .Keys(kFirstKey, "RW access update")
          .Syntax("key")
          .Docs("string", "1.0.0", "O(1)", "Increments a value"),
      Command("incrby", 3, kWrite | kDenyOom | kFast, IncrBy)
          .Keys(kFirstKey, "RW access update")
          .Syntax("key increment:i")
          .Docs("string", "1.0.0", "O(1)", "Adds an integer to a value"),
      Command("incrbyfloat", 3, kWrite | kDenyOom | kFast, IncrByFloat)
          .Keys(kFirstKey, "RW access update")
          .Syntax("key increment:d")
          .Docs("string", "2.6.0", "O(1)", "Adds a floating-point number"),
      Command("mget", -2, kReadonly | kFast, MGet)
          .Keys(kAllKeys, "RO access")
          .Routing(RoutingPolicy::kEach)
          .Syntax("key...")
          .Tips("request_policy:multi_shard")
          .Docs("string", "1.0.0", "O(N) with N keys", "The values of several keys"),
      Command("setrange", 4, kWrite | kDenyOom, SetRange)
          .Keys(kFirstKey, "RW update")
          .Syntax("key offset:i value")
          .Docs("string", "2.2.0", "O(N) with N bytes written", "Overwrites a part of a value"),
      Command("strlen", 2, kReadonly | kFast, StrLen)
          .Keys(kFirstKey, "RO")
          .Syntax("key")
          .Docs("string", "2.2.0", "O(1)", "The length of a value"),
      Command("substr", 4, kReadonly, GetRange)
          .Keys(kFirstKey, "RO access")
          .Syntax("key start:i end:i")
          .Deprecated("2.0.0", "`GETRANGE`")
          .Docs("string", "1.0.0", "O(N) with N bytes returned",
                "A part of a value; the older name of GETRANGE"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
