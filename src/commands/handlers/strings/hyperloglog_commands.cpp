// https://redis.io/commands/?group=hyperloglog. A HyperLogLog is a string, so concurrent writes leave
// siblings. These commands merge the siblings register by register; other commands see only the newest.

#include <array>
#include <string>
#include <vector>

#include "commands/handlers/strings/string_support.h"
#include "commands/table/command_families.h"
#include "orrery/base/hash.h"
#include "orrery/base/marks.h"
#include "orrery/types/hyperloglog.h"

namespace orrery::commands {
namespace {

using types::HyperLogLog;
using types::KeyType;
using types::Lifetime;
using types::StringKey;

constexpr std::string_view kNotHyperLogLog = "WRONGTYPE Key is not a valid HyperLogLog string value.";
constexpr std::string_view kBroken = "INVALIDOBJ Corrupted HLL object detected";

// Joins the key's siblings. If the newest one is not a HyperLogLog, replies with an error and returns false.
// Invalid older siblings are ignored.
bool JoinKey(CommandContext& context, const StringKey& key, HyperLogLog* joined) {
  if (!TypeFits(context, key, KeyType::kString)) return false;
  bool is_newest = true;
  for (const std::string& sibling : key.Siblings(kParsedBytesMax)) {
    const bool looks = HyperLogLog::LooksLikeOne(sibling);
    const bool is_valid = looks && joined->Join(sibling);
    if (is_newest && !is_valid) return context.reply.Error(looks ? kBroken : kNotHyperLogLog), false;
    if (ORRERY_MUTATION("hyperloglog-of-the-newest-sibling-only")) break;
    is_newest = false;
    context.transaction.MayTakeBreakAfter(sibling.size());
  }
  return true;
}

void WriteRegisters(StringKey* key, const HyperLogLog& registers) {
  key->Set(registers.Text(), Lifetime::Keep());
}

// Returns whether the key has changed, or nullopt if it takes AddToRegisters.
std::optional<bool> AddToText(const CommandContext& context, StringKey* key) {
  std::string scratch;
  const std::optional<std::string_view> text = key->SoleSibling(&scratch);
  if (!text || !HyperLogLog::LooksLikeOne(*text) || context.argc() == 2) return std::nullopt;
  types::HyperLogLogEditor editor(*text);
  for (size_t i = 2; i < context.argc(); ++i) {
    if (!editor.TryAdd(context.arg(i))) return std::nullopt;
  }
  if (editor.changed()) key->Set(editor.text(), Lifetime::Keep());
  return editor.changed();
}

// Returns whether the key has changed, or nullopt after an error reply.
std::optional<bool> AddToRegisters(CommandContext& context, StringKey* key) {
  HyperLogLog registers;
  if (!JoinKey(context, *key, &registers)) return std::nullopt;
  bool changed = !key->exists();
  for (size_t i = 2; i < context.argc(); ++i) changed = registers.Add(context.arg(i)) || changed;
  if (changed) WriteRegisters(key, registers);
  return changed;
}

void PfAdd(CommandContext& context) {
  StringKey key = KeyAt(context, 1);
  std::optional<bool> changed = AddToText(context, &key);
  if (!changed.has_value()) changed = AddToRegisters(context, &key);
  if (!changed.has_value()) return;
  if (*changed) context.Notify(KeyEventClass::kString, "pfadd", context.arg(1));
  context.reply.Integer(*changed ? 1 : 0);
}

// Joins all keys of the command, or replies with an error and returns false.
bool JoinAllKeys(CommandContext& context, HyperLogLog* joined) {
  for (size_t i = 1; i < context.argc(); ++i) {
    ForgetEarlierKeys(context, i);
    if (!JoinKey(context, KeyAt(context, i), joined)) return false;
  }
  return true;
}

// Redis keeps the last count in the value. Here that would turn a read into a write, so each thread remembers
// recent counts by the hash of the value. Returns nullopt if the value is no HyperLogLog.
std::optional<uint64_t> CountOfSketch(std::string_view value) {
  struct Recent {
    uint64_t hash = 0;
    std::optional<uint64_t> count;
  };
  static thread_local std::array<Recent, 1024> recent_counts;
  if (!HyperLogLog::LooksLikeOne(value)) return std::nullopt;
  const uint64_t hash = Hash64(value);
  Recent& recent = recent_counts[hash % recent_counts.size()];
  if (recent.count && recent.hash == hash) return recent.count;
  const auto parsed = HyperLogLog::Parse(value);
  recent = {hash, parsed ? std::optional(parsed->Count()) : std::nullopt};
  return recent.count;
}

void PfCount(CommandContext& context) {
  std::string scratch;
  const auto value = context.argc() == 2 ? KeyAt(context, 1).SoleSibling(&scratch) : std::nullopt;
  if (const auto count = value ? CountOfSketch(*value) : std::nullopt) {
    context.CountLookup(true);
    return context.reply.Integer(static_cast<int64_t>(*count));
  }
  if (HyperLogLog joined; JoinAllKeys(context, &joined))
    context.reply.Integer(static_cast<int64_t>(joined.Count()));
}

// The target is one of the sources.
void PfMerge(CommandContext& context) {
  HyperLogLog joined;
  if (!JoinAllKeys(context, &joined)) return;
  StringKey target = KeyAt(context, 1);
  WriteRegisters(&target, joined);
  context.Notify(KeyEventClass::kString, "pfadd", context.arg(1));
  context.reply.Ok();
}

// PFDEBUG subcommand key: inspects a sketch. Client test suites use it.
void PfDebug(CommandContext& context) {
  StringKey key = KeyAt(context, 2);
  if (!key.exists()) return context.reply.Error("ERR The specified key does not exist");
  HyperLogLog registers;
  if (!JoinKey(context, key, &registers)) return;
  if (Is(context.arg(1), "encoding"))
    return context.reply.SimpleString(registers.is_dense() ? "dense" : "sparse");
  const bool wants_registers = Is(context.arg(1), "getreg");
  if (!wants_registers && !Is(context.arg(1), "todense")) {
    return context.reply.Error("ERR Unknown PFDEBUG subcommand '" + std::string(context.arg(1)) + "'");
  }
  const bool was_sparse = !registers.is_dense();
  registers.MakeDense();
  if (was_sparse) WriteRegisters(&key, registers);
  if (!wants_registers) return context.reply.Integer(was_sparse ? 1 : 0);
  context.reply.Array(HyperLogLog::kRegisters);
  for (size_t i = 0; i < HyperLogLog::kRegisters; ++i) context.reply.Integer(registers.at(i));
}

}  // namespace

std::span<const CommandSpec> HyperLogLogCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("pfadd", -2, kWrite | kDenyOom | kFast, PfAdd)
          .Keys(kFirstKey, "RW insert")
          .Syntax("key [element]...")
          .Docs("hyperloglog", "2.8.9", "O(1) for each element", "Records elements in a HyperLogLog"),
      Command("pfcount", -2, kReadonly | kMayReplicate, PfCount)
          .Keys(kAllKeys, "RW access")
          .Routing(RoutingPolicy::kGather)
          .Syntax("key...")
          .Docs("hyperloglog", "2.8.9", "O(N) with N keys", "Estimates the number of distinct elements"),
      Command("pfdebug", 3, kWrite | kDenyOom | kAdmin, PfDebug)
          .Keys({2, 2, 1}, "RW access")
          .SystemCommand()
          .Syntax("subcommand key")
          .Docs("hyperloglog", "2.8.9", "N/A", "Shows what is in a HyperLogLog"),
      Command("pfmerge", -2, kWrite | kDenyOom, PfMerge)
          .Keys(kAllKeys, "RW access insert/RO access")
          .Routing(RoutingPolicy::kGather)
          .CountsLookups()
          .Syntax("destkey:k sourcekey:k1...")
          .Docs("hyperloglog", "2.8.9", "O(N) with N keys", "Joins HyperLogLogs into one"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
