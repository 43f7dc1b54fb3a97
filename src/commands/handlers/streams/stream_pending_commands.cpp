// Commands on the pending entries of a consumer group: XACK, XPENDING, XCLAIM and XAUTOCLAIM.

#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "commands/handlers/streams/stream_support.h"
#include "commands/table/command_families.h"

namespace orrery::commands {
namespace {

// XACK key group id [id...]
void XAck(CommandContext& context) {
  StreamKey key = StreamAt(context, 1);
  if (!IsStream(context, key)) return;
  ConsumerGroup group(&key, context.arg(2));
  if (!group.exists()) return context.reply.Integer(0);
  const auto ids = IdArgs(context, 3);
  if (!ids) return;
  int64_t acknowledged = 0;
  for (const StreamId id : *ids) acknowledged += group.Acknowledge(id) ? 1 : 0;
  context.reply.Integer(acknowledged);
}

// ---- XPENDING ----

struct PendingFilter {
  int64_t min_idle_ms = 0;
  StreamRange range;
  int64_t count = 0;
  std::optional<std::string_view> consumer;
};

bool ParsePendingFilter(CommandContext& context, PendingFilter* filter) {
  if (context.argc() < 6 || context.argc() > 9) return context.reply.Error(kSyntaxError), false;
  size_t start = 3;
  if (Is(context.arg(3), "idle")) {
    const auto idle_ms = IntegerArg(context, 4);
    if (!idle_ms) return false;
    if (context.argc() < 8) return context.reply.Error(kSyntaxError), false;
    filter->min_idle_ms = *idle_ms;
    start += 2;
  }
  const auto count = IntegerArg(context, start + 2);
  if (!count) return false;
  const auto range = IdRangeArgs(context, start, start + 1);
  if (!range) return false;
  filter->count = *count;
  filter->range = *range;
  if (start + 3 < context.argc()) filter->consumer = context.arg(start + 3);
  return true;
}

void ReplyPendingSummary(resp::ReplyWriter* reply, const ConsumerGroup& group) {
  const uint64_t total = group.PendingCount();
  reply->Array(4);
  reply->Integer(static_cast<int64_t>(total));
  if (total == 0) {
    reply->Null();
    reply->Null();
    return reply->NullArray();
  }
  const StreamRange range = group.PendingRange();
  reply->BulkString(range.first.ToText());
  reply->BulkString(range.last.ToText());
  const size_t start = reply->Position();
  size_t owners = 0;
  group.VisitPendingCounts([&](const std::string& consumer, uint64_t count) {
    reply->Array(2);
    reply->BulkString(consumer);
    reply->BulkInteger(static_cast<int64_t>(count));
    ++owners;
  });
  reply->InsertArray(start, owners);
}

// XPENDING key group [[IDLE min-idle-time] start end count [consumer]]
void XPending(CommandContext& context) {
  PendingFilter filter;
  if (context.argc() > 3 && !ParsePendingFilter(context, &filter)) return;
  StreamKey key = StreamAt(context, 1);
  const ConsumerGroup group(&key, context.arg(2));
  if (!GroupExists(context, key, group)) return;
  if (context.argc() == 3) return ReplyPendingSummary(&context.reply, group);
  if (filter.count <= 0) return context.reply.Array(0);
  const size_t start = context.reply.Position();
  int64_t written = 0;
  const auto write = [&](const PendingEntry& pending) {
    const int64_t idle_ms = MsSince(context, pending.delivered_ms);
    if (idle_ms < filter.min_idle_ms) return true;
    context.reply.Array(4);
    context.reply.BulkString(pending.id.ToText());
    context.reply.BulkString(pending.consumer);
    context.reply.Integer(idle_ms);
    context.reply.Integer(static_cast<int64_t>(pending.deliveries));
    return ++written < filter.count;
  };
  filter.consumer ? group.VisitPendingOf(*filter.consumer, filter.range, write)
                  : group.VisitPending(filter.range, write);
  context.reply.InsertArray(start, static_cast<size_t>(written), BreaksInPieces(context));
}

// ---- claiming ----

struct ClaimOptions {
  int64_t min_idle_ms = 0;
  int64_t idle_ms = 0;      // of the entries afterwards
  int64_t deliveries = -1;  // negative: count as usual
  bool force = false;
  bool just_id = false;
  StreamId last_id;
};

bool ClaimNumberArg(CommandContext& context, size_t arg, std::string_view what, int64_t* number) {
  const auto parsed = ParseInteger(context.arg(arg));
  if (!parsed) return context.reply.Error("ERR Invalid " + std::string(what)), false;
  *number = *parsed;
  return true;
}

// Parses an option that has a value.
bool ParseClaimOption(CommandContext& context, size_t arg, ClaimOptions* options) {
  const std::string_view option = arg + 1 < context.argc() ? context.arg(arg) : std::string_view();
  if (Is(option, "idle"))
    return ClaimNumberArg(context, arg + 1, "IDLE option argument for XCLAIM", &options->idle_ms);
  if (Is(option, "retrycount"))
    return ClaimNumberArg(context, arg + 1, "RETRYCOUNT option argument for XCLAIM", &options->deliveries);
  if (Is(option, "time")) {
    int64_t unix_ms = 0;
    if (!ClaimNumberArg(context, arg + 1, "TIME option argument for XCLAIM", &unix_ms)) return false;
    options->idle_ms = unix_ms < 0 ? 0 : MsSince(context, static_cast<uint64_t>(unix_ms));
    return true;
  }
  if (!Is(option, "lastid"))
    return context.reply.Error("ERR Unrecognized XCLAIM option '" + std::string(context.arg(arg)) + "'"),
           false;
  const auto id = IdArg(context, arg + 1);
  options->last_id = id.value_or(StreamId());
  return id.has_value();
}

bool ParseClaim(CommandContext& context, std::vector<StreamId>* ids, ClaimOptions* options) {
  if (!ClaimNumberArg(context, 4, "min-idle-time argument for XCLAIM", &options->min_idle_ms)) return false;
  size_t i = 5;
  for (; i < context.argc(); ++i) {
    const auto id = StreamId::Parse(context.arg(i));
    if (!id) break;
    ids->push_back(*id);
  }
  for (; i < context.argc(); ++i) {
    if (Is(context.arg(i), "force")) {
      options->force = true;
    } else if (Is(context.arg(i), "justid")) {
      options->just_id = true;
    } else if (!ParseClaimOption(context, i++, options)) {
      return false;
    }
  }
  return true;
}

// Gives entries to the consumer in argument 3, and collects them for the reply.
class Claimer {
 public:
  Claimer(CommandContext* context, const StreamKey* key, ConsumerGroup* group, const ClaimOptions& options)
      : context_(*context), key_(*key), group_(*group), options_(options) {}

