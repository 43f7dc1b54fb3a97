// https://redis.io/commands/dump/ and restore. The format is in types/dump.h.

#include <algorithm>
#include <string>

#include "commands/handlers/handler_support.h"
#include "commands/handlers/hashes/hash_support.h"
#include "commands/handlers/keys/dump_commands.h"
#include "commands/handlers/streams/stream_support.h"
#include "commands/table/command_families.h"
#include "orrery/commands/key_usage.h"
#include "orrery/types/dump.h"
#include "orrery/types/element.h"
#include "orrery/types/hash_type.h"
#include "orrery/types/list_type.h"
#include "orrery/types/set_type.h"
#include "orrery/types/zset_type.h"

namespace orrery::commands {
namespace {

using types::CollectionKey;
using types::DumpValue;
using types::KeyType;
using types::Lifetime;
using types::StringKey;

constexpr std::string_view kBusyKey = "BUSYKEY Target key name already exists.";
constexpr std::string_view kUnsound = "ERR DUMP payload version or checksum are wrong";
constexpr std::string_view kBadFormat = "ERR Bad data format";

std::vector<types::ScoredMember> ScoredOf(CommandContext& context, std::string_view name) {
  const types::ZsetKey zset(&context.transaction, context.db(), name);
  return zset.Slice({0, zset.Count()}, false);
}

// Adds the members of a set or the values of a list.
void DumpElements(const CollectionKey& key, DumpValue* value) {
  value->elements.reserve(key.Count());
  std::string scratch;
  key.Visit({}, [&](std::string_view element, const causality::Row& row) {
    value->elements.emplace_back(key.own_type() == KeyType::kList ? types::ShowValue(row, &scratch)
                                                                  : element);
    return true;
  });
}

void DumpFields(const types::HashKey& hash, types::HashKey::Order order, DumpValue* value) {
  value->elements.reserve(2 * hash.Count());
  const auto add = [&](const types::Field& field) {
    if (field.deadline_ms) {
      value->field_deadlines_ms.resize(value->elements.size() / 2);
      value->field_deadlines_ms.push_back(*field.deadline_ms);
    }
    value->elements.emplace_back(field.name);
    value->elements.emplace_back(field.value);
  };
  hash.VisitFields(add, order);
  if (!value->field_deadlines_ms.empty()) value->field_deadlines_ms.resize(value->elements.size() / 2);
}

void Dump(CommandContext& context) {
  const StringKey key = KeyAt(context, 1);
  if (!Finds(context, key)) return context.reply.Null();
  const DumpValue value = DumpValueOf(context, key, context.arg(1));
  const std::string dump = types::WriteDump(value, BreaksOf(context));
  context.reply.BulkString(dump.size(),
                           [&](std::string* out) { types::AppendInPieces(dump, BreaksOf(context), out); });
}

struct RestoreOptions {
  bool replace = false;
  bool absolute = false;
  bool adds_groups = false;
  std::optional<uint64_t> idle_s;
  std::optional<uint64_t> frequency;
};

// Parses the value of IDLETIME or FREQ, or replies with an error.
std::optional<uint64_t> UsageArg(CommandContext& context, size_t arg, int64_t max, std::string_view error) {
  const auto number = IntegerArg(context, arg);
  if (!number) return std::nullopt;
  if (*number >= 0 && *number <= max) return static_cast<uint64_t>(*number);
  context.reply.Error(error);
  return std::nullopt;
}

void RestoreUsage(CommandContext& context, const RestoreOptions& options) {
  const uint64_t now_ms = context.transaction.wall_ms();
  const uint64_t idle_s = context.usage->counts_frequency() ? 0 : options.idle_s.value_or(0);
  const auto frequency = static_cast<uint8_t>(options.frequency.value_or(KeyUsage::kFirstFrequency));
  context.usage->Set(context.request.slot, AnyKeyAt(context, 1).key_prefix(),
                     {now_ms - std::min(idle_s, now_ms / 1000) * 1000, frequency});
}

bool ParseRestoreOptions(CommandContext& context, RestoreOptions* options) {
  for (size_t i = 4; i < context.argc(); ++i) {
    const bool has_value = i + 1 < context.argc();
    if (Is(context.arg(i), "replace")) {
      options->replace = true;
    } else if (Is(context.arg(i), "absttl")) {
      options->absolute = true;
    } else if (Is(context.arg(i), "addgroups") && context.argc() == 5 && context.arg(2) == "0") {
      options->adds_groups = true;
    } else if (Is(context.arg(i), "idletime") && has_value && !options->frequency) {
      options->idle_s = UsageArg(context, ++i, INT64_MAX, "ERR Invalid IDLETIME value, must be >= 0");
      if (!options->idle_s) return false;
    } else if (Is(context.arg(i), "freq") && has_value && !options->idle_s) {
      options->frequency = UsageArg(context, ++i, 255, "ERR Invalid FREQ value, must be >= 0 and <= 255");
      if (!options->frequency) return false;
    } else {
      return context.reply.Error(kSyntaxError), false;
    }
  }
  return true;
}

std::string WhyUnreadable(std::string_view dump, const types::DumpBudget& budget) {
  if (!budget.excess().empty()) return std::string(kBadFormat).append(": ").append(budget.excess());
  const auto type = types::ForeignTypeIn(dump);
  return std::string(kBadFormat) + (type ? ": Orrery does not have " + *type : "");
}

bool AllFieldsHaveExpired(const DumpValue& value, uint64_t now_ms) {
  return !value.field_deadlines_ms.empty() &&
         std::ranges::all_of(value.field_deadlines_ms, [&](uint64_t ms) { return ms != 0 && ms <= now_ms; });
}

void RestoreFields(CommandContext& context, const DumpValue& value) {
  types::HashKey hash = HashAt(context);
  for (size_t i = 0; i + 1 < value.elements.size(); i += 2) {
    const uint64_t deadline_ms = value.field_deadlines_ms.empty() ? 0 : value.field_deadlines_ms[i / 2];
    if (deadline_ms != 0 && deadline_ms <= context.transaction.now_ms()) continue;
    hash.Set(value.elements[i], value.elements[i + 1]);
    if (deadline_ms != 0) hash.ExpireFieldAt(value.elements[i], deadline_ms);
  }
}

// Replaces the key's value.
void Write(CommandContext& context, DumpValue value, const Lifetime& lifetime) {
  StringKey key = KeyAt(context, 1);
  // As in Redis, a replaced key counts as new.
  if (value.type == KeyType::kString && key.exists()) key.Notify(KeyEventClass::kNewKey, "new");
  if (value.type == KeyType::kString) return key.Set(value.text, lifetime);
  key.Remove();
  storage::Transaction* transaction = &context.transaction;
  types::SetKey set(transaction, context.db(), context.arg(1));
  types::ZsetKey zset(transaction, context.db(), context.arg(1));
  if (value.type == KeyType::kHash) RestoreFields(context, value);
  if (value.type == KeyType::kSet) {
    for (const std::string& member : value.elements) set.Insert(member);
  }
  if (value.type == KeyType::kList) {
    types::ListKey(transaction, context.db(), context.arg(1))
        .Push(types::ListKey::End::kTail,
              std::vector<std::string_view>(value.elements.begin(), value.elements.end()));
  }
  for (const types::ScoredMember& scored : value.scored) zset.Set(scored.member, scored.score);
  if (value.type == KeyType::kStream) StreamAt(context, 1).Import(std::move(value.stream));
  if (lifetime.kind == Lifetime::Kind::kUntil) AnyKeyAt(context, 1).ExpireAt(lifetime.deadline_ms);
}

// RESTORE key 0 dump ADDGROUPS: completes a stream that has arrived in pieces. Not in Redis.
void RestoreGroups(CommandContext& context, const DumpValue& value) {
  if (value.type != KeyType::kStream) return context.reply.Error(kBadFormat);
  StreamKey stream = StreamAt(context, 1);
  if (!IsStream(context, stream)) return;
  if (!stream.exists()) return context.reply.Error("ERR no such key");
  for (const auto& [name, copy] : value.stream.groups) {
    ConsumerGroup group(&stream, name);
    if (!group.exists()) group.Create(copy.position);
    for (const auto& [consumer, seen_ms] : copy.consumers) group.SetActivity(consumer, {seen_ms, seen_ms});
    for (const PendingEntry& pending : copy.pending) {
      if (!group.FindPending(pending.id)) group.AddPending(pending);
    }
  }
  context.reply.Ok();
}

// RESTORE key ttl dump [REPLACE] [ABSTTL] [IDLETIME seconds] [FREQ frequency]
void Restore(CommandContext& context) {
  RestoreOptions options;
  if (!ParseRestoreOptions(context, &options)) return;
  if (!options.replace && !options.adds_groups && AnyKeyAt(context, 1).exists())
    return context.reply.Error(kBusyKey);
  const auto ttl = IntegerArg(context, 2);
  if (!ttl) return;
  if (*ttl < 0) return context.reply.Error("ERR Invalid TTL value, must be >= 0");
  if (!types::DumpIsSound(context.arg(3))) return context.reply.Error(kUnsound);
  types::DumpBudget budget(context.transaction.context().command_bytes_max, context.arg(1).size(),
                           BreaksOf(context));
  auto value = types::ReadDump(context.arg(3), &budget);
  if (!context.transaction.MayChange(budget.bytes())) return;
  if (!value) return context.reply.Error(WhyUnreadable(context.arg(3), budget));
  if (options.adds_groups) return RestoreGroups(context, *value);
  if (value->type == KeyType::kStream && !MayCreateStream(context)) return;
  if (!value->field_deadlines_ms.empty() && !MayExpireFields(context)) return;
  const uint64_t now_ms = context.transaction.now_ms();
  const uint64_t deadline_ms =
      static_cast<uint64_t>(*ttl) + (options.absolute ? 0 : context.transaction.wall_ms());
  if ((*ttl > 0 && deadline_ms <= now_ms) || AllFieldsHaveExpired(*value, now_ms)) {
    types::KeyView key = AnyKeyAt(context, 1);
    DeleteKey(&key);
  } else {
    Write(context, std::move(*value), *ttl > 0 ? Lifetime::Until(deadline_ms) : Lifetime::Forever());
    context.Notify(KeyEventClass::kGeneric, "restore", context.arg(1));
    if (context.usage != nullptr) RestoreUsage(context, options);
  }
  context.reply.Ok();
}

}  // namespace

types::DumpValue DumpValueOf(CommandContext& context, const StringKey& key, std::string_view name,
                             types::HashKey::Order order) {
  DumpValue value;
  value.type = key.type();
  if (value.type == KeyType::kString) {
    value.text = key.Value();
  } else if (value.type == KeyType::kStream) {
    value.stream = StreamKey(key).Export();
  } else if (value.type == KeyType::kZset) {
    value.scored = ScoredOf(context, name);
  } else if (value.type == KeyType::kHash) {
    DumpFields(types::HashKey(&context.transaction, context.db(), name), order, &value);
  } else {
    DumpElements(CollectionKey(&context.transaction, context.db(), name, value.type), &value);
  }
  return value;
}

std::span<const CommandSpec> DumpCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("dump", 2, kReadonly, Dump)
          .Keys(kFirstKey, "RO access")
          .Syntax("key")
          .Tips(kNondeterministic)
          .Docs("generic", "2.6.0", "O(N) with N bytes of the value",
                "A value as bytes that RESTORE takes, here and in Redis"),
      Command("restore", -4, kWrite | kDenyOom, Restore)
          .Keys(kFirstKey, "OW update")
          .LeavesKeysIdle()
          .Syntax("key ttl:i serialized-value [REPLACE] [ABSTTL] [IDLETIME seconds:i] [FREQ frequency:i]")
          .Categories("keyspace dangerous")
          .Docs("generic", "2.6.0", "O(N) with N bytes of the value",
                "Creates a key from a DUMP of Orrery or Redis"),
      Command("restore-asking", -4, kWrite | kDenyOom | kAsking, Restore)
          .Keys(kFirstKey, "OW update")
          .LeavesKeysIdle()
          .SystemCommand()
          .Syntax("key ttl:i serialized-value [REPLACE] [ABSTTL] [IDLETIME seconds:i] [FREQ frequency:i]")
          .Categories("keyspace dangerous")
          .Docs("server", "3.0.0", "O(N) with N bytes of the value",
                "RESTORE, as nodes of a Redis Cluster send it"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
