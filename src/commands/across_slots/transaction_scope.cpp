#include "commands/across_slots/transaction_scope.h"

#include <algorithm>

#include "commands/across_slots/read_instants.h"
#include "commands/across_slots/split_operation.h"
#include "orrery/base/marks.h"
#include "orrery/commands/command_keys.h"

namespace orrery::commands {
namespace {

// SORT has the flag even without STORE.
bool Writes(const CommandSpec& spec, Args args) {
  if ((spec.flags & kWrite) == 0) return false;
  return spec.traits_of_call == nullptr || TraitsOf(spec, replication::Arguments(args)).writes;
}

replication::Grouping::Kind GroupingKindOf(const CommandSpec& spec, const replication::Arguments& args) {
  using enum replication::Grouping::Kind;
  if ((spec.flags & kWrite) == 0 || !replication::Grouping::IsSmall(args.size(), args.bytes())) return kAlone;
  if (SplitOperation::IsOneRoundInTransaction(spec, ViewsOf(args))) return kOneRound;
  return spec.moves == MoveKind::kNone ? kRounds : kMove;
}

struct SavedCommand {
  /// REQUIRES: this object lasts until the operation finishes.
  void Start(DispatchEnvironment* environment, const SessionOptions& options, Dispatcher::Done done) const {
    start(environment, {spec, ViewsOf(args), args.shared(), &args}, options, std::move(done));
  }

  SessionOptions session;
  const CommandSpec* spec;
  replication::Arguments args;
  StartOperation start;
  replication::Grouping::OnWithdrawn on_withdrawn = nullptr;
};

replication::Grouping GroupingOf(const SavedCommand& command) {
  const CommandSpec& spec = *command.spec;
  replication::Grouping grouping{.kind = GroupingKindOf(spec, command.args),
                                 .on_withdrawn = command.on_withdrawn};
  DeclareSlots(spec, ViewsOf(command.args), &grouping);
  if (spec.moves != MoveKind::kNone) grouping.slots.resize(1);  // the first key is the source
  return grouping;
}

std::shared_ptr<SavedCommand> Save(const CommandCall& call, const SessionOptions& session,
                                   const StartOperation& start) {
  auto command = std::make_shared<SavedCommand>(SavedCommand{session, call.spec, {}, start});
  command->args.Assign(call.args, call.shared);
  return command;
}

class SingleCommandScope final : public TransactionScope {
 public:
  SingleCommandScope(DispatchEnvironment* outside, replication::Attempt* own_attempt,
                     std::shared_ptr<const SavedCommand> command)
      : TransactionScope(outside, own_attempt), command_(std::move(command)) {
    dispatcher().environment().own_attempt = own_attempt;
  }

  void Start() override {
    if (!SplitOperation::IsOneRoundInTransaction(*command_->spec, ViewsOf(command_->args))) return Run();
    attempt().SubmitLast([this] { Run(); });
  }
  bool MayRunInPlace() const override { return true; }
  bool IsBlind() const override { return command_->spec->traits.blind; }

 private:
  void Run() {
    command_->Start(&dispatcher().environment(), command_->session, [this](std::string reply) {
      IsError(reply) ? attempt().RollBack(std::move(reply)) : attempt().Commit(std::move(reply));
    });
  }

