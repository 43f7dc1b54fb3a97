// https://redis.io/commands/?group=string, without LCS, which has a file of its own.

#include <cmath>
#include <string>

#include "commands/handlers/handler_support.h"
#include "commands/handlers/row_order.h"
#include "commands/table/command_families.h"

namespace orrery::commands {
namespace {

using types::KeyType;
using types::Lifetime;
using types::StringKey;

void ReplyValue(CommandContext& context, const StringKey& key) {
  if (key.type() != KeyType::kString) return context.reply.Null();
  std::string scratch;
  context.reply.BulkString(key.Show(&scratch));
}

void SetValue(StringKey* key, std::string_view value, const Lifetime& lifetime) {
  key->Set(value, lifetime);
  key->Notify(KeyEventClass::kString, "set");
  if (lifetime.kind == Lifetime::Kind::kUntil) key->Notify(KeyEventClass::kGeneric, "expire");
}

void Get(CommandContext& context) {
  const StringKey key = KeyAt(context, 1);
  if (TypeFits(context, key, KeyType::kString)) ReplyValue(context, key);
}

void GetDel(CommandContext& context) {
  StringKey key = KeyAt(context, 1);
  if (!TypeFits(context, key, KeyType::kString)) return;
  ReplyValue(context, key);
  if (key.exists()) DeleteKey(&key);
}

// Consumes the expiry option at *arg, and advances *arg to its value. Returns false on a syntax error.
bool TakeExpiryOption(CommandContext& context, size_t* arg, std::optional<ExpiryOption>* expiry) {
  auto option = ExpiryOptionOf(context.arg(*arg));
  if (!option || *arg + 1 >= context.argc() || !option->IsSameAs(expiry->value_or(*option))) return false;
  option->number_arg = ++*arg;
  *expiry = option;
  return true;
}

struct SetOptions {
  bool nx = false, xx = false, get = false, keep = false;
  std::optional<ExpiryOption> expiry;
};

// Returns false on a syntax error.
bool ParseSetOptions(CommandContext& context, SetOptions* options) {
  for (size_t i = 3; i < context.argc(); ++i) {
    const std::string_view option = context.arg(i);
    if (Is(option, "nx") && !options->xx) {
      options->nx = true;
    } else if (Is(option, "xx") && !options->nx) {
      options->xx = true;
    } else if (Is(option, "get")) {
      options->get = true;
    } else if (Is(option, "keepttl") && !options->expiry) {
      options->keep = true;
    } else if (options->keep || !TakeExpiryOption(context, &i, &options->expiry)) {
      return false;
    }
  }
  return true;
}

void Set(CommandContext& context) {
  SetOptions options;
  if (!ParseSetOptions(context, &options)) return context.reply.Error(kSyntaxError);
  Lifetime lifetime = options.keep ? Lifetime::Keep() : Lifetime::Forever();
  if (options.expiry) {
    const auto expiry_ms = ExpiryArg(context, *options.expiry, "set");
    if (!expiry_ms) return;
    lifetime = Lifetime::Until(*expiry_ms);
  }
  StringKey key = KeyAt(context, 1);
  if (options.get && !TypeFits(context, key, KeyType::kString)) return;
  if (options.get) ReplyValue(context, key);
  const bool allowed = !(options.nx && key.exists()) && !(options.xx && !key.exists());
  if (allowed) SetValue(&key, context.arg(2), lifetime);
  if (options.get) return;
  allowed ? context.reply.Ok() : context.reply.Null();
}

void SetNx(CommandContext& context) {
  StringKey key = KeyAt(context, 1);
  const bool absent = !key.exists();
  if (absent) SetValue(&key, context.arg(2), Lifetime::Forever());
  context.reply.Integer(absent ? 1 : 0);
}

void SetWithExpiry(CommandContext& context, TimeUnit unit, std::string_view name) {
  const auto expiry_ms = ExpiryArg(context, {unit, TimeBase::kRelative, 2}, name);
  if (!expiry_ms) return;
  StringKey key = KeyAt(context, 1);
  SetValue(&key, context.arg(3), Lifetime::Until(*expiry_ms));
  context.reply.Ok();
}
void SetEx(CommandContext& context) {
  SetWithExpiry(context, TimeUnit::kSeconds, "setex");
}
void PSetEx(CommandContext& context) {
  SetWithExpiry(context, TimeUnit::kMilliseconds, "psetex");
}

void GetSet(CommandContext& context) {
  StringKey key = KeyAt(context, 1);
  if (!TypeFits(context, key, KeyType::kString)) return;
  ReplyValue(context, key);
  SetValue(&key, context.arg(2), Lifetime::Forever());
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
  const bool exists = key.exists();
  std::string value = exists ? key.Value() : std::string();
  if (value.size() + tail.size() > kValueBytesMax) return context.reply.Error(kTooLong);
  value.append(tail);
  if (!tail.empty() || !exists) key.Set(value, Lifetime::Keep());
  context.Notify(KeyEventClass::kString, "append", context.arg(1));
  context.reply.Integer(static_cast<int64_t>(value.size()));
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
  if (!key.exists()) return context.reply.BulkString("");
  std::string scratch;
  const std::string_view value = key.Show(&scratch);
  const auto size = static_cast<int64_t>(value.size());
  if (*first < 0 && *last < 0 && *first > *last) return context.reply.BulkString("");
  const int64_t begin = std::max<int64_t>(*first < 0 ? size + *first : *first, 0);
  const int64_t end = std::min(std::max<int64_t>(*last < 0 ? size + *last : *last, 0), size - 1);
  if (begin > end || size == 0) return context.reply.BulkString("");
  context.reply.BulkString(value.substr(static_cast<size_t>(begin), static_cast<size_t>(end - begin + 1)));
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
  std::string value = key.exists() ? key.Value() : std::string();
  const auto begin = static_cast<size_t>(*offset);
  if (value.size() < begin + patch.size()) value.resize(begin + patch.size());
  value.replace(begin, patch.size(), patch);
  key.Set(value, Lifetime::Keep());
  context.Notify(KeyEventClass::kString, "setrange", context.arg(1));
  context.reply.Integer(static_cast<int64_t>(value.size()));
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
  const auto value = key.exists() ? ParseLongDouble(key.Value()) : std::optional<long double>(0);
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

void MGet(CommandContext& context) {
  context.reply.Array(context.argc() - 1);
  for (size_t i = 1; i < context.argc(); ++i) {
    const StringKey key = KeyAt(context, i);
    Finds(context, key) ? ReplyValue(context, key) : context.reply.Null();
  }
}

bool HasCompletePairs(CommandContext& context, std::string_view name) {
  if (context.argc() % 2 == 1) return true;
  context.reply.Error(WrongArityText(name));
  return false;
}

void SetPairs(CommandContext& context) {
  VisitKeyArgs(context, 2, [&](size_t i) {
    StringKey key = KeyAt(context, i);
    SetValue(&key, context.arg(i + 1), Lifetime::Forever());
  });
}

void MSet(CommandContext& context) {
  if (!HasCompletePairs(context, "mset")) return;
  SetPairs(context);
  context.reply.Ok();
}

void MSetNx(CommandContext& context) {
  if (!HasCompletePairs(context, "msetnx")) return;
  for (size_t i = 1; i < context.argc(); i += 2) {
    if (KeyAt(context, i).exists()) return context.reply.Integer(0);
  }
  SetPairs(context);
  context.reply.Integer(1);
}

// SET reads if its options make it depend on what the key holds.
replication::Traits TraitsOfSet(const replication::Traits& traits, const replication::Arguments& args) {
  for (size_t i = 3; i < args.size(); ++i) {
    if (Is(args[i], "nx") || Is(args[i], "xx") || Is(args[i], "get") || Is(args[i], "keepttl")) {
      return {.reads = true, .writes = true};
    }
  }
  return traits;
}

std::string_view KeyFlagsOfSet(Args args) {
  for (size_t i = 3; i < args.size(); ++i) {
    if (Is(args[i], "get")) return "RW access update";
  }
  return "OW update";
}

}  // namespace

std::span<const CommandSpec> StringCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("append", 3, kWrite | kDenyOom | kFast, Append)
          .Keys(kFirstKey, "RW insert")
          .Syntax("key value")
          .Docs("string", "2.0.0", "O(N) with N bytes of the value", "Adds to the end of a value"),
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
      Command("getset", 3, kWrite | kDenyOom | kFast, GetSet)
          .Keys(kFirstKey, "RW access update")
          .CountsLookups()
          .Syntax("key value")
          .Deprecated("6.2.0", "`SET` with the `!GET` argument")
          .Docs("string", "1.0.0", "O(1)", "Sets a value and returns the old one"),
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
      Command("mset", -3, kWrite | kDenyOom, MSet)
          .Keys({1, -1, 2}, "OW update")
          .Routing(RoutingPolicy::kAllOk)
          .Blind()
          .Syntax("(key_value=key value)...")
          .Tips("request_policy:multi_shard response_policy:all_succeeded")
          .Docs("string", "1.0.1", "O(N) with N keys", "Sets several keys"),
      Command("msetnx", -3, kWrite | kDenyOom, MSetNx)
          .Keys({1, -1, 2}, "OW insert")
          .Routing(RoutingPolicy::kIfNoneExists)
          .Syntax("(key_value=key value)...")
          .Tips("request_policy:multi_shard response_policy:agg_min")
          .Docs("string", "1.0.1", "O(N) with N keys", "Sets several keys if none of them exists"),
      Command("psetex", 4, kWrite | kDenyOom, PSetEx)
          .Keys(kFirstKey, "OW update")
          .Blind()
          .Syntax("key milliseconds:i value")
          .Docs("string", "2.6.0", "O(1)", "Sets a value and its time to live in milliseconds"),
      Command("set", -3, kWrite | kDenyOom, Set)
          .Keys(kFirstKey, "RW access update variable_flags")
          .Blind()
          .CountsLookups()
          .TraitsFrom(TraitsOfSet)
          .KeyFlagsFrom(KeyFlagsOfSet)
          .Syntax("key value [condition=NX|XX] [GET] [expiration=EX seconds:i|PX milliseconds:i|EXAT "
                  "unix-time-seconds:u|PXAT unix-time-milliseconds:u|KEEPTTL]")
          .Docs("string", "1.0.0", "O(1)", "Sets a value"),
      Command("setex", 4, kWrite | kDenyOom, SetEx)
          .Keys(kFirstKey, "OW update")
          .Blind()
          .Syntax("key seconds:i value")
          .Docs("string", "2.0.0", "O(1)", "Sets a value and its time to live in seconds"),
      Command("setnx", 3, kWrite | kDenyOom | kFast, SetNx)
          .Keys(kFirstKey, "OW insert")
          .Syntax("key value")
          .Docs("string", "1.0.0", "O(1)", "Sets a value if there is none"),
      Command("setrange", 4, kWrite | kDenyOom, SetRange)
          .Keys(kFirstKey, "RW update")
          .Syntax("key offset:i value")
          .Docs("string", "2.2.0", "O(N) with N bytes of the value", "Overwrites a part of a value"),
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
