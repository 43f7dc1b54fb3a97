// XREAD and XREADGROUP. These handlers only return what is available in one slot. The entry node combines
// slots and does the waiting (StreamReadOperation).

#include "commands/handlers/streams/stream_read_commands.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "commands/handlers/streams/stream_support.h"
#include "commands/table/command_families.h"
#include "commands/table/stream_read_arguments.h"
#include "orrery/types/row_order.h"

namespace orrery::commands {
namespace {

// Lists and sorted sets use their keys as the names of queues. No real key is likely to start like this.
constexpr std::string_view kGroupConditionTag = "\xff\xfexg";
constexpr std::string_view kReaderConditionTag = "\xff\xfexr";

std::string_view ReadIdError(std::string_view id, bool has_group) {
  if (id == "$" && has_group) {
    return "ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this "
           "consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just "
           "return an empty result set.";
  }
  if (id == ">" && !has_group)
    return "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> "
           "option.";
  const bool is_special = has_group ? id == ">" : id == "$" || id == "+";
  return is_special || StreamId::Parse(id) ? std::string_view() : kBadStreamId;
}

// Returns false after replying with an error.
bool CanRead(CommandContext& context, StreamKey* key, std::string_view name, std::string_view id,
             std::optional<std::string_view> group) {
  if (!IsStream(context, *key)) return false;
  if (group && !types::GroupCursor(key, *group).exists()) {
    context.reply.Error("NOGROUP No such key '" + std::string(name) + "' or consumer group '" +
                        std::string(*group) + "' in XREADGROUP with GROUP option");
    return false;
  }
  const std::string_view error = ReadIdError(id, group.has_value());
  return error.empty() || (context.reply.Error(error), false);
}

// The array of the stream's entries must follow.
void BeginStreamReply(resp::ReplyWriter* reply, std::string_view name) {
  if (!reply->resp3()) reply->Array(2);
  reply->BulkString(name);
}

// Reads one stream, which exists, and writes the array of its entries.
struct OneStreamRead {
  CommandContext& context;
  const StreamReadArguments& read;
  StreamKey& key;
  std::string_view name;

  // Returns whether the stream belongs in the reply.
  bool Run(std::string_view id) {
    if (id == "$") return false;
    if (id == ">") return Deliver();
    if (id == "+") return ReplyEntries(context, key, {}, 1, /*reverse=*/true) > 0;
    const StreamRange range = StreamRange::After(*StreamId::Parse(id));
    if (!read.group) return ReplyEntries(context, key, range, read.count) > 0;
    Redeliver(range);
    return true;
  }

  bool Deliver() {
    ConsumerGroup group(&key, *read.group);
    const size_t start = context.reply.Position();
    uint64_t count = read.claim_idle_ms ? ClaimIdle(&group) : 0;
    if (count < read.count) count += DeliverDue(&group, read.count - count);
    TouchConsumer(context, name, &group, read.consumer, /*is_active=*/count > 0);
    if (count > 0) context.reply.InsertArray(start, count, BreaksInPieces(context));
    return count > 0;
  }

  uint64_t DeliverDue(ConsumerGroup* group, uint64_t count) {
    const auto ids = group->cursor().Advance(count, [&](StreamId id, std::string_view fields) {
      read.claim_idle_ms ? ReplyClaimedEntry(&context.reply, id, fields, 0, 0)
                         : ReplyEntry(&context.reply, id, fields);
    });
    if (!read.no_ack && !ids.empty()) group->AddPending(ids, read.consumer);
    return ids.size();
  }

  // The longest idle come first. No index has this order, so this reads all pending entries.
  std::vector<std::pair<uint64_t, StreamId>> FindIdle(const ConsumerGroup& group) {
    std::vector<std::pair<uint64_t, StreamId>> idle;
    group.VisitPending({}, [&](const PendingEntry& pending) {
      if (MsSince(context, pending.delivered_ms) >= *read.claim_idle_ms)
        idle.emplace_back(pending.delivered_ms, pending.id);
      return true;
    });
    size_t calls = 0;
    std::sort(idle.begin(), idle.end(), types::WithBreaks(context.transaction, &calls, std::less()));
    return idle;
  }