  // old: nullopt if the entry is not pending.
  void Claim(StreamId id, const std::optional<PendingEntry>& old) {
    if (!key_.Contains(id)) {
      if (!group_.cursor().MayLackDeliveredEntries() && group_.Acknowledge(id)) deleted_.push_back(id);
      return;
    }
    if (old ? MsSince(context_, old->delivered_ms) < options_.min_idle_ms : !options_.force) return;
    PendingEntry pending{id, std::string(context_.arg(3)), context_.transaction.wall_ms(),
                         old ? old->deliveries : 1};
    if (options_.idle_ms > 0 && std::cmp_less_equal(options_.idle_ms, pending.delivered_ms))
      pending.delivered_ms -= static_cast<uint64_t>(options_.idle_ms);
    if (!options_.just_id) ++pending.deliveries;
    if (options_.deliveries >= 0) pending.deliveries = static_cast<uint64_t>(options_.deliveries);
    old ? group_.UpdatePending(pending) : group_.AddPending(pending);
    claimed_.push_back(id);
  }

  void Finish() { TouchConsumer(context_, context_.arg(1), &group_, context_.arg(3), !claimed_.empty()); }

  size_t changed() const { return claimed_.size() + deleted_.size(); }
  void ReplyClaimed() const {
    if (options_.just_id) return ReplyIds(claimed_);
    context_.reply.Array(claimed_.size());
    for (const StreamId id : claimed_) ReplyEntry(&context_.reply, id, key_.Find(id));
  }
  // Those that were pending, but are no longer in the stream.
  void ReplyDeleted() const { ReplyIds(deleted_); }

 private:
  void ReplyIds(const std::vector<StreamId>& ids) const {
    context_.reply.Array(ids.size());
    for (const StreamId id : ids) {
      context_.reply.BulkString(id.ToText());
      context_.transaction.MayTakeBreak();
    }
  }

