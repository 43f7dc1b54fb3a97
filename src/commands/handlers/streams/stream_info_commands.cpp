// XINFO (https://redis.io/commands/xinfo/).

#include <algorithm>
#include <string>
#include <vector>

#include "commands/handlers/streams/stream_support.h"
#include "commands/table/command_families.h"

namespace orrery::commands {
namespace {

using resp::ReplyWriter;

void InfoText(ReplyWriter* reply, std::string_view name, std::string_view text) {
  reply->BulkString(name);
  reply->BulkString(text);
}

void InfoNumber(ReplyWriter* reply, std::string_view name, std::optional<uint64_t> number) {
  reply->BulkString(name);
  number ? reply->Integer(static_cast<int64_t>(*number)) : reply->Null();
}

void InfoEntry(ReplyWriter* reply, std::string_view name, const StreamKey& key, StreamId id) {
  reply->BulkString(name);
  const auto fields = key.Find(id);
  fields ? ReplyEntry(reply, id, fields) : reply->Null();
}

// Three fields.
void InfoPosition(ReplyWriter* reply, const types::GroupCursor& cursor) {
  InfoText(reply, "last-delivered-id", cursor.position().last_delivered.ToText());
  InfoNumber(reply, "entries-read", cursor.position().entries_read);
  InfoNumber(reply, "lag", cursor.Lag());
}

// Seven fields. There is no radix tree, so its size is an estimate of what Redis would have.
void InfoCounters(ReplyWriter* reply, const StreamKey& key) {
  const types::StreamState state = key.State();
  const uint64_t length = key.Length();
  const uint64_t nodes = (length + types::kStreamNodeEntries - 1) / types::kStreamNodeEntries;
  InfoNumber(reply, "length", length);
  InfoNumber(reply, "radix-tree-keys", nodes);
  InfoNumber(reply, "radix-tree-nodes", nodes + 1);
  InfoText(reply, "last-generated-id", state.last_id.ToText());
  InfoText(reply, "max-deleted-entry-id", state.max_deleted_id.ToText());
  InfoNumber(reply, "entries-added", state.entries_added);
  InfoText(reply, "recorded-first-entry-id", key.FirstId().ToText());
}

// Two fields.
void InfoPending(CommandContext& context, const types::PendingSummary& summary, bool with_owners) {
  ReplyWriter* const reply = &context.reply;
  InfoNumber(reply, "pel-count", summary.total);
  reply->BulkString("pending");
  reply->Array(summary.first.size());
  for (const PendingEntry& pending : summary.first) {
    reply->Array(with_owners ? 4 : 3);
    reply->BulkString(pending.id.ToText());
    if (with_owners) reply->BulkString(pending.consumer);
    reply->Integer(static_cast<int64_t>(pending.delivered_ms));
    reply->Integer(static_cast<int64_t>(pending.deliveries));
    context.transaction.MayTakeBreak();
  }
}

constexpr uint64_t kNeverActive = UINT64_MAX;  // shown as -1

std::optional<uint64_t> ActiveTime(const ConsumerGroup& group, std::string_view consumer) {
  return group.ActivityOf(consumer).value_or(ConsumerGroup::Activity()).active_ms;
}

void ReplyFullGroup(CommandContext& context, std::string_view name, const ConsumerGroup& group,
                    uint64_t count) {
  ReplyWriter* const reply = &context.reply;
  auto by_owner = group.PendingOfEach(count);
  types::PendingSummary all;
  for (const auto& [consumer, owned] : by_owner) {
    all.total += owned.total;
    context.transaction.MayTakeBreak();
  }
  all.first.reserve(std::min(all.total, count));
  group.VisitPending({}, [&](const PendingEntry& pending) {
    all.first.push_back(pending);
    return all.first.size() < count;
  });
  reply->Map(7);
  InfoText(reply, "name", name);
  InfoPosition(reply, group.cursor());
  InfoPending(context, all, /*with_owners=*/true);
  const types::ConsumerTimes consumers = group.Consumers();
  reply->BulkString("consumers");
  reply->Array(consumers.size());
  for (const auto& [consumer, seen_ms] : consumers) {
    reply->Map(5);
    InfoText(reply, "name", consumer);
    InfoNumber(reply, "seen-time", seen_ms);
    InfoNumber(reply, "active-time", ActiveTime(group, consumer).value_or(kNeverActive));
    InfoPending(context, by_owner[consumer], /*with_owners=*/false);
  }
}

void ReplyGroup(ReplyWriter* reply, std::string_view name, const ConsumerGroup& group) {
  reply->Map(6);
  InfoText(reply, "name", name);
  InfoNumber(reply, "consumers", group.ConsumerCount());
  InfoNumber(reply, "pending", group.PendingCount());
  InfoPosition(reply, group.cursor());
}

// With `full_count`, each group also lists its consumers and that many pending entries.
void ReplyGroups(CommandContext& context, StreamKey* key, std::optional<uint64_t> full_count) {
  const std::vector<std::string> names = key->GroupNames();
  context.reply.Array(names.size());
  for (const std::string& name : names) {
    const ConsumerGroup group(key, name);
    if (!group.exists()) return;  // its row is unreadable, so the reply is discarded
    full_count ? ReplyFullGroup(context, name, group, *full_count) : ReplyGroup(&context.reply, name, group);
  }
}

void ReplyFullStream(CommandContext& context, StreamKey* key) {
  constexpr int64_t kDefaultCount = 10;
  const bool has_count = context.argc() == 6 && Is(context.arg(4), "count");
  if (!Is(context.arg(3), "full") || (context.argc() != 4 && !has_count))
    return ReplyBadSubcommand(context, "XINFO");
  const auto given = has_count ? IntegerArg(context, 5) : kDefaultCount;
  if (!given) return;
  const uint64_t count =
      *given == 0 ? UINT64_MAX : static_cast<uint64_t>(*given < 0 ? kDefaultCount : *given);
  context.reply.Map(9);
  InfoCounters(&context.reply, *key);
  context.reply.BulkString("entries");
  ReplyEntries(context, *key, {}, count);
  context.reply.BulkString("groups");
  ReplyGroups(context, key, count);
}

// XINFO STREAM key [FULL [COUNT count]]
void XInfoStream(CommandContext& context) {
  StreamKey key = StreamAt(context, 2);
  if (!StreamExists(context, key)) return;
  if (context.argc() > 3) return ReplyFullStream(context, &key);
  context.reply.Map(10);
  InfoCounters(&context.reply, key);
  InfoNumber(&context.reply, "groups", key.GroupNames().size());
  InfoEntry(&context.reply, "first-entry", key, key.FirstId());
  InfoEntry(&context.reply, "last-entry", key, key.TopId());
}

// XINFO GROUPS key
void XInfoGroups(CommandContext& context) {
  StreamKey key = StreamAt(context, 2);
  if (StreamExists(context, key)) ReplyGroups(context, &key, std::nullopt);
}

// XINFO CONSUMERS key group
void XInfoConsumers(CommandContext& context) {
  StreamKey key = StreamAt(context, 2);
  const ConsumerGroup group(&key, context.arg(3));
  if (!StreamExists(context, key) || !GroupOfSubcommandExists(context, group)) return;
  auto counts = group.PendingCounts();
  const types::ConsumerTimes consumers = group.Consumers();
  context.reply.Array(consumers.size());
  for (const auto& [consumer, seen_ms] : consumers) {
    context.reply.Map(4);
    InfoText(&context.reply, "name", consumer);
    InfoNumber(&context.reply, "pending", counts[consumer]);
    InfoNumber(&context.reply, "idle", static_cast<uint64_t>(MsSince(context, seen_ms)));
    const auto active_ms = ActiveTime(group, consumer);
    InfoNumber(&context.reply, "inactive",
               active_ms ? static_cast<uint64_t>(MsSince(context, *active_ms)) : kNeverActive);
  }
}

constexpr CommandSpec kXInfoSubcommands[] = {
    Command("consumers", 4, kReadonly, XInfoConsumers)
        .Keys({2, 2, 1}, "RO access")
        .Syntax("key groupname")
        .Tips(kNondeterministic)
        .Docs("stream", "5.0.0", "O(N) with N consumers", "The consumers of a group"),
    Command("groups", 3, kReadonly, XInfoGroups)
        .Keys({2, 2, 1}, "RO access")
        .Syntax("key")
        .Docs("stream", "5.0.0", "O(N) with N groups and consumers", "The consumer groups of a stream"),
    Command::Help().Docs("stream", "5.0.0", "O(1)", "Lists the subcommands of XINFO"),
    Command("stream", -3, kReadonly, XInfoStream)
        .Keys({2, 2, 1}, "RO access")
        .Syntax("key [FULL (full=[COUNT count:i])]")
        .Docs("stream", "5.0.0", "O(N) with N groups; with FULL, N pending entries", "The state of a stream"),
};

}  // namespace

std::span<const CommandSpec> StreamInfoCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Container("xinfo", "stream", "5.0.0", "Describes streams and their consumer groups", kXInfoSubcommands),
  };
  return kSpecs;
}

}  // namespace orrery::commands
