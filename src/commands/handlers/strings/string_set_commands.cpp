// SET (https://redis.io/commands/set/) and the other commands that replace a whole string.

#include "commands/handlers/strings/string_set_commands.h"

#include "commands/handlers/row_order.h"
#include "commands/handlers/strings/string_support.h"
#include "commands/table/command_families.h"
#include "commands/table/later_options.h"
#include "orrery/resp/numbers.h"

namespace orrery::commands {
namespace {

using types::KeyType;
using types::Lifetime;
using types::StringKey;

void SetValue(StringKey* key, std::string_view value, const Lifetime& lifetime) {
  key->Set(value, lifetime);
  key->Notify(KeyEventClass::kString, "set");
  if (lifetime.kind == Lifetime::Kind::kUntil) key->Notify(KeyEventClass::kGeneric, "expire");
}

struct SetOptions {
  bool nx = false, xx = false, get = false, keep = false;
  std::optional<ExpiryOption> expiry;
  std::optional<ValueCondition> condition;
  std::string_view operand;  ///< of the condition

  bool AllowsKey(const StringKey& key) const { return !(nx && key.exists()) && !(xx && !key.exists()); }
};

// Returns false on a syntax error.
bool ParseSetOptions(CommandContext& context, size_t from, SetOptions* options) {
  for (size_t i = from; i < context.argc(); ++i) {
    const std::string_view option = context.arg(i);
    if (Is(option, "nx") && !options->xx) {
      options->nx = true;
    } else if (Is(option, "xx") && !options->nx) {
      options->xx = true;
    } else if (Is(option, "get")) {
      options->get = true;
    } else if (Is(option, "keepttl") && !options->expiry) {
      options->keep = true;
    } else if (const auto condition = ValueCondition::Parse(option)) {
      const bool conflicts =
          options->nx || options->xx || options->condition.value_or(*condition) != *condition;
      if (conflicts || i + 1 == context.argc()) return false;
      options->condition = condition;
      options->operand = context.arg(++i);
    } else if (options->keep || !TakeExpiryOption(context, &i, &options->expiry)) {
      return false;
    }
  }
  return true;
}

// Returns nullopt after replying with an error.
std::optional<Lifetime> LifetimeOf(CommandContext& context, const SetOptions& options,
                                   std::string_view name) {
  if (!options.expiry) return options.keep ? Lifetime::Keep() : Lifetime::Forever();
  const auto expiry_ms = ExpiryArg(context, *options.expiry, name);
  return expiry_ms ? std::optional(Lifetime::Until(*expiry_ms)) : std::nullopt;
}

void Set(CommandContext& context) {
  SetOptions options;
  if (!ParseSetOptions(context, 3, &options)) return context.reply.Error(kSyntaxError);
  const auto lifetime = LifetimeOf(context, options, "set");
  if (!lifetime) return;
  StringKey key = KeyAt(context, 1);
  if (!options.get) context.lookups = nullptr;
  if ((options.get || options.condition) && !TypeFits(context, key, KeyType::kString)) return;
  std::optional<bool> allowed = options.AllowsKey(key);
  if (*allowed && options.condition) allowed = options.condition->IsMet(context, key, options.operand);
  if (!allowed.has_value()) return;
  if (options.get) ReplyValue(context, key);
  if (*allowed) SetValue(&key, context.arg(2), *lifetime);
  if (options.get) return;
  *allowed ? context.reply.Ok() : context.reply.Null();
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

bool HasCompletePairs(CommandContext& context, std::string_view name) {
  if (context.argc() % 2 == 1) return true;
  context.reply.Error(WrongArityText(name));
  return false;
}

void SetPairs(CommandContext& context) {
  VisitKeyArgs(context, 1, context.argc(), 2, [&](size_t i) {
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

struct MSetExCall {
  size_t pairs_end = 0;
  Lifetime lifetime;
};

// Writes the reply of MSETEX. Returns nullopt if nothing is to be set.
std::optional<MSetExCall> DecideMSetEx(CommandContext& context) {
  const auto keys = ParseInteger(context.arg(1));
  if (!keys || *keys < 1 || *keys > INT32_MAX)
    return context.reply.Error("ERR invalid numkeys value"), std::nullopt;
  const size_t end = 2 + 2 * static_cast<size_t>(*keys);
  if (end > context.argc()) return context.reply.Error("ERR wrong number of key-value pairs"), std::nullopt;
  SetOptions options;
  if (!ParseSetOptions(context, end, &options) || options.get || options.condition)
    return context.reply.Error(kSyntaxError), std::nullopt;
  const auto lifetime = LifetimeOf(context, options, "msetex");
  if (!lifetime) return std::nullopt;
  for (size_t i = 2; i < end; i += 2) {
    if (!options.AllowsKey(KeyAt(context, i))) return context.reply.Integer(0), std::nullopt;
  }
  context.reply.Integer(1);
  return MSetExCall{end, *lifetime};
}

void MSetEx(CommandContext& context) {
  const auto call = DecideMSetEx(context);
  if (!call) return;
  VisitKeyArgs(context, 2, call->pairs_end, 2, [&](size_t i) {
    StringKey key = KeyAt(context, i);
    key.Set(context.arg(i + 1), call->lifetime);
    // Redis reports these two in the opposite order of SET.
    if (call->lifetime.kind == Lifetime::Kind::kUntil) key.Notify(KeyEventClass::kGeneric, "expire");
    key.Notify(KeyEventClass::kString, "set");
  });
}

// SET reads if its options make it depend on what the key holds.
replication::Traits TraitsOfSet(const replication::Traits& traits, const replication::Arguments& args) {
  for (size_t i = 3; i < args.size(); ++i) {
    if (Is(args[i], "nx") || Is(args[i], "xx") || Is(args[i], "get") || Is(args[i], "keepttl") ||
        ValueCondition::Parse(args[i])) {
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

// Positive, and far from overflowing a deadline.
bool IsUsualTtl(std::string_view text) {
  const int64_t ttl = resp::ParseInteger(text).value_or(0);
  return ttl > 0 && ttl <= UINT32_MAX;
}

bool IsPlainSet(Args args) {
  if (args.size() != 5) return args.size() == 3;
  return (Is(args[3], "ex") || Is(args[3], "px")) && IsUsualTtl(args[4]);
}

bool IsPlainSetEx(Args args) {
  return IsUsualTtl(args[2]);
}

}  // namespace

void MaySetAll(CommandContext& context) {
  DecideMSetEx(context);
}

std::span<const CommandSpec> StringSetCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("getset", 3, kWrite | kDenyOom | kFast, GetSet)
          .Keys(kFirstKey, "RW access update")
          .CountsLookups()
          .Syntax("key value")
          .Deprecated("6.2.0", "`SET` with the `!GET` argument")
          .Docs("string", "1.0.0", "O(1)", "Sets a value and returns the old one"),
      Command("mset", -3, kWrite | kDenyOom, MSet)
          .Keys({1, -1, 2}, "OW update")
          .Routing(RoutingPolicy::kAllOk)
          .Blind()
          .Syntax("(key_value=key value)...")
          .Tips("request_policy:multi_shard response_policy:all_succeeded")
          .Docs("string", "1.0.1", "O(N) with N keys", "Sets several keys"),
      Command("msetex", -4, kWrite | kDenyOom, MSetEx)
          .Keys(kCountedKeysOnly, "OW update")
          .KeyCountAt(1, 2)
          .Routing(RoutingPolicy::kAllOrNone)
          .Tips("request_policy:multi_shard response_policy:all_succeeded")
          .LevelFrom(LevelOfMSetExCall)
          .Syntax("numkeys:i (data=key value)... [condition=NX|XX] [expiration=EX seconds:i|PX "
                  "milliseconds:i|EXAT unix-time-seconds:u|PXAT unix-time-milliseconds:u|KEEPTTL]")
          .Docs("string", "8.4.0", "O(N) with N keys", "Sets several keys and their expiry"),
      Command("msetnx", -3, kWrite | kDenyOom, MSetNx)
          .Keys({1, -1, 2}, "OW insert")
          .Routing(RoutingPolicy::kAllOrNone)
          .Syntax("(key_value=key value)...")
          .Docs("string", "1.0.1", "O(N) with N keys", "Sets several keys if none of them exists"),
      Command("psetex", 4, kWrite | kDenyOom, PSetEx)
          .Keys(kFirstKey, "OW update")
          .Blind()
          .RepliesOkIf(IsPlainSetEx)
          .Syntax("key milliseconds:i value")
          .Docs("string", "2.6.0", "O(1)", "Sets a value and its time to live in milliseconds"),
      Command("set", -3, kWrite | kDenyOom, Set)
          .Keys(kFirstKey, "RW access update variable_flags")
          .Blind()
          .CountsLookups()
          .TraitsFrom(TraitsOfSet)
          .KeyFlagsFrom(KeyFlagsOfSet)
          .LevelFrom(LevelOfSetCall)
          .RepliesOkIf(IsPlainSet)
          .Syntax("key value [condition=NX|XX|IFEQ ifeq-value|IFNE ifne-value|IFDEQ ifdeq-digest|IFDNE "
                  "ifdne-digest] [GET] [expiration=EX seconds:i|PX milliseconds:i|EXAT "
                  "unix-time-seconds:u|PXAT unix-time-milliseconds:u|KEEPTTL]")
          .Docs("string", "1.0.0", "O(1)", "Sets a value"),
      Command("setex", 4, kWrite | kDenyOom, SetEx)
          .Keys(kFirstKey, "OW update")
          .Blind()
          .RepliesOkIf(IsPlainSetEx)
          .Syntax("key seconds:i value")
          .Docs("string", "2.0.0", "O(1)", "Sets a value and its time to live in seconds"),
      Command("setnx", 3, kWrite | kDenyOom | kFast, SetNx)
          .Keys(kFirstKey, "OW insert")
          .Syntax("key value")
          .Docs("string", "1.0.0", "O(1)", "Sets a value if there is none"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
