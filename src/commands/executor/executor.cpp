#include "orrery/commands/executor.h"

#include <algorithm>
#include <utility>

#include "commands/batches/batch_requests.h"
#include "commands/batches/key_version.h"
#include "commands/batches/script_session.h"
#include "commands/batches/slot_batch.h"
#include "commands/handlers/fetch_commands.h"
#include "commands/handlers/internal_commands.h"
#include "commands/handlers/keys/eviction.h"
#include "commands/handlers/keys/slot_digest.h"
#include "commands/handlers/keys/sort_commands.h"
#include "commands/handlers/streams/stream_read_commands.h"
#include "commands/handlers/strings/string_set_commands.h"
#include "commands/replay/replay_request.h"
#include "commands/table/error_texts.h"
#include "orrery/commands/command_keys.h"
#include "orrery/commands/command_table.h"
#include "orrery/commands/debug_commands.h"

namespace orrery::commands {
namespace {

// Which arguments of an internal request are keys that a client uses.
enum class UsedKeys : uint8_t { kNone, kFirst, kEach };

struct Runnable {
  Handler handler = nullptr;
  const CommandSpec* spec = nullptr;  // nullptr for an internal request
  // The request carries or prepares other commands. Only those count as the client's reads.
  bool is_for_batch = false;
  UsedKeys used_keys = UsedKeys::kNone;
  bool is_fast = true;  // see CommandExecutor::IsFast
  // Other replies have their own limits.
  bool limits_reply = false;
  bool counts_lookups = false;
};

Runnable RunnableOf(InternalRequest kind) {
  switch (kind) {
    case InternalRequest::kBatch:
      return {.handler = RunSlotBatch, .is_for_batch = true, .limits_reply = true};
    case InternalRequest::kWatch:
      return {.handler = WatchKey, .is_for_batch = true};
    case InternalRequest::kReplay:
      return {.handler = RunReplay, .is_for_batch = true};
    case InternalRequest::kFetch:
      return {.handler = FetchRows, .used_keys = UsedKeys::kEach, .is_fast = false, .limits_reply = true};
    case InternalRequest::kPick:
      return {.handler = PickRows, .limits_reply = true};
    case InternalRequest::kFetchEnd:
      return {FetchListEnd};
    case InternalRequest::kMembers:
      return {.handler = FetchMembers, .used_keys = UsedKeys::kFirst, .limits_reply = true};
    case InternalRequest::kSources:
      return {.handler = FetchSources, .used_keys = UsedKeys::kFirst, .is_fast = false, .limits_reply = true};
    case InternalRequest::kSortPage:
      return {.handler = FinishSortPage, .is_fast = false, .limits_reply = true, .counts_lookups = true};
    case InternalRequest::kCount:
      return {CountElements};
    case InternalRequest::kDrop:
      return {DropRows};
    case InternalRequest::kMaySet:
      return {MaySetAll};
    case InternalRequest::kReady:
      return {FindReadyKey};
    case InternalRequest::kStreamReady:
      return {StreamReady};
    case InternalRequest::kLeave:
    case InternalRequest::kRecall:
      return {ConfirmArrival};
    case InternalRequest::kCheckStream:
      return {CheckStream};
    case InternalRequest::kScan:
      return {ScanSlot};
    case InternalRequest::kFlush:
      return {FlushSlot};
    case InternalRequest::kPurge:
      return {PurgeSlot};
    case InternalRequest::kEvict:
      return {EvictKeys};
    case InternalRequest::kExport:
      return {ExportKeys};
    case InternalRequest::kDatabases:
      return {ListDatabases};
    case InternalRequest::kDigestSlot:
      return {DigestSlot};
    case InternalRequest::kDigestValue:
      return {DigestValueCommand().handler};
    case InternalRequest::kObject:
      return {DescribeObjectCommand().handler};
  }
  return {};
}

Runnable Find(const replication::Request& request) {
  if (const auto kind = replication::FindInternalRequest(request.args[0])) return RunnableOf(*kind);
  const std::string_view names[2] = {request.args[0],
                                     request.args.size() > 1 ? request.args[1] : std::string_view()};
  const CommandSpec* parent = nullptr;
  const CommandSpec* spec = CommandTable::Get().Lookup(Args(names, request.args.size() > 1 ? 2 : 1), &parent);
  if (spec == nullptr) return {};
  return {
      .handler = spec->handler, .spec = spec, .limits_reply = true, .counts_lookups = spec->counts_lookups};
}

bool IsTooNew(const CommandSpec& spec, const replication::Request& request, uint32_t feature_level) {
  const auto count = static_cast<int>(request.args.size());
  // An entry node of a later release may pass on more arguments than our handler reads.
  if (spec.arity > 0 && count > spec.arity && !spec.takes_encoding_limits) return true;
  return NeedsHigherLevel(spec, request.args, feature_level);
}

// As in Redis, CLIENT NO-TOUCH spares only the keys that a command reads.
[[gnu::noinline]] void RunAndNoteUses(const Runnable& command, KeyUsage* usage, CommandContext& context) {
  context.usage = usage;
  command.handler(context);
  const replication::Request& request = context.request;
  const bool is_write = command.spec != nullptr && (command.spec->flags & kWrite) != 0;
  if (request.no_touch && !is_write) return;
  if (command.used_keys == UsedKeys::kFirst) NoteUse(context, context.arg(1), is_write);
  for (size_t i = 1; command.used_keys == UsedKeys::kEach && i < context.argc(); ++i)
    NoteUse(context, context.arg(i), is_write);
  if (command.spec == nullptr || !command.spec->uses_keys) return;
  const auto args = ViewsOf(request.args);
  for (CallKeyWalk walk(*command.spec, args); walk.valid(); walk.Next()) {
    const std::string_view key = args[walk.position()];
    if (command.spec->routing == RoutingPolicy::kOneKey || SlotOf(key) == request.slot)
      NoteUse(context, key, is_write);
  }
}

}  // namespace

void Executor::Execute(const replication::Request& request, storage::Transaction* transaction,
                       std::string* reply) {
  resp::ReplyWriter writer(reply, static_cast<resp::Protocol>(request.resp));
  const size_t start = writer.Position();
  const bool has_own_transaction = transaction->command_index() == 0;
  const auto grow_reply = [&writer, breaks = transaction->context().breaks] {
    writer.GrowIfNearlyFull([breaks](size_t bytes) { breaks->AfterRow(bytes); });
  };
  const absl::FunctionRef<void()> after_break = grow_reply;
  const auto* const of_outer_command = transaction->AfterEachBreak(&after_break);
  Run(request, transaction, writer);
  transaction->AfterEachBreak(of_outer_command);
  if (!writer.has_overflowed()) return;
  // The client would never see what it has popped.
  const bool is_undone = has_own_transaction && transaction->changed();
  if (is_undone) transaction->Discard();
  const auto error = is_undone ? replication::ReplyWouldBeTooLarge : replication::ReplyTooLarge;
  *reply = reply->substr(0, start) + error(ReplyLimitOf(request)).reply;
}

bool Executor::TryRead(const replication::Request& request, storage::Transaction* transaction,
                       std::string* reply) {
  const KeyspaceCounts before = counts_;
  resp::ReplyWriter writer(reply, static_cast<resp::Protocol>(request.resp));
  Run(request, transaction, writer);
  if (transaction->status().ok() && !transaction->changed() && !writer.has_overflowed()) return true;
  counts_ = before;
  return false;
}

void Executor::Run(const replication::Request& request, storage::Transaction* transaction,
                   resp::ReplyWriter& writer) {
  const Runnable command = Find(request);
  if (command.limits_reply) writer.LimitTo(ReplyLimitOf(request));
  // An unknown command can only come from a newer node.
  if (command.handler == nullptr) return writer.Error(kUnknownRequest);
  if (command.spec != nullptr && IsTooNew(*command.spec, request, transaction->context().feature_level))
    return writer.Error(kTooNewError);
  const bool counts_lookups = command.counts_lookups && !request.is_guess;
  CommandContext context{
      request, *transaction, writer, counts_lookups ? &counts_ : nullptr, DatabasesOf(request),
      this,    scripts_};
  if (command.is_for_batch || request.is_guess) return command.handler(context);
  if (request.tracker.caches && on_cached_read_) ReportReads(request, command.spec);
  usage_ == nullptr ? command.handler(context) : RunAndNoteUses(command, usage_, context);
  counts_.expired += transaction->expired_keys();
}

void Executor::ReportReads(const replication::Request& request, const CommandSpec* spec) const {
  if (spec != nullptr ? (spec->flags & kReadonly) == 0 : request.traits.writes) return;
  const auto args = ViewsOf(request.args);
  const auto report = [&](std::string_view key) {
    if (SlotOf(key) == request.slot) on_cached_read_(request, key);
  };
  if (spec == nullptr) {
    // Any argument may be a key. Reporting too much does no harm.
    std::for_each(args.begin() + 1, args.end(), report);
  } else {
    for (CallKeyWalk walk(*spec, args); walk.valid(); walk.Next()) report(args[walk.position()]);
  }
}

bool Executor::IsFast(const replication::Request& request) const {
  const Runnable command = Find(request);
  if (command.spec == nullptr) return command.is_fast;
  if (command.spec->long_call_argc != 0 && request.args.size() >= command.spec->long_call_argc) return false;
  const MoveKind moves = command.spec->moves;
  return (command.spec->flags & kFast) != 0 || request.traits.blind || moves == MoveKind::kListEnd ||
         moves == MoveKind::kListTail;
}

replication::Awaited Executor::AwaitedBy(const replication::Request& request, size_t arg) const {
  const std::string_view awaited = request.args[arg];
  return IsInternalRequest(InternalRequest::kStreamReady, request) ? AwaitedInCondition(awaited)
                                                                   : replication::Awaited{awaited};
}

bool Executor::MayComputeLong(const replication::Request& request) const {
  return EqualsIgnoringCase(request.args[0], "lcs");
}

bool Executor::ReadsWholeKeys(const replication::Request& request) const {
  return IsInternalRequest(InternalRequest::kExport, request);
}

}  // namespace orrery::commands
