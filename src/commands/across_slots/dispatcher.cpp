#include "orrery/commands/dispatcher.h"

#include "commands/across_slots/blocking_operation.h"
#include "commands/across_slots/first_of_operation.h"
#include "commands/across_slots/gather_operation.h"
#include "commands/across_slots/keyspace_commands.h"
#include "commands/across_slots/operation.h"
#include "commands/across_slots/request_builder.h"
#include "commands/across_slots/set_all_operation.h"
#include "commands/across_slots/slot_split.h"
#include "commands/across_slots/sort_operation.h"
#include "commands/across_slots/split_operation.h"
#include "commands/across_slots/stream_read_operation.h"
#include "commands/across_slots/transaction_scope.h"
#include "orrery/commands/command_command.h"

namespace orrery::commands {
namespace {

/// Detects an MSET whose last key has no value.
bool LacksLastValue(const CommandSpec& spec, size_t argc) {
  const KeyRange& range = spec.keys;
  if (range.last >= 0 || range.step <= 1) return false;
  return (argc - static_cast<size_t>(range.first)) % static_cast<size_t>(range.step) != 0;
}

std::optional<SlotId> SlotOfAllKeys(const CommandSpec& spec, Args args) {
  if (spec.routing != RoutingPolicy::kPatterns) return CommonSlot(spec, args);
  return SortOperation::IsNeeded(spec, args) ? std::nullopt : std::optional(SlotOf(args[1]));
}

void StartAcrossSlots(DispatchEnvironment* environment, const CommandCall& call,
                      const SessionOptions& session, Dispatcher::Done done) {
  const CommandSpec& spec = *call.spec;
  const Args args = call.args;
  RoutingPolicy routing = spec.routing;
  // A blocking command comes here only if it must not wait.
  if (routing == RoutingPolicy::kBlocking)
    routing = spec.moves == MoveKind::kNone ? RoutingPolicy::kFirstOf : RoutingPolicy::kGather;
  switch (routing) {
    case RoutingPolicy::kPatterns:
      return std::make_shared<SortOperation>(environment, session, std::move(done))->Start(spec, args);
    case RoutingPolicy::kFirstOf:
      return std::make_shared<FirstOfOperation>(environment, session, std::move(done))
          ->Start(std::make_shared<PopCall>(spec, args));
    case RoutingPolicy::kAllOrNone:
      return std::make_shared<SetAllOperation>(environment, session, std::move(done))->Start(call);
    case RoutingPolicy::kGather:
      return std::make_shared<GatherOperation>(environment, session, std::move(done))
          ->Start(spec, args, SplitBySlot(spec, args));
    default:
      return std::make_shared<SplitOperation>(environment, session, std::move(done))->Start(call);
  }
}

}  // namespace

uint64_t DispatchEnvironment::NextRandom() {
  uint64_t z = random_state += 0x9e3779b97f4a7c15;
  z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9;
  z = (z ^ (z >> 27)) * 0x94d049bb133111eb;
  return z ^ (z >> 31);
}

Dispatcher::Dispatcher(replication::RequestRouter* router, ClusterAccess* cluster, uint64_t random_seed,
                       replication::Transactions* transactions)
    : environment_{*router, *cluster, random_seed, 0, transactions} {}

void Dispatcher::SetEncodingLimits(const EncodingLimits& limits) {
  environment_.encoding_limits =
      limits == EncodingLimits() ? std::vector<std::string>() : ToArguments(limits);
}

bool Dispatcher::RunsAlone(const CommandSpec& spec) {
  return spec.routing == RoutingPolicy::kCluster || spec.routing == RoutingPolicy::kBlocking;
}

bool Dispatcher::RunsAlone(const CommandSpec& spec, Args args, AtomicCommands setting) {
  if (spec.routing == RoutingPolicy::kOneKey || spec.routing == RoutingPolicy::kServer) return false;
  if (spec.routing == RoutingPolicy::kStreams) return StreamReadOperation::IsNeeded(spec, args);
  if (RunsAlone(spec)) return true;
  const bool may_take_rounds =
      spec.routing == RoutingPolicy::kGather || spec.routing == RoutingPolicy::kFirstOf ||
      spec.routing == RoutingPolicy::kPatterns || spec.routing == RoutingPolicy::kAllOrNone ||
      IsAtomicAcrossSlots(spec, args, setting) || PartsOperation::MayTakeRounds(args);
  return may_take_rounds && !SlotOfAllKeys(spec, args);
}

bool Dispatcher::ReadsSeveralSlots(const CommandSpec& spec, Args args) {
  const bool splits = spec.routing == RoutingPolicy::kSum || spec.routing == RoutingPolicy::kEach;
  return splits && (spec.flags & kWrite) == 0 && args.size() > 2 && !CommonSlot(spec, args);
}

std::optional<SlotId> Dispatcher::SoleSlot(const CommandSpec& spec, Args args) {
  if (spec.handler == nullptr || spec.takes_encoding_limits) return std::nullopt;
  if (const auto slot = SlotOfOneKey(spec, args)) return slot;
  return LacksLastValue(spec, args.size()) ? std::nullopt : SlotOfAllKeys(spec, args);
}

void Dispatcher::Dispatch(const SessionOptions& session, Args args, Done done) {
  const Resolved found = CommandTable::Get().Resolve(args);
  if (found) return Dispatch(*found.command, session, args, std::move(done));
  AnswerError(found.error, std::move(done));
}

void Dispatcher::Dispatch(const CommandSpec& spec, const SessionOptions& session, Args args, Done done,
                          const SharedStringsPtr& shared, std::optional<SlotId> slot_of_one_key) {
  if (spec.level_of_call != nullptr && NeedsHigherLevel(spec, args, environment_.cluster.FeatureLevel()))
    return AnswerError(kTooNewError, std::move(done));
  if (spec.names_database && session.databases == 0) {
    SessionOptions with_databases = session;
    with_databases.databases = environment_.databases;
    return Dispatch(spec, with_databases, args, std::move(done));
  }
  switch (spec.routing) {
    case RoutingPolicy::kServer:
      return AnswerHelp(session, args, std::move(done));
    case RoutingPolicy::kCluster:
      return RunKeyspaceCommand(&environment_, spec, session, args, std::move(done));
    case RoutingPolicy::kOneKey:
      return SubmitOne(spec, session, slot_of_one_key ? *slot_of_one_key : *SlotOfOneKey(spec, args), args,
                       std::move(done), shared);
    case RoutingPolicy::kStreams:
      if (!StreamReadOperation::IsNeeded(spec, args))
        return DispatchKeys(spec, session, args, std::move(done), shared);
      [[fallthrough]];
    case RoutingPolicy::kBlocking:
      return Block(spec, session, args, nullptr, std::move(done));
    default:
      return DispatchKeys(spec, session, args, std::move(done), shared);
  }
}

void Dispatcher::Block(const CommandSpec& spec, const SessionOptions& session, Args args,
                       std::shared_ptr<BlockedCall> blocked, Done done) {
  if (spec.routing == RoutingPolicy::kStreams) {
    return std::make_shared<StreamReadOperation>(&environment_, session, std::move(done))
        ->Start(spec, args, /*may_wait=*/true, std::move(blocked));
  }
  std::make_shared<BlockingOperation>(&environment_, session, std::move(done))
      ->Start(spec, args, std::move(blocked));
}

void Dispatcher::DispatchWithoutWaiting(const CommandSpec& spec, const SessionOptions& session, Args args,
                                        Done done, const SharedStringsPtr& shared) {
  if (spec.routing == RoutingPolicy::kStreams) {
    return std::make_shared<StreamReadOperation>(&environment_, session, std::move(done))
        ->Start(spec, args, /*may_wait=*/false, nullptr);
  }
  if (spec.routing != RoutingPolicy::kBlocking) return Dispatch(spec, session, args, std::move(done), shared);
  DispatchKeys(spec, session, args, std::move(done));
}

void Dispatcher::DispatchKeys(const CommandSpec& spec, const SessionOptions& session, Args args, Done done,
                              const SharedStringsPtr& shared) {
  if (LacksLastValue(spec, args.size())) return AnswerError(WrongArityText(spec.name), std::move(done));
  if (const auto slot = SlotOfAllKeys(spec, args))
    return SubmitOne(spec, session, *slot, args, std::move(done), shared);
  RunAcrossSlots(&environment_, {&spec, args, shared}, session, StartAcrossSlots, std::move(done));
}

void Dispatcher::SubmitOne(const CommandSpec& spec, const SessionOptions& session, SlotId slot, Args args,
                           Done&& done, const SharedStringsPtr& shared) {
  constexpr size_t kLongBytes = size_t{1} << 20;  // slow to copy
  const size_t copied_bytes = shared == nullptr ? TotalBytes(args) : 0;
  replication::PendingPtr pending = replication::MakePending(
      [&] { return replication::Request(session, slot); },
      [done = std::move(done)](replication::Response&& response) { done(TakeReply(std::move(response))); });
  const auto fill = [&] { SetCommand(spec, args, &pending->request, shared); };
  copied_bytes < kLongBytes ? fill() : environment_.cluster.RunStep(copied_bytes, fill);
  if (spec.takes_encoding_limits) {
    for (const std::string& limits : environment_.encoding_limits) pending->request.args.Append(limits);
  }
  environment_.router.Route(std::move(pending));
}

/// A HELP subcommand needs neither keys nor node state.
void Dispatcher::AnswerHelp(const SessionOptions& session, Args args, Done done) {
  const CommandSpec* container = nullptr;
  const CommandSpec* spec = CommandTable::Get().Lookup(args, &container);
  std::string reply;
  resp::ReplyWriter writer(&reply, static_cast<resp::Protocol>(session.resp));
  if (spec != nullptr && spec->is_help) {
    WriteHelp(*container, &writer);
  } else {
    writer.Error("ERR this node cannot run the command");
  }
  AnswerLater(std::move(reply), std::move(done));
}

void Dispatcher::AnswerError(std::string_view error, Done done) {
  std::string reply;
  resp::ReplyWriter(&reply).Error(error);
  AnswerLater(std::move(reply), std::move(done));
}

void Dispatcher::AnswerLater(std::string reply, Done done) {
  environment_.cluster.Post([reply = std::move(reply), done = std::move(done)] { done(reply); });
}

}  // namespace orrery::commands