  CommandContext& context_;
  const StreamKey& key_;
  ConsumerGroup& group_;
  const ClaimOptions options_;
  std::vector<StreamId> claimed_;
  std::vector<StreamId> deleted_;
};

// XCLAIM key group consumer min-idle-time id [id...] [option...]
void XClaim(CommandContext& context) {
  StreamKey key = StreamAt(context, 1);
  ConsumerGroup group(&key, context.arg(2));
  std::vector<StreamId> ids;
  ClaimOptions options;
  if (!GroupExists(context, key, group) || !ParseClaim(context, &ids, &options)) return;
  const types::GroupPosition position = group.cursor().position();
  if (options.last_id > position.last_delivered)
    group.cursor().MoveTo({options.last_id, position.entries_read});
  Claimer claimer(&context, &key, &group, options);
  for (const StreamId id : ids) claimer.Claim(id, group.FindPending(id));
  claimer.Finish();
  claimer.ReplyClaimed();
}

bool ParseAutoClaimOptions(CommandContext& context, ClaimOptions* options, uint64_t* count) {
  constexpr int64_t kCountMax = INT64_MAX / 16;  // as in Redis
  for (size_t i = 6; i < context.argc(); ++i) {
    if (Is(context.arg(i), "justid")) {
      options->just_id = true;
      continue;
    }
    if (!Is(context.arg(i), "count") || i + 1 == context.argc())
      return context.reply.Error(kSyntaxError), false;
    const int64_t number = ParseInteger(context.arg(++i)).value_or(0);
    if (number < 1 || number > kCountMax) return context.reply.Error("ERR COUNT must be > 0"), false;
    *count = static_cast<uint64_t>(number);
  }
  return true;
}

// XAUTOCLAIM key group consumer min-idle-time start [COUNT count] [JUSTID]
void XAutoClaim(CommandContext& context) {
  ClaimOptions options;
  uint64_t count = 100;
  if (!ClaimNumberArg(context, 4, "min-idle-time argument for XAUTOCLAIM", &options.min_idle_ms)) return;
  const auto start = BoundArg(context, 5, /*is_end=*/false);
  if (!start || !ParseAutoClaimOptions(context, &options, &count)) return;
  StreamKey key = StreamAt(context, 1);
  ConsumerGroup group(&key, context.arg(2));
  if (!GroupExists(context, key, group)) return;
  uint64_t attempts = 10 * count, idle = 0;
  std::deque<PendingEntry> entries;  // a vector would move them all between two breaks
  group.VisitPending({*start}, [&](const PendingEntry& pending) {
    entries.push_back(pending);
    if (entries.size() > attempts) return false;  // this one is for the cursor
    if (MsSince(context, pending.delivered_ms) >= options.min_idle_ms && ++idle == count)
      attempts = entries.size();
    return true;
  });
  Claimer claimer(&context, &key, &group, options);
  size_t next = 0;
  for (; next < entries.size() && next < attempts && claimer.changed() < count; ++next)
    claimer.Claim(entries[next].id, entries[next]);
  claimer.Finish();
  context.reply.Array(3);
  context.reply.BulkString((next < entries.size() ? entries[next].id : StreamId()).ToText());
  claimer.ReplyClaimed();
  claimer.ReplyDeleted();
}

}  // namespace

std::span<const CommandSpec> StreamPendingCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("xack", -4, kWrite | kFast, XAck)
          .Keys(kFirstKey, "RW update")
          .CountsLookups()
          .Syntax("key group id...")
          .Docs("stream", "5.0.0", "O(1) for each ID", "Acknowledges pending entries"),
      Command("xautoclaim", -6, kWrite | kFast, XAutoClaim)
          .Keys(kFirstKey, "RW delete")
          .MayTakeLongWith(8)
          .CountsLookups()
          .Syntax("key group consumer min-idle-time start [COUNT count:i] [JUSTID]")
          .Tips(kNondeterministic)
          .Docs("stream", "6.2.0", "O(N) with a COUNT of N",
                "Finds idle pending entries and gives them to a consumer"),
      Command("xclaim", -6, kWrite | kFast, XClaim)
          .Keys(kFirstKey, "RW update")
          .CountsLookups()
          .Syntax("key group consumer min-idle-time id... [IDLE ms:i] [TIME unix-time-milliseconds:u] "
                  "[RETRYCOUNT count:i] [FORCE] [JUSTID] [LASTID id]")
          .Tips(kNondeterministic)
          .Docs("stream", "5.0.0", "O(1) for each ID", "Gives pending entries to another consumer"),
      Command("xpending", -3, kReadonly, XPending)
          .Keys(kFirstKey, "RO access")
          .Syntax("key group [filters=[IDLE min-idle-time:i] start end count:i [consumer]]")
          .Tips(kNondeterministic)
          .Docs("stream", "5.0.0", "O(N) with N pending entries examined, or N consumers for the summary",
                "The entries that a group has delivered but not acknowledged"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