  uint64_t ClaimIdle(ConsumerGroup* group) {
    uint64_t count = 0;
    for (const auto& [delivered_ms, id] : FindIdle(*group)) {
      const auto old = group->FindPending(id);
      const auto fields = key.Find(id);
      if (!old || !fields) continue;
      ReplyClaimedEntry(&context.reply, id, *fields, MsSince(context, delivered_ms), old->deliveries);
      group->UpdatePending(
          {id, std::string(read.consumer), context.transaction.wall_ms(), old->deliveries + 1});
      if (++count == read.count) break;
    }
    return count;
  }

  void Redeliver(StreamRange range) {
    ConsumerGroup group(&key, *read.group);
    TouchConsumer(context, name, &group, read.consumer, /*is_active=*/false);
    std::deque<PendingEntry> owned = group.PendingOf(read.consumer, range, read.count);
    if (group.cursor().MayLackDeliveredEntries())
      std::erase_if(owned, [&](const PendingEntry& pending) { return !key.Contains(pending.id); });
    context.reply.Array(owned.size());
    for (PendingEntry& pending : owned) {
      const auto fields = key.Find(pending.id);
      ReplyEntry(&context.reply, pending.id, fields);
      if (!fields) continue;
      pending.delivered_ms = context.transaction.wall_ms();
      ++pending.deliveries;
      group.UpdatePending(pending);
    }
  }
};

// XREAD [COUNT count] [BLOCK ms] STREAMS key [key...] id [id...]
// XREADGROUP GROUP group consumer [COUNT count] [BLOCK ms] [CLAIM ms] [NOACK] STREAMS key... id...
template <bool kTakesGroup>
void XRead(CommandContext& context) {
  const StreamReadArguments read = ParseStreamRead(ViewsOf(context.request.args), kTakesGroup);
  resp::ReplyWriter& reply = context.reply;
  if (!read.error.empty()) return reply.Error(read.error);
  const auto name_of = [&](size_t i) { return context.arg(read.first_key + i); };
  const auto id_of = [&](size_t i) { return context.arg(read.first_key + read.key_count + i); };
  std::vector<std::pair<size_t, StreamKey>> existing;
  existing.reserve(read.key_count);  // a vector grows in steps that take no breaks
  for (size_t i = 0; i < read.key_count; ++i) {
    StreamKey& key = existing.emplace_back(i, StreamAt(context, read.first_key + i)).second;
    if (!CanRead(context, &key, name_of(i), id_of(i), read.group)) return;
    if (!key.exists()) existing.pop_back();
  }
  const size_t start = reply.Position();
  size_t streams = 0;
  for (auto& [i, key] : existing) {
    const size_t stream_start = reply.Position();
    BeginStreamReply(&reply, name_of(i));
    if (OneStreamRead{context, read, key, name_of(i)}.Run(id_of(i))) {
      ++streams;
    } else {
      reply.Rewind(stream_start);
    }
    context.transaction.MayTakeBreak();
  }
  if (streams == 0) return reply.NullArray();
  reply.resp3() ? reply.InsertMap(start, streams, BreaksInPieces(context))
                : reply.InsertArray(start, streams, BreaksInPieces(context));
}

std::optional<StreamNews> NewsForGroup(const replication::Request& request, std::string_view condition,
                                       StreamKey* key) {
  if (key->type() != types::KeyType::kStream) return StreamNews::kKeyGone;
  const replication::Awaited awaited = AwaitedInCondition(condition);
  const types::GroupCursor cursor(key, awaited.part);
  if (!cursor.exists()) return StreamNews::kGroupGone;
  if (!cursor.HasDue()) return std::nullopt;
  // A wrong count only wakes too many consumers, or one after the other.
  const bool is_left = request.MayTake(condition, awaited, cursor.LagByCounters().value_or(1));
  return is_left ? std::optional(StreamNews::kEntries) : std::nullopt;
}

// This runs for every waiting reader whenever the stream changes, so it avoids a scan if it can.
bool HasEntriesAfter(const StreamKey& key, StreamId after) {
  if (key.type() != types::KeyType::kStream || key.State().last_id <= after) return false;
  return key.FirstId(StreamRange::After(after)) != StreamId();
}

void ReplyNews(CommandContext& context, StreamNews news, std::string_view name) {
  context.reply.BulkString(std::string(1, static_cast<char>(news)).append(name));
}

void ReplyToReader(CommandContext& context, const StreamKey& key, std::string_view name, StreamId after,
                   uint64_t count) {
  // Only XREAD itself records that the client caches the key.
  if (context.request.tracker.caches) return ReplyNews(context, StreamNews::kEntries, name);
  if (context.request.traits.blocks) return context.reply.Raw(replication::Request::kRunUnblocked);
  context.reply.resp3() ? context.reply.Map(1) : context.reply.Array(1);
  BeginStreamReply(&context.reply, name);
  ReplyEntries(context, key, StreamRange::After(after), count);
}

}  // namespace

void CheckStream(CommandContext& context) {
  StreamKey key = StreamAt(context, 1);
  const auto group = context.argc() > 3 ? std::optional(context.arg(3)) : std::nullopt;
  if (!CanRead(context, &key, context.arg(1), context.arg(2), group)) return;
  if (context.arg(2) != "$") return context.reply.BulkString(context.arg(2));
  context.reply.BulkString((key.exists() ? key.State().last_id : StreamId()).ToText());
}

std::string GroupCondition(std::string_view key, std::string_view group) {
  std::string condition(kGroupConditionTag);
  Encoder out(&condition);
  out.PutBytes(key);
  out.PutBytes(group);
  return condition;
}

std::string ReaderCondition(std::string_view key, StreamId after, uint64_t count, std::string_view place) {
  std::string condition(kReaderConditionTag);
  Encoder(&condition).PutBytes(key);
  after.AppendTo(&condition);
  Encoder(&condition).PutVarint(count);
  return condition.append(place);
}

replication::Awaited AwaitedInCondition(std::string_view condition) {
  Decoder in(condition);
  const bool is_group = in.GetRaw(kGroupConditionTag.size()) == kGroupConditionTag;
  return {in.GetBytes(), is_group ? in.GetBytes() : std::string_view()};
}

void StreamReady(CommandContext& context) {
  for (size_t i = replication::Request::kBlockedKeys; i < context.argc(); ++i) {
    Decoder in(context.arg(i));
    const bool is_group = in.GetRaw(kGroupConditionTag.size()) == kGroupConditionTag;
    const std::string_view name = in.GetBytes();
    StreamKey key(&context.transaction, context.db(), name);
    if (is_group) {
      if (const auto news = NewsForGroup(context.request, context.arg(i), &key))
        return ReplyNews(context, *news, name);
    } else if (const auto after = StreamId::FromBytes(in.GetRaw(StreamId::kBytes));
               HasEntriesAfter(key, after)) {
      return ReplyToReader(context, key, name, after, in.GetVarint());
    }
  }
}

std::span<const CommandSpec> StreamReadCommands() {
  static constexpr std::string_view kStreamReadCost = "O(K+N) with K keys and N entries returned";
  static constexpr CommandSpec kSpecs[] = {
      Command("xread", -4, kReadonly | kBlocking | kMovableKeys, XRead<false>)
          .Keys({}, "RO access")
          .Routing(RoutingPolicy::kStreams)
          .Syntax("[COUNT count:i] [BLOCK milliseconds:i] STREAMS (streams=key... id...)")
          .Docs("stream", "5.0.0", kStreamReadCost,
                "The entries after given IDs in one or more streams; can wait for them"),
      Command("xreadgroup", -7, kWrite | kBlocking | kMovableKeys, XRead<true>)
          .Keys({}, "RO access")
          .Routing(RoutingPolicy::kStreams)
          .CountsLookups()
          .Syntax("GROUP (group_consumer=group consumer) [COUNT count:i] [BLOCK milliseconds:i] "
                  "[CLAIM min-idle-time:i] [NOACK] STREAMS (streams=key... id...)")
          .Docs("stream", "5.0.0", kStreamReadCost,
                "Delivers new or pending entries to a consumer of a group; can wait for new ones"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
