#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "commands/handlers/handler_support.h"
#include "orrery/types/consumer_group.h"

namespace orrery::commands {

// What the stream commands share. A function that returns false or nullopt has replied with an error.

using types::ConsumerGroup;
using types::PendingEntry;
using types::StreamId;
using types::StreamKey;
using types::StreamRange;

inline constexpr std::string_view kBadStreamId = "ERR Invalid stream ID specified as stream command argument";

inline StreamKey StreamAt(CommandContext& context, size_t arg) {
  return {&context.transaction, context.db(), context.arg(arg)};
}
/// Also accepts a missing key.
inline bool IsStream(CommandContext& context, const StreamKey& key) {
  return TypeFits(context, key, types::KeyType::kStream);
}
bool StreamExists(CommandContext& context, const StreamKey& key);
/// False while a member runs a version without streams.
bool MayCreateStream(CommandContext& context);
/// For commands whose first two arguments are a key and a group.
bool GroupExists(CommandContext& context, const StreamKey& key, const ConsumerGroup& group);
/// For subcommands whose first two arguments are a key and a group.
bool GroupOfSubcommandExists(CommandContext& context, const ConsumerGroup& group);
void ReplyBadSubcommand(CommandContext& context, std::string_view container);

std::optional<StreamId> IdArg(CommandContext& context, size_t arg);
/// Parses all arguments from this one on.
std::optional<std::vector<StreamId>> IdArgs(CommandContext& context, size_t first_arg);
/// One end of a range: an ID, "-", "+", or "(" and an ID to exclude.
std::optional<StreamId> BoundArg(CommandContext& context, size_t arg, bool is_end);
std::optional<StreamRange> IdRangeArgs(CommandContext& context, size_t start_arg, size_t end_arg);

/// Marks the consumer as seen now, and creates it if necessary. is_active: it has got entries.
void TouchConsumer(CommandContext& context, std::string_view key, ConsumerGroup* group,
                   std::string_view consumer, bool is_active);
/// 0 for a time in the future, which another node's clock may have given.
int64_t MsSince(const CommandContext& context, uint64_t unix_ms);

/// A deleted entry has no fields.
void ReplyEntry(resp::ReplyWriter* reply, StreamId id, std::optional<std::string_view> fields);
/// For XREADGROUP with CLAIM, which also tells of the earlier deliveries.
void ReplyClaimedEntry(resp::ReplyWriter* reply, StreamId id, std::string_view fields, int64_t idle_ms,
                       uint64_t deliveries);
/// Replies with an array of up to `count` entries, which must be at least 1. Returns their number.
uint64_t ReplyEntries(CommandContext& context, const StreamKey& key, StreamRange range, uint64_t count,
                      bool reverse = false);

}  // namespace orrery::commands
