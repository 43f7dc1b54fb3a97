// The commands of Redis 8 that remove entries or give them back to their group: XDELEX, XACKDEL and XNACK.

#include <string>
#include <utility>
#include <vector>

#include "commands/handlers/streams/stream_references.h"
#include "commands/handlers/streams/stream_support.h"
#include "commands/table/command_families.h"

namespace orrery::commands {
namespace {

// The arguments after "IDS numids".
struct IdBlock {
  size_t first = 0;
  size_t count = 0;
};

// Moves *arg from the word IDS to the last ID.
bool ParseIdBlock(CommandContext& context, size_t* arg, std::string_view bad_count, std::string_view too_few,
                  IdBlock* block) {
  const int64_t count = ParseInteger(context.arg(++*arg)).value_or(0);
  if (count < 1) return context.reply.Error(bad_count), false;
  if (std::cmp_greater_equal(count, context.argc() - *arg)) return context.reply.Error(too_few), false;
  *block = {*arg + 1, static_cast<size_t>(count)};
  *arg += block->count;
  return true;
}

std::optional<std::vector<StreamId>> IdsOfBlock(CommandContext& context, const IdBlock& block) {
  std::vector<StreamId> ids;
  for (size_t i = 0; i < block.count; ++i) {
    const auto id = IdArg(context, block.first + i);
    if (!id) return std::nullopt;
    ids.push_back(*id);
  }
  return ids;
}

// ---- XDELEX and XACKDEL ----

// The replies for one ID.
constexpr int64_t kEntryNotFound = -1;
constexpr int64_t kEntryRemoved = 1;
constexpr int64_t kEntryStillNeeded = 2;

struct EntryRemoval {
  std::optional<ReferencePolicy> policy;
  IdBlock ids;
};

bool ParseEntryRemoval(CommandContext& context, size_t first_arg, EntryRemoval* removal) {
  for (size_t i = first_arg; i < context.argc(); ++i) {
    if (ParseReferencePolicy(context.arg(i), &removal->policy)) continue;
    if (!Is(context.arg(i), "ids") || i + 1 == context.argc())
      return context.reply.Error(kSyntaxError), false;
    if (!ParseIdBlock(context, &i, "ERR Number of IDs must be a positive integer",
                      "ERR The `numids` parameter must match the number of arguments", &removal->ids))
      return false;
  }
  return true;
}

// With a group, this first acknowledges each entry, and skips those that were not pending.
void RemoveStreamEntries(CommandContext& context, StreamKey* key, ConsumerGroup* group) {
  EntryRemoval removal;
  if (!IsStream(context, *key) || !ParseEntryRemoval(context, group == nullptr ? 2 : 3, &removal)) return;
  if (!key->exists() || (group != nullptr && !group->exists())) {
    context.reply.Array(removal.ids.count);
    for (size_t i = 0; i < removal.ids.count; ++i) context.reply.Integer(kEntryNotFound);
    return;
  }
  const auto ids = IdsOfBlock(context, removal.ids);
  if (!ids) return;
  StreamReferences references(key, removal.policy.value_or(ReferencePolicy::kKeep));
  bool has_removed = false;
  const auto remove_one = [&](StreamId id) {
    if (group != nullptr && !group->Acknowledge(id)) return kEntryNotFound;
    if (!references.Release(id)) return kEntryStillNeeded;
    const bool existed = key->Erase(id);
    has_removed = has_removed || existed;
    return existed || group != nullptr ? kEntryRemoved : kEntryNotFound;
  };
  context.reply.Array(ids->size());
  for (const StreamId id : *ids) context.reply.Integer(remove_one(id));
  if (has_removed) context.Notify(KeyEventClass::kStream, "xdel", context.arg(1));
}

// XDELEX key [KEEPREF|DELREF|ACKED] IDS numids id [id...]
void XDelEx(CommandContext& context) {
  StreamKey key = StreamAt(context, 1);
  RemoveStreamEntries(context, &key, nullptr);
}

// XACKDEL key group [KEEPREF|DELREF|ACKED] IDS numids id [id...]
void XAckDel(CommandContext& context) {
  StreamKey key = StreamAt(context, 1);
  ConsumerGroup group(&key, context.arg(2));
  RemoveStreamEntries(context, &key, &group);
}

// ---- XNACK ----

struct NackOptions {
  bool is_silent = false;  // the last delivery does not count
  std::optional<int64_t> deliveries;
  bool force = false;
  IdBlock ids;