  std::shared_ptr<const SavedCommand> command_;
};

void RunAsTransaction(DispatchEnvironment* environment, const std::shared_ptr<const SavedCommand>& command,
                      bool is_retry, Dispatcher::Done done) {
  using replication::Outcome;
  const auto make_body = [environment, command](replication::Attempt* attempt) {
    return std::make_shared<SingleCommandScope>(environment, attempt, command);
  };
  auto on_response = [environment, command, is_retry,
                      done = std::move(done)](replication::Response response) {
    if (is_retry) {
      // The first transaction may still commit, so no error may claim that nothing was written.
      if (response.outcome != Outcome::kReply || IsError(response.reply)) response = {Outcome::kUnknown, ""};
    } else if (response.outcome == Outcome::kUnknown && command->spec->traits.idempotent) {
      // Like SET, MSET survives the loss of a coordinator. A late first run has the older timestamps.
      return RunAsTransaction(environment, command, /*is_retry=*/true, done);
    } else if (command->spec->traits.blind && CannotBeRead(response)) {
      // Only a home can hold a slot, but MSET must work on a side of a partition that has none.
      ORRERY_MARK("MSET without a transaction");
      return command->Start(environment, AtOneInstant(command->session, environment->cluster),
                            [command, done](std::string reply) { done(std::move(reply)); });
    }
    done(TakeReply(std::move(response)));
  };
  const auto find_grouping = [saved = command.get()] { return GroupingOf(*saved); };
  environment->transactions->Run(command->session, find_grouping, make_body, std::move(on_response));
}

// Starts again if a part is late.
void ReadAtOneInstant(DispatchEnvironment* environment, const std::shared_ptr<const SavedCommand>& command,
                      ReadInstants instants, Dispatcher::Done done) {
  SessionOptions session = command->session;
  session.instant = instants.Next(environment->cluster.WallMs());
  auto on_reply = [environment, command, instants, done = std::move(done)](std::string reply) mutable {
    instants.TakeIfLate(reply) ? ReadAtOneInstant(environment, command, instants, done)
                               : done(std::move(reply));
  };
  command->Start(environment, session, std::move(on_reply));
}

}  // namespace

bool TakesOneRound(const CommandSpec& spec, Args args) {
  return Dispatcher::SoleSlot(spec, args) || SplitOperation::IsOneRoundInTransaction(spec, args);
}

void DeclareSlots(const CommandSpec& spec, Args args, replication::Grouping* grouping) {
  for (CallKeyWalk walk(spec, args);
       walk.valid() && grouping->slots.size() < replication::Grouping::kSlotsMax; walk.Next())
    grouping->slots.push_back(SlotOf(args[walk.position()]));
}

TransactionScope::TransactionScope(DispatchEnvironment* outside, replication::Attempt* attempt)
    : outside_(outside->cluster), attempt_(*attempt), dispatcher_(attempt, this, outside->NextRandom()) {
  dispatcher_.environment().encoding_limits = outside->encoding_limits;
  dispatcher_.environment().is_in_transaction = true;
  dispatcher_.environment().request_bytes_max = outside->request_bytes_max;
  dispatcher_.environment().reply_bytes_max = outside->reply_bytes_max;
  dispatcher_.SetDatabases(outside->databases);
}

// Nodes answer a survey from their stored rows, which lack the changes of this attempt.
void TransactionScope::SurveyKeys(const SurveyQuery& query, std::function<void(const KeySurvey&)> done) {
  std::bitset<kSlotCount> changed;
  for (const SlotId slot : attempt_.ChangedSlots()) changed[slot] = !query.skipped[slot];
  SurveyQuery of_others = query;
  of_others.skipped |= changed;
  outside_.SurveyKeys(of_others, WhileAlive([changed, done = std::move(done)](KeySurvey survey) {
                        survey.may_have_keys |= changed;
                        done(survey);
                      }));
}

bool IsAtomicAcrossSlots(const CommandSpec& spec, Args args, AtomicCommands setting) {
  if (setting != AtomicCommands::kWrites) return setting == AtomicCommands::kAll;
  return Writes(spec, args) && spec.routing != RoutingPolicy::kSum;
}

bool RunsAsTransaction(const DispatchEnvironment& environment, const CommandSpec& spec, Args args) {
  return environment.HasTransactions() && IsAtomicAcrossSlots(spec, args, environment.atomic_commands);
}

SessionOptions AtOneInstant(SessionOptions session, ClusterAccess& cluster) {
  session.instant = {cluster.WallMs()};
  return session;
}

void RunAcrossSlots(DispatchEnvironment* environment, const CommandCall& call, const SessionOptions& session,
                    const StartOperation& start, Dispatcher::Done done) {
  const CommandSpec& spec = *call.spec;
  if (RunsAsTransaction(*environment, spec, call.args))
    return RunAtomically(environment, call, session, start, std::move(done));
  // Inside a transaction, the attempt chooses the instant and starts again.
  const bool may_repeat =
      !Writes(spec, call.args) && !session.is_pipelined && environment->transactions != nullptr;
  if (!may_repeat)
    return start(environment, call, AtOneInstant(session, environment->cluster), std::move(done));
  ReadAtOneInstant(environment, Save(call, session, start), ReadInstants(), std::move(done));
}

void RunAtomically(DispatchEnvironment* environment, const CommandCall& call, const SessionOptions& session,
                   const StartOperation& start, Dispatcher::Done done,
                   replication::Grouping::OnWithdrawn on_withdrawn) {
  std::shared_ptr<SavedCommand> command = Save(call, session, start);
  command->on_withdrawn = std::move(on_withdrawn);
  RunAsTransaction(environment, std::move(command), /*is_retry=*/false, std::move(done));
}

}  // namespace orrery::commands
