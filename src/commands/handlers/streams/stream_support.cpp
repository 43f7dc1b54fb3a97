#include "commands/handlers/streams/stream_support.h"

#include <algorithm>
#include <string>

namespace orrery::commands {

bool StreamExists(CommandContext& context, const StreamKey& key) {
  if (!IsStream(context, key)) return false;
  return key.exists() || (context.reply.Error(kNoSuchKey), false);
}

bool MayCreateStream(CommandContext& context) {
  if (context.Supports(kStreamsLevel)) return true;
  context.reply.Error("ERR Streams are not available until all nodes are upgraded");
  return false;
}

bool GroupExists(CommandContext& context, const StreamKey& key, const ConsumerGroup& group) {
  if (!IsStream(context, key)) return false;
  if (group.exists()) return true;
  context.reply.Error("NOGROUP No such key '" + std::string(context.arg(1)) + "' or consumer group '" +
                      std::string(context.arg(2)) + "'");
  return false;
}

bool GroupOfSubcommandExists(CommandContext& context, const ConsumerGroup& group) {
  if (group.exists()) return true;
  context.reply.Error("NOGROUP No such consumer group '" + std::string(context.arg(3)) + "' for key name '" +
                      std::string(context.arg(2)) + "'");
  return false;
}

void ReplyBadSubcommand(CommandContext& context, std::string_view container) {
  context.reply.Error("ERR unknown subcommand or wrong number of arguments for '" +
                      std::string(context.arg(1)) + "'. Try " + std::string(container) + " HELP.");
}

std::optional<StreamId> IdArg(CommandContext& context, size_t arg) {
  const auto id = StreamId::Parse(context.arg(arg));
  if (!id) context.reply.Error(kBadStreamId);
  return id;
}

std::optional<std::vector<StreamId>> IdArgs(CommandContext& context, size_t first_arg) {
  std::vector<StreamId> ids;
  for (size_t i = first_arg; i < context.argc(); ++i) {
    const auto id = IdArg(context, i);
    if (!id) return std::nullopt;
    ids.push_back(*id);
  }
  return ids;
}

std::optional<StreamId> BoundArg(CommandContext& context, size_t arg, bool is_end) {
  const std::string_view text = context.arg(arg);
  if (text == "-") return StreamId();
  if (text == "+") return StreamId::Max();
  const bool excludes = text.starts_with('(');
  auto id = StreamId::Parse(text.substr(excludes ? 1 : 0), is_end ? UINT64_MAX : 0);
  if (!id) return context.reply.Error(kBadStreamId), std::nullopt;
  if (excludes) id = is_end ? id->Previous() : id->Next();
  if (!id)
    context.reply.Error(is_end ? "ERR invalid end ID for the interval"
                               : "ERR invalid start ID for the interval");
  return id;
}

std::optional<StreamRange> IdRangeArgs(CommandContext& context, size_t start_arg, size_t end_arg) {
  const auto first = BoundArg(context, start_arg, /*is_end=*/false);
  if (!first) return std::nullopt;
  const auto last = BoundArg(context, end_arg, /*is_end=*/true);
  if (!last) return std::nullopt;
  return StreamRange{*first, *last};
}

void TouchConsumer(CommandContext& context, std::string_view key, ConsumerGroup* group,
                   std::string_view consumer, bool is_active) {
  // Consumers poll in tight loops, and each new time is a write to all homes.
  constexpr int64_t kSeenStepMs = 100;
  const auto old = group->ActivityOf(consumer);
  if (old && !is_active && MsSince(context, old->seen_ms) < kSeenStepMs) return;
  ConsumerGroup::Activity activity = old.value_or(ConsumerGroup::Activity());
  activity.seen_ms = context.transaction.wall_ms();
  if (is_active) activity.active_ms = activity.seen_ms;
  group->SetActivity(consumer, activity);
  if (!old) context.Notify(KeyEventClass::kStream, "xgroup-createconsumer", key);
}

int64_t MsSince(const CommandContext& context, uint64_t unix_ms) {
  const uint64_t now_ms = context.transaction.wall_ms();
  return static_cast<int64_t>(now_ms - std::min(now_ms, unix_ms));
}

namespace {

void ReplyIdAndFields(resp::ReplyWriter* reply, StreamId id, std::optional<std::string_view> fields) {
  reply->BulkString(id.ToText());
  if (!fields) return reply->NullArray();
  Decoder in(*fields);
  const uint64_t count = in.GetCount();
  reply->Array(count);
  for (uint64_t i = 0; i < count; ++i) reply->BulkString(in.GetBytes());
}

}  // namespace

void ReplyEntry(resp::ReplyWriter* reply, StreamId id, std::optional<std::string_view> fields) {
  reply->Array(2);
  ReplyIdAndFields(reply, id, fields);
}

void ReplyClaimedEntry(resp::ReplyWriter* reply, StreamId id, std::string_view fields, int64_t idle_ms,
                       uint64_t deliveries) {
  reply->Array(4);
  ReplyIdAndFields(reply, id, fields);
  reply->Integer(idle_ms);
  reply->Integer(static_cast<int64_t>(deliveries));
}

uint64_t ReplyEntries(CommandContext& context, const StreamKey& key, StreamRange range, uint64_t count,
                      bool reverse) {
  const size_t start = context.reply.Position();
  uint64_t written = 0;
  const StreamKey::Visitor write = [&](StreamId id, std::string_view fields) {
    ReplyEntry(&context.reply, id, fields);
    return ++written < count && !context.reply.has_overflowed();
  };
  reverse ? key.Descend(range, write) : key.Ascend(range, write);
  context.reply.InsertArray(start, written, BreaksInPieces(context));
  return written;
}

}  // namespace orrery::commands
