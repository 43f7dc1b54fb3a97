// https://redis.io/commands/?group=generic: commands for keys of any type.

#include <algorithm>
#include <string>
#include <vector>

#include "commands/handlers/handler_support.h"
#include "commands/handlers/keys/eviction.h"
#include "commands/handlers/keys/object_encoding.h"
#include "commands/handlers/row_order.h"
#include "commands/table/command_families.h"
#include "commands/table/spec_builder.h"
#include "orrery/commands/databases.h"
#include "orrery/commands/key_usage.h"
#include "orrery/storage/row_key.h"
#include "orrery/types/stream_type.h"

namespace orrery::commands {
namespace {

using types::KeyType;
using types::KeyView;
using types::Lifetime;
using types::StringKey;

void Del(CommandContext& context) {
  int64_t removed = 0;
  VisitKeyArgs(context, 1, context.argc(), 1, [&](size_t i) {
    KeyView key = AnyKeyAt(context, i);
    removed += DeleteKey(&key) ? 1 : 0;
  });
  context.reply.Integer(removed);
}

void Exists(CommandContext& context) {
  int64_t found = 0;
  for (size_t i = 1; i < context.argc(); ++i) found += Finds(context, AnyKeyAt(context, i)) ? 1 : 0;
  context.reply.Integer(found);
}

// Counts as a use even after CLIENT NO-TOUCH.
void Touch(CommandContext& context) {
  Exists(context);
  if (context.usage == nullptr) return;
  for (size_t i = 1; i < context.argc(); ++i) NoteUse(context, context.arg(i), /*is_write=*/false);
}

void Type(CommandContext& context) {
  const KeyView key = AnyKeyAt(context, 1);
  context.reply.SimpleString(Finds(context, key) ? types::TypeName(key.type())
                                                 : types::TypeName(KeyType::kNone));
}

// ---- expiry ----

bool ParseExpireCondition(CommandContext& context, ExpireCondition* condition) {
  for (size_t i = 3; i < context.argc(); ++i) {
    const std::string_view option = context.arg(i);
    if (!condition->Take(option)) {
      // Redis prints it as a C string.
      context.reply.Error("ERR Unsupported option " + std::string(option.substr(0, option.find('\0'))));
      return false;
    }
  }
  if (condition->nx && (condition->xx || condition->gt || condition->lt)) {
    context.reply.Error("ERR NX and XX, GT or LT options at the same time are not compatible");
    return false;
  }
  if (condition->gt && condition->lt) {
    context.reply.Error("ERR GT and LT options at the same time are not compatible");
    return false;
  }
  return true;
}

void Expire(CommandContext& context, TimeUnit unit, TimeBase base, std::string_view name) {
  ExpireCondition condition;
  if (!ParseExpireCondition(context, &condition)) return;
  const auto number = IntegerArg(context, 2);
  if (!number) return;
  const auto unix_ms = ToUnixMs(*number, unit, base, context.transaction.wall_ms());
  if (!unix_ms) return ReplyInvalidExpiry(context, name);
  KeyView key = AnyKeyAt(context, 1);
  if (!key.exists() || !condition.Allows(key.deadline(), *unix_ms)) return context.reply.Integer(0);
  ExpireKey(context, &key, *unix_ms);
  context.reply.Integer(1);
}
void ExpireIn(CommandContext& context) {
  Expire(context, TimeUnit::kSeconds, TimeBase::kRelative, "expire");
}
void PExpireIn(CommandContext& context) {
  Expire(context, TimeUnit::kMilliseconds, TimeBase::kRelative, "pexpire");
}
void ExpireAt(CommandContext& context) {
  Expire(context, TimeUnit::kSeconds, TimeBase::kAbsolute, "expireat");
}
void PExpireAt(CommandContext& context) {
  Expire(context, TimeUnit::kMilliseconds, TimeBase::kAbsolute, "pexpireat");
}

void ReplyExpiry(CommandContext& context, TimeUnit unit, TimeBase base) {
  const KeyView key = AnyKeyAt(context, 1);
  if (!Finds(context, key)) return context.reply.Integer(-2);
  const auto deadline = key.deadline();
  if (!deadline) return context.reply.Integer(-1);
  const uint64_t ms = *deadline - (base == TimeBase::kRelative ? context.transaction.now_ms() : 0);
  // To the nearest second.
  context.reply.Integer(static_cast<int64_t>(unit == TimeUnit::kSeconds ? (ms + 500) / 1000 : ms));
}
void Ttl(CommandContext& context) {
  ReplyExpiry(context, TimeUnit::kSeconds, TimeBase::kRelative);
}
void PTtl(CommandContext& context) {
  ReplyExpiry(context, TimeUnit::kMilliseconds, TimeBase::kRelative);
}
void ExpireTime(CommandContext& context) {
  ReplyExpiry(context, TimeUnit::kSeconds, TimeBase::kAbsolute);
}
void PExpireTime(CommandContext& context) {
  ReplyExpiry(context, TimeUnit::kMilliseconds, TimeBase::kAbsolute);
}

void Persist(CommandContext& context) {
  KeyView key = AnyKeyAt(context, 1);
  context.reply.Integer(PersistKey(&key) ? 1 : 0);
}

// ---- moving ----

// Replaces the value of `to` with the visible value of `from`. As in Redis, `to` always counts as a new key.
void CopyValue(const StringKey& from, StringKey* to) {
  const auto deadline = from.deadline();
  if (from.type() == KeyType::kString) {
    if (to->exists()) to->Notify(KeyEventClass::kNewKey, "new");
    return to->SetFrom(from, deadline ? Lifetime::Until(*deadline) : Lifetime::Forever());
  }
  to->Remove();
  if (from.type() != KeyType::kStream) return to->CopyElementsOf(from);
  // A stream's groups refer to the dots of its entries, so its rows cannot be copied as they are.
  types::StreamKey copy(*to);
  copy.Import(types::StreamKey(from).Export());
  if (deadline) copy.ExpireAt(*deadline);
}

// A source in another slot is attached to the request, read-only. The entry node removes it afterwards.
bool IsInThisSlot(CommandContext& context, size_t arg) {
  return SlotOf(context.arg(arg)) == context.request.slot;
}

void Move(CommandContext& context, bool only_if_absent) {
  StringKey from = KeyAt(context, 1);
  if (!from.exists()) return context.reply.Error(kNoSuchKey);
  const bool same = context.arg(1) == context.arg(2);
  StringKey to = KeyAt(context, 2);
  if (only_if_absent && (same || to.exists())) return context.reply.Integer(0);
  if (!same) {
    CopyValue(from, &to);
    if (IsInThisSlot(context, 1)) {
      from.Remove();
      from.Notify(KeyEventClass::kGeneric, "rename_from");
    }
    to.Notify(KeyEventClass::kGeneric, "rename_to");
  }
  only_if_absent ? context.reply.Integer(1) : context.reply.Ok();
}
void Rename(CommandContext& context) {
  Move(context, false);
}
void RenameNx(CommandContext& context) {
  Move(context, true);
}

bool DatabaseArg(CommandContext& context, size_t arg, uint8_t* db) {
  const Result<uint8_t> parsed = ParseDatabase(context.arg(arg), context.databases);
  if (!parsed.ok()) {
    context.reply.Error(parsed.status().message());
    return false;
  }
  *db = *parsed;
  return true;
}

void Copy(CommandContext& context) {
  uint8_t db = context.db();
  bool replace = false;
  for (size_t i = 3; i < context.argc(); ++i) {
    if (Is(context.arg(i), "replace")) {
      replace = true;
    } else if (Is(context.arg(i), "db") && i + 1 < context.argc()) {
      if (!DatabaseArg(context, ++i, &db)) return;
    } else {
      return context.reply.Error(kSyntaxError);
    }
  }
  const StringKey from = KeyAt(context, 1);
  if (db == context.db() && context.arg(1) == context.arg(2)) {
    return context.reply.Error(kSameObject);
  }
  StringKey to(&context.transaction, db, context.arg(2));
  if (!Finds(context, from) || (to.exists() && !replace)) return context.reply.Integer(0);
  CopyValue(from, &to);
  to.Notify(KeyEventClass::kGeneric, "copy_to");
  context.reply.Integer(1);
}

void MoveDatabase(CommandContext& context) {
  uint8_t db = 0;
  if (!DatabaseArg(context, 2, &db)) return;
  if (db == context.db()) return context.reply.Error(kSameObject);
  StringKey from = KeyAt(context, 1);
  StringKey to(&context.transaction, db, context.arg(1));
  if (!from.exists() || to.exists()) return context.reply.Integer(0);
  CopyValue(from, &to);
  from.Remove();
  from.Notify(KeyEventClass::kGeneric, "move_from");
  to.Notify(KeyEventClass::kGeneric, "move_to");
  context.reply.Integer(1);
}

// ---- introspection ----

// Like Finds, but OBJECT reports no "keymiss".
bool FindsObject(CommandContext& context, const KeyView& key) {
  context.CountLookup(key.exists());
  return key.exists();
}

// The entry node may have appended its encoding limits.
void ObjectEncoding(CommandContext& context) {
  const StringKey key = KeyAt(context, 2);
  if (!FindsObject(context, key)) return context.reply.Null();
  const auto args = ViewsOf(context.request.args);
  const auto limits = ParseEncodingLimits(Args(args).subspan(3));
  if (!limits) return context.reply.Error("ERR malformed limits");
  context.reply.BulkString(EncodingOf(context, key, context.arg(2), *limits));
}

void ObjectRefCount(CommandContext& context) {
  FindsObject(context, AnyKeyAt(context, 2)) ? context.reply.Integer(1) : context.reply.Null();
}

void ReplyNotTracked(CommandContext& context, std::string_view why) {
  context.reply.Error(
      "ERR An LFU maxmemory policy is " + std::string(why) +
      " not tracked. Please note that when switching between policies at runtime LRU and LFU data "
      "will take some time to adjust.");
}

void ObjectIdleTime(CommandContext& context) {
  const KeyView key = AnyKeyAt(context, 2);
  if (!FindsObject(context, key)) return context.reply.Null();
  if (context.usage == nullptr) return context.reply.Integer(0);
  if (context.usage->counts_frequency()) return ReplyNotTracked(context, "selected, idle time");
  const uint64_t now_ms = context.transaction.wall_ms();
  const uint64_t used_ms = context.usage->Of(key, context.request.slot, now_ms).ms;
  context.reply.Integer(static_cast<int64_t>((now_ms - std::min(now_ms, used_ms)) / 1000));
}

void ObjectFreq(CommandContext& context) {
  const KeyView key = AnyKeyAt(context, 2);
  if (!FindsObject(context, key)) return context.reply.Null();
  if (context.usage == nullptr || !context.usage->counts_frequency())
    return ReplyNotTracked(context, "not selected, access frequency");
  context.reply.Integer(
      context.usage->Of(key, context.request.slot, context.transaction.wall_ms()).frequency);
}

constexpr CommandSpec kObjectSubcommands[] = {
    Command("encoding", 3, kReadonly, ObjectEncoding)
        .Keys({2, 2, 1}, "RO")
        .LeavesKeysIdle()
        .TakesEncodingLimits()
        .Syntax("key")
        .Categories("keyspace")
        .Tips(kNondeterministic)
        .Docs("generic", "2.2.3", "O(1)", "How Redis would store the value"),
    Command("freq", 3, kReadonly, ObjectFreq)
        .Keys({2, 2, 1}, "RO")
        .LeavesKeysIdle()
        .Syntax("key")
        .Categories("keyspace")
        .Tips(kNondeterministic)
        .Docs("generic", "4.0.0", "O(1)", "How often a key is used"),
    Command::Help()
        .Categories("keyspace")
        .Docs("generic", "6.2.0", "O(1)", "Lists the subcommands of OBJECT"),
    Command("idletime", 3, kReadonly, ObjectIdleTime)
        .Keys({2, 2, 1}, "RO")
        .LeavesKeysIdle()
        .Syntax("key")
        .Categories("keyspace")
        .Tips(kNondeterministic)
        .Docs("generic", "2.2.3", "O(1)", "How long a key has been idle"),
    Command("refcount", 3, kReadonly, ObjectRefCount)
        .Keys({2, 2, 1}, "RO")
        .LeavesKeysIdle()
        .Syntax("key")
        .Categories("keyspace")
        .Tips(kNondeterministic)
        .Docs("generic", "2.2.3", "O(1)", "How many references a value has"),
};

}  // namespace

std::span<const CommandSpec> KeyCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("copy", -3, kWrite | kDenyOom, Copy)
          .Keys(kTwoKeys, "RO access/OW update")
          .Routing(RoutingPolicy::kGather)
          .CountsLookups()
          .RunsAtSecondKey()
          .NamesDatabase()
          .Syntax("source:k destination:k1 [DB destination-db:i] [REPLACE]")
          .Docs("generic", "6.2.0", "O(N) with N bytes of the value", "Copies a key"),
      Command("del", -2, kWrite, Del)
          .Keys(kAllKeys, "RM delete")
          .Routing(RoutingPolicy::kSum)
          .Syntax("key...")
          .Tips(kSumOverShards)
          .Docs("generic", "1.0.0", "O(N) with N keys", "Removes keys"),
      Command("exists", -2, kReadonly | kFast, Exists)
          .Keys(kAllKeys, "RO")
          .LeavesKeysIdle()
          .Routing(RoutingPolicy::kSum)
          .Syntax("key...")
          .Tips(kSumOverShards)
          .Docs("generic", "1.0.0", "O(N) with N keys", "How many of the keys exist"),
      Command("expire", -3, kWrite | kFast, ExpireIn)
          .Keys(kFirstKey, "RW update")
          .Syntax("key seconds:i [condition=NX|XX|GT|LT]")
          .Docs("generic", "1.0.0", "O(1)", "Sets a key's expiry, in seconds from now"),
      Command("expireat", -3, kWrite | kFast, ExpireAt)
          .Keys(kFirstKey, "RW update")
          .Syntax("key unix-time-seconds:u [condition=NX|XX|GT|LT]")
          .Docs("generic", "1.2.0", "O(1)", "Sets a key's expiry, as a Unix time in seconds"),
      Command("expiretime", 2, kReadonly | kFast, ExpireTime)
          .Keys(kFirstKey, "RO access")
          .LeavesKeysIdle()
          .Syntax("key")
          .Docs("generic", "7.0.0", "O(1)", "A key's expiry, as a Unix time in seconds"),
      Command("move", 3, kWrite | kFast, MoveDatabase)
          .Keys(kFirstKey, "RW access update")
          .MayTakeLongWith(3)
          .NamesDatabase()
          .Syntax("key db:i")
          .Docs("generic", "1.0.0", "O(1)", "Moves a key to another database"),
      Command("persist", 2, kWrite | kFast, Persist)
          .Keys(kFirstKey, "RW update")
          .Syntax("key")
          .Docs("generic", "2.2.0", "O(1)", "Removes a key's expiry"),
      Container("object", "generic", "2.2.3", "How a key is stored", kObjectSubcommands),
      Command("pexpire", -3, kWrite | kFast, PExpireIn)
          .Keys(kFirstKey, "RW update")
          .Syntax("key milliseconds:i [condition=NX|XX|GT|LT]")
          .Docs("generic", "2.6.0", "O(1)", "Sets a key's expiry, in milliseconds from now"),
      Command("pexpireat", -3, kWrite | kFast, PExpireAt)
          .Keys(kFirstKey, "RW update")
          .Syntax("key unix-time-milliseconds:u [condition=NX|XX|GT|LT]")
          .Docs("generic", "2.6.0", "O(1)", "Sets a key's expiry, as a Unix time in milliseconds"),
      Command("pexpiretime", 2, kReadonly | kFast, PExpireTime)
          .Keys(kFirstKey, "RO access")
          .LeavesKeysIdle()
          .Syntax("key")
          .Docs("generic", "7.0.0", "O(1)", "A key's expiry, as a Unix time in milliseconds"),
      Command("pttl", 2, kReadonly | kFast, PTtl)
          .Keys(kFirstKey, "RO access")
          .LeavesKeysIdle()
          .Syntax("key")
          .Tips(kNondeterministic)
          .Docs("generic", "2.6.0", "O(1)", "A key's remaining time to live, in milliseconds"),
      Command("rename", 3, kWrite, Rename)
          .Keys(kTwoKeys, "RW access delete/OW update")
          .Routing(RoutingPolicy::kGather)
          .Moves(MoveKind::kKey)
          .Syntax("key newkey:k1")
          .Docs("generic", "1.0.0", "O(N) with N bytes of the value", "Renames a key"),
      Command("renamenx", 3, kWrite | kFast, RenameNx)
          .Keys(kTwoKeys, "RW access delete/OW insert")
          .MayTakeLongWith(3)
          .Routing(RoutingPolicy::kGather)
          .Moves(MoveKind::kKey)
          .Syntax("key newkey:k1")
          .Docs("generic", "1.0.0", "O(N) with N bytes of the value",
                "Renames a key unless the new name exists"),
      Command("touch", -2, kReadonly | kFast, Touch)
          .Keys(kAllKeys, "RO")
          .LeavesKeysIdle()
          .Routing(RoutingPolicy::kSum)
          .Syntax("key...")
          .Tips(kSumOverShards)
          .Docs("generic", "3.2.1", "O(N) with N keys", "Marks keys as used, and counts those that exist"),
      Command("ttl", 2, kReadonly | kFast, Ttl)
          .Keys(kFirstKey, "RO access")
          .LeavesKeysIdle()
          .Syntax("key")
          .Tips(kNondeterministic)
          .Docs("generic", "1.0.0", "O(1)", "A key's remaining time to live, in seconds"),
      Command("type", 2, kReadonly | kFast, Type)
          .Keys(kFirstKey, "RO")
          .LeavesKeysIdle()
          .Syntax("key")
          .Docs("generic", "1.0.0", "O(1)", "What kind of value a key holds"),
      Command("unlink", -2, kWrite | kFast, Del)
          .Keys(kAllKeys, "RM delete")
          .Routing(RoutingPolicy::kSum)
          .Syntax("key...")
          .Tips(kSumOverShards)
          .Docs("generic", "4.0.0", "O(N) with N keys", "Removes keys"),
  };
  return kSpecs;
}

void MemoryUsage(CommandContext& context) {
  if (context.argc() != 3 && !(context.argc() == 5 && Is(context.arg(3), "samples"))) {
    return context.reply.Error(kSyntaxError);
  }
  if (context.argc() == 5) {
    const auto samples = IntegerArg(context, 4);
    if (!samples) return;
    if (*samples < 0) return context.reply.Error(kSyntaxError);
  }
  const KeyView key = AnyKeyAt(context, 2);
  if (!key.exists()) return context.reply.Null();
  context.reply.Integer(static_cast<int64_t>(key.StoredBytes()));
}

}  // namespace orrery::commands
