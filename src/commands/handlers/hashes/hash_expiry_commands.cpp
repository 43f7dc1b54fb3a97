// HEXPIRE (https://redis.io/commands/hexpire/) and the other hash commands that take a FIELDS list.

#include <vector>

#include "commands/handlers/hashes/hash_support.h"
#include "commands/handlers/row_order.h"
#include "commands/table/command_families.h"

namespace orrery::commands {
namespace {

using types::HashKey;

// The replies for one field.
constexpr int64_t kFieldIsAbsent = -2;
constexpr int64_t kFieldHasNoExpiry = -1;
constexpr int64_t kFieldFailsCondition = 0;
constexpr int64_t kFieldIsUpdated = 1;
constexpr int64_t kFieldIsDeleted = 2;

// A deadline that has passed deletes the fields.
bool HasPastDeadline(const CommandContext& context, const FieldCall& call) {
  return call.deadline_ms && *call.deadline_ms <= context.transaction.now_ms();
}

void NotifyFieldDeadline(CommandContext& context, const HashKey& key, const FieldCall& call) {
  if (HasPastDeadline(context, call)) return NotifyRemoval(context, key, KeyEventClass::kHash, "hdel");
  key.Notify(KeyEventClass::kHash, "hexpire");
}

int64_t ExpireField(CommandContext& context, HashKey* key, std::string_view field, const FieldCall& call) {
  if (!key->Contains(field)) return kFieldIsAbsent;
  if (!call.condition.Allows(key->FieldDeadline(field), static_cast<int64_t>(*call.deadline_ms)))
    return kFieldFailsCondition;
  if (HasPastDeadline(context, call)) return key->Erase(field), kFieldIsDeleted;
  key->ExpireFieldAt(field, *call.deadline_ms);
  return kFieldIsUpdated;
}

// change(field) returns the reply for that field. Returns whether a field has changed.
template <typename Change>
bool ChangeFields(CommandContext& context, const FieldCall& call, const Change& change) {
  std::vector<int64_t> results(call.size());
  VisitInRowOrder(context, call.first, call.end, 1,
                  [&](size_t i) { results[i - call.first] = change(context.arg(i)); });
  bool changed = false;
  context.reply.Array(results.size());
  for (const int64_t result : results) {
    changed = changed || result >= kFieldIsUpdated;
    context.reply.Integer(result);
    context.transaction.MayTakeBreak();
  }
  return changed;
}

void ExpireFields(CommandContext& context, TimeUnit unit, TimeBase base, std::string_view name) {
  HashKey key = HashAt(context);
  const auto call = IsHash(context, key) ? ParseHExpireCall(context, unit, base, name) : std::nullopt;
  if (!call) return;
  const auto expire = [&](std::string_view field) { return ExpireField(context, &key, field, *call); };
  if (ChangeFields(context, *call, expire)) NotifyFieldDeadline(context, key, *call);
}
void HExpire(CommandContext& context) {
  ExpireFields(context, TimeUnit::kSeconds, TimeBase::kRelative, "hexpire");
}
void HPExpire(CommandContext& context) {
  ExpireFields(context, TimeUnit::kMilliseconds, TimeBase::kRelative, "hpexpire");
}
void HExpireAt(CommandContext& context) {
  ExpireFields(context, TimeUnit::kSeconds, TimeBase::kAbsolute, "hexpireat");
}
void HPExpireAt(CommandContext& context) {
  ExpireFields(context, TimeUnit::kMilliseconds, TimeBase::kAbsolute, "hpexpireat");
}

int64_t WhyNoDeadline(const HashKey& key, std::string_view field) {
  return key.Contains(field) ? kFieldHasNoExpiry : kFieldIsAbsent;
}

template <TimeUnit kUnit, TimeBase kBase>
void HTtl(CommandContext& context) {
  const HashKey key = HashAt(context);
  const auto call = IsHash(context, key) ? ParsePlainFieldCall(context) : std::nullopt;
  if (!call) return;
  context.reply.Array(call->size());
  for (size_t i = call->first; i < call->end; ++i) {
    if (const auto deadline_ms = key.FieldDeadline(context.arg(i))) {
      const uint64_t ms = *deadline_ms - (kBase == TimeBase::kRelative ? context.transaction.now_ms() : 0);
      // Unlike TTL, this rounds up.
      context.reply.Integer(static_cast<int64_t>(kUnit == TimeUnit::kSeconds ? (ms + 999) / 1000 : ms));
    } else {
      context.reply.Integer(WhyNoDeadline(key, context.arg(i)));
    }
  }
}

void HPersist(CommandContext& context) {
  HashKey key = HashAt(context);
  const auto call = IsHash(context, key) ? ParsePlainFieldCall(context) : std::nullopt;
  if (!call) return;
  const auto persist = [&key](std::string_view field) {
    return key.PersistField(field) ? kFieldIsUpdated : WhyNoDeadline(key, field);
  };
  if (ChangeFields(context, *call, persist)) key.Notify(KeyEventClass::kHash, "hpersist");
}

// Replies with the values, and then changes each field once, in row order. change(field) and this function
// return whether anything has changed. deletes: a field that comes again has no value anymore.
template <typename Change>
bool GetAndChangeFields(CommandContext& context, const HashKey& key, const FieldCall& call, bool deletes,
                        const Change& change) {
  const auto field_at = [&](size_t n) { return context.arg(call.first + n); };
  context.reply.Array(call.size());
  if (call.size() == 1) return ReplyField(context, key, field_at(0)), change(field_at(0));
  std::vector<std::string_view> distinct;
  distinct.reserve(call.size());
  std::vector<bool> is_gone(call.size());
  types::SortAndVisit(context.transaction, call.size(), field_at, [&](size_t n) {
    context.transaction.MayTakeBreak();
    if (distinct.empty() || distinct.back() != field_at(n)) return distinct.push_back(field_at(n));
    is_gone[n] = deletes;
  });
  for (size_t n = 0; n < call.size(); ++n, context.transaction.MayTakeBreak())
    is_gone[n] ? context.reply.Null() : ReplyField(context, key, field_at(n));
  bool changed = false;
  for (const std::string_view field : distinct) changed = change(field) || changed;
  return changed;
}

void HGetDel(CommandContext& context) {
  HashKey key = HashAt(context);
  const auto call = IsHash(context, key) ? ParsePlainFieldCall(context) : std::nullopt;
  if (!call) return;
  const auto erase = [&key](std::string_view field) { return key.Erase(field); };
  if (GetAndChangeFields(context, key, *call, /*deletes=*/true, erase))
    NotifyRemoval(context, key, KeyEventClass::kHash, "hdel");
}

void HGetEx(CommandContext& context) {
  HashKey key = HashAt(context);
  const auto call = IsHash(context, key) ? ParseHGetExCall(context) : std::nullopt;
  if (!call) return;
  const auto change = [&](std::string_view field) {
    if (call->persist) return key.PersistField(field);
    return call->deadline_ms && ExpireField(context, &key, field, *call) >= kFieldIsUpdated;
  };
  if (!GetAndChangeFields(context, key, *call, HasPastDeadline(context, *call), change)) return;
  call->persist ? key.Notify(KeyEventClass::kHash, "hpersist") : NotifyFieldDeadline(context, key, *call);
}

bool MaySetFields(CommandContext& context, const HashKey& key, const FieldCall& call) {
  if (key.exists() ? call.key_condition.nx : call.key_condition.xx) return false;
  if (!call.condition.nx && !call.condition.xx) return true;
  for (size_t i = call.first; i < call.end; i += 2) {
    if (key.Contains(context.arg(i)) != call.condition.xx) return false;
  }
  return true;
}

void HSetEx(CommandContext& context) {
  const auto call = ParseHSetExCall(context);
  HashKey key = HashAt(context);
  if (!call || !IsHash(context, key)) return;
  if (!MaySetFields(context, key, *call)) return context.reply.Integer(0);
  const bool deletes = HasPastDeadline(context, *call);
  VisitFieldsToSet(context, key, call->first, call->end, [&](size_t i) {
    if (call->keep_ttl) {
      key.SetKeepingDeadline(context.arg(i), context.arg(i + 1));
    } else {
      key.Set(context.arg(i), context.arg(i + 1));
    }
    if (call->deadline_ms && !deletes) key.ExpireFieldAt(context.arg(i), *call->deadline_ms);
  });
  key.Notify(KeyEventClass::kHash, "hset");
  context.reply.Integer(1);
  if (deletes)
    VisitInRowOrder(context, call->first, call->end, 2, [&](size_t i) { key.Erase(context.arg(i)); });
  if (call->deadline_ms) NotifyFieldDeadline(context, key, *call);
}

constexpr std::string_view kFieldsGiven = "O(N) with N fields given";
constexpr std::string_view kFieldsIndexed = "O(N*log(M)) with N fields given and M fields that expire";

}  // namespace

std::span<const CommandSpec> HashExpiryCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("hexpire", -6, kWrite | kFast, HExpire)
          .Keys(kFirstKey, "RW update")
          .Syntax("key seconds:i [condition=NX|XX|GT|LT] FIELDS (fields=numfields:i field...)")
          .Docs("hash", "7.4.0", kFieldsIndexed, "Sets the expiry of fields, in seconds from now"),
      Command("hexpireat", -6, kWrite | kFast, HExpireAt)
          .Keys(kFirstKey, "RW update")
          .Syntax("key unix-time-seconds:u [condition=NX|XX|GT|LT] FIELDS (fields=numfields:i field...)")
          .Docs("hash", "7.4.0", kFieldsIndexed, "Sets the expiry of fields, as a Unix time in seconds"),
      Command("hexpiretime", -5, kReadonly | kFast, HTtl<TimeUnit::kSeconds, TimeBase::kAbsolute>)
          .Keys(kFirstKey, "RO access")
          .Syntax("key FIELDS (fields=numfields:i field...)")
          .Docs("hash", "7.4.0", kFieldsGiven, "The expiry of fields, as a Unix time in seconds"),
      Command("hgetdel", -5, kWrite | kFast, HGetDel)
          .Keys(kFirstKey, "RW access delete")
          .Syntax("key FIELDS (fields=numfields:i field...)")
          .Docs("hash", "8.0.0", kFieldsGiven, "Returns the values of fields and removes them"),
      Command("hgetex", -5, kWrite | kFast, HGetEx)
          .Keys(kFirstKey, "RW access update")
          .Syntax("key [expiration=EX seconds:i|PX milliseconds:i|EXAT unix-time-seconds:u|PXAT "
                  "unix-time-milliseconds:u|PERSIST] FIELDS (fields=numfields:i field...)")
          .Docs("hash", "8.0.0", kFieldsIndexed, "Returns the values of fields and changes their expiry"),
      Command("hpersist", -5, kWrite | kFast, HPersist)
          .Keys(kFirstKey, "RW update")
          .Syntax("key FIELDS (fields=numfields:i field...)")
          .Docs("hash", "7.4.0", kFieldsIndexed, "Removes the expiry of fields"),
      Command("hpexpire", -6, kWrite | kFast, HPExpire)
          .Keys(kFirstKey, "RW update")
          .Syntax("key milliseconds:i [condition=NX|XX|GT|LT] FIELDS (fields=numfields:i field...)")
          .Docs("hash", "7.4.0", kFieldsIndexed, "Sets the expiry of fields, in milliseconds from now"),
      Command("hpexpireat", -6, kWrite | kFast, HPExpireAt)
          .Keys(kFirstKey, "RW update")
          .Syntax("key unix-time-milliseconds:u [condition=NX|XX|GT|LT] FIELDS (fields=numfields:i field...)")
          .Docs("hash", "7.4.0", kFieldsIndexed, "Sets the expiry of fields, as a Unix time in milliseconds"),
      Command("hpexpiretime", -5, kReadonly | kFast, HTtl<TimeUnit::kMilliseconds, TimeBase::kAbsolute>)
          .Keys(kFirstKey, "RO access")
          .Syntax("key FIELDS (fields=numfields:i field...)")
          .Docs("hash", "7.4.0", kFieldsGiven, "The expiry of fields, as a Unix time in milliseconds"),
      Command("hpttl", -5, kReadonly | kFast, HTtl<TimeUnit::kMilliseconds, TimeBase::kRelative>)
          .Keys(kFirstKey, "RO access")
          .Tips(kNondeterministic)
          .Syntax("key FIELDS (fields=numfields:i field...)")
          .Docs("hash", "7.4.0", kFieldsGiven, "The remaining time to live of fields, in milliseconds"),
      Command("hsetex", -6, kWrite | kDenyOom | kFast, HSetEx)
          .Keys(kFirstKey, "RW update")
          .Syntax(
              "key [key-condition=NX|XX] [condition=FNX|FXX] [expiration=EX seconds:i|PX milliseconds:i|EXAT "
              "unix-time-seconds:u|PXAT unix-time-milliseconds:u|KEEPTTL] FIELDS (fields=numfields:i "
              "(data=field value)...)")
          .Docs("hash", "8.0.0", kFieldsIndexed, "Sets fields and their expiry"),
      Command("httl", -5, kReadonly | kFast, HTtl<TimeUnit::kSeconds, TimeBase::kRelative>)
          .Keys(kFirstKey, "RO access")
          .Tips(kNondeterministic)
          .Syntax("key FIELDS (fields=numfields:i field...)")
          .Docs("hash", "7.4.0", kFieldsGiven, "The remaining time to live of fields, in seconds"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