  uint64_t DeliveriesAfter(uint64_t before) const {
    if (deliveries) return static_cast<uint64_t>(*deliveries);
    return is_silent && before > 0 ? before - 1 : before;
  }
};

// Moves *arg to the option's last word.
bool ParseNackOption(CommandContext& context, size_t* arg, NackOptions* options) {
  const std::string_view option = context.arg(*arg);
  const bool has_value = *arg + 1 < context.argc();
  if (Is(option, "force")) return options->force = true, true;
  if (has_value && Is(option, "ids")) {
    return ParseIdBlock(context, arg, "ERR numids must be a positive integer",
                        "ERR number of IDs doesn't match numids", &options->ids);
  }
  if (!has_value || !Is(option, "retrycount"))
    return context.reply.Error("ERR Unrecognized XNACK option '" + std::string(option) + "'"), false;
  options->deliveries = IntegerArg(context, ++*arg);
  if (!options->deliveries) return false;
  return *options->deliveries >= 0 ||
         (context.reply.Error("ERR Invalid RETRYCOUNT value, must be >= 0"), false);
}

bool ParseNack(CommandContext& context, NackOptions* options) {
  const std::string_view mode = context.arg(3);
  if (!Is(mode, "silent") && !Is(mode, "fail") && !Is(mode, "fatal"))
    return context.reply.Error("ERR mode must be SILENT, FAIL, or FATAL"), false;
  options->is_silent = Is(mode, "silent");
  if (Is(mode, "fatal")) options->deliveries = INT64_MAX;
  for (size_t i = 4; i < context.argc(); ++i) {
    if (!ParseNackOption(context, &i, options)) return false;
  }
  return options->ids.count > 0 || (context.reply.Error("ERR syntax error, expected IDS keyword"), false);
}

// XNACK key group SILENT|FAIL|FATAL IDS numids id [id...] [RETRYCOUNT count] [FORCE]
// The entries go to the consumer with the empty name. Their delivery time is 0, so any claim gets them.
void XNack(CommandContext& context) {
  StreamKey key = StreamAt(context, 1);
  ConsumerGroup group(&key, context.arg(2));
  NackOptions options;
  if (!GroupExists(context, key, group) || !ParseNack(context, &options)) return;
  const auto ids = IdsOfBlock(context, options.ids);
  if (!ids) return;
  int64_t released = 0;
  for (const StreamId id : *ids) {
    const auto old = group.FindPending(id);
    if (!old && !(options.force && key.Contains(id))) continue;
    const PendingEntry pending{id, "", 0, options.DeliveriesAfter(old ? old->deliveries : 0)};
    old ? group.UpdatePending(pending) : group.AddPending(pending);
    ++released;
  }
  if (released > 0) group.SetActivity("", {context.transaction.wall_ms(), std::nullopt});
  context.reply.Integer(released);
}

}  // namespace

std::span<const CommandSpec> StreamReleaseCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("xackdel", -6, kWrite | kFast, XAckDel)
          .Keys(kFirstKey, "RW update delete")
          .CountsLookups()
          .Syntax("key group [condition=KEEPREF|DELREF|ACKED] IDS (ids=numids:i id...)")
          .Docs("stream", "8.2.0", "O(G) for each ID, with G groups",
                "Acknowledges entries and removes them"),
      Command("xdelex", -5, kWrite | kFast, XDelEx)
          .Keys(kFirstKey, "RW delete")
          .Syntax("key [condition=KEEPREF|DELREF|ACKED] IDS (ids=numids:i id...)")
          .Docs("stream", "8.2.0", "O(G) for each ID, with G groups",
                "Removes entries, with a policy for those that groups still need"),
      Command("xnack", -7, kWrite | kFast, XNack)
          .Keys(kFirstKey, "RW update")
          .Syntax("key group (mode=SILENT|FAIL|FATAL) IDS (ids=numids:i id...) [RETRYCOUNT count:i] [FORCE]")
          .Docs("stream", "8.8.0", "O(1) for each ID", "Lets other consumers claim pending entries at once"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
