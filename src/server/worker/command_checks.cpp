#include "server/worker/command_checks.h"

#include "orrery/base/marks.h"
#include "orrery/commands/databases.h"
#include "server/clients/monitor_feed.h"
#include "server/clients/refusal_record.h"
#include "server/scripts/script_resolver.h"
#include "server/worker/pipeline_checks.h"
#include "server/worker/worker.h"

namespace orrery::server {
namespace {

using enum CheckResult;
using commands::Role;

/// What each check gets.
struct Candidate : ClientCommand {
  Worker& worker;
  Session& session;
  std::string* error;

  CheckResult Refuse(std::string_view why) const {
    *error = why;
    return kRefused;
  }
  bool is_queued() const { return session.multi.Queues(entry); }
  /// Whether the predicate holds for the command or, if that is EXEC, for one that it would run.
  bool AnyStatement(bool (*holds)(const Candidate&, const CommandEntry&, commands::Args)) const {
    if (!entry.Is(Role::kExec)) return holds(*this, entry, args);
    CommandQueue& queue = session.multi.queue;
    for (size_t i = 0; i < queue.size(); ++i) {
      if (holds(*this, queue.entry(i), queue.Arguments(i))) return true;
    }
    return false;
  }
};

CheckResult RequirePassword(const Candidate& c) {
  if (c.client.may_run_commands() || c.entry.Has(commands::kNoAuth)) return kRun;
  return c.Refuse("NOAUTH Authentication required.");
}

// The catalog on a starting node's disk may be out of date. Without users, it still answers for itself.
CheckResult AwaitStart(const Candidate& c) {
  if (!c.worker.is_starting() || ORRERY_MUTATION("rights-checked-before-catching-up")) return kRun;
  const bool reaches_cluster = c.entry.handler == nullptr || c.entry.Is(Role::kExec) ||
                               c.entry.Has(commands::kNeedsCatalog) || c.entry.Has(commands::kNeedsBus);
  return WaitIf(reaches_cluster || c.worker.users().has_catalog_users());
}

[[gnu::noinline]] CheckResult ApplyRestriction(const Candidate& c) {
  MultiState& multi = c.session.multi;
  const auto refusal = c.session.CheckRights(*c.entry.spec, c.args, multi.db.value_or(c.session.db));
  if (refusal && !(refusal->is_commands_own_error() && c.is_queued())) {
    RecordRefusal(c.worker, &c.client, multi.is_open ? "multi" : "toplevel", *c.session.restriction(),
                  *refusal);
    return c.Refuse(refusal->ErrorForClient(c.session.account->name));
  }
  if (c.entry.Is(Role::kSelect) && c.is_queued()) {
    if (const auto db = commands::ParseDatabase(c.args[1], c.worker.config().databases); db.ok())
      multi.db = *db;
  }
  return kRun;
}

CheckResult RequireRights(const Candidate& c) {
  return c.session.restriction() == nullptr ? kRun : ApplyRestriction(c);
}

CheckResult RestrictSubscribers(const Candidate& c) {
  if (!c.session.is_restricted() || c.entry.Has(commands::kAllowedForSubscribers)) return kRun;
  return c.Refuse(
      "ERR Can't execute '" + c.entry.full_name +
      "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context");
}

CheckResult AwaitEarlierCommands(const Candidate& c) {
  return CheckOrder(c.worker, c);
}

bool PlansFromCatalog(const Candidate&, const CommandEntry& entry, commands::Args) {
  return entry.Has(commands::kPlansFromCatalog);
}

// A node that was paused or down may lack the change that this command is meant to undo.
CheckResult AwaitCatalog(const Candidate& c) {
  if (c.entry.handler == nullptr || c.is_queued()) return kRun;
  if (!c.AnyStatement(PlansFromCatalog) || ORRERY_MUTATION("changes-planned-from-an-old-catalog"))
    return kRun;
  return WaitIf(!c.worker.catalog_catch_up().Admits(&c.client));
}

CheckResult AwaitBus(const Candidate& c) {
  if (!c.entry.Has(commands::kNeedsBus)) return kRun;
  const messaging::Bus& bus = c.worker.bus();
  return WaitIf(!bus.is_ready() || (c.entry.script != ScriptKind::kNone && bus.is_flooded()));
}

// A client that subscribes and then reads must learn of every change that the read does not show. One that
// writes and then subscribes must not be told about that write.
CheckResult AwaitSubscriptions(const Candidate& c) {
  if (!c.client.has_pending_replies()) return kRun;
  const CommandEntry* last = c.client.last_pending();
  const bool follows_change = last != nullptr && last->Has(commands::kChangesSubscriptions);
  return WaitIf(follows_change != c.entry.Has(commands::kChangesSubscriptions));
}

bool MayWrite(const Candidate& c, const CommandEntry& entry, commands::Args args) {
  if (entry.script == ScriptKind::kNone) return entry.spec->counts_as_write();
  const auto statement = ScriptResolver(&c.worker.scripts()).Resolve(entry, args, c.session.options());
  return statement.ok() ? !statement->script->read_only : entry.spec->counts_as_write();
}

CheckResult AwaitEndOfPause(const Candidate& c) {
  return c.worker.clients().IsPaused([&c] { return c.AnyStatement(MayWrite); }) ? kPaused : kRun;
}

CheckResult AwaitTurn(const Candidate& c) {
  return WaitIf(!c.is_queued() && !c.client.TakeTurn(c));
}

// A script without flags is not refused as a whole: its commands are checked one by one.
bool NeedsRoom(const Candidate& c, const CommandEntry& entry, commands::Args args) {
  if (entry.script == ScriptKind::kNone) return entry.Has(commands::kDenyOom);
  ScriptResolver resolver(&c.worker.scripts(), /*refuses_writes=*/false, /*is_out_of_room=*/true);
  const auto statement = resolver.Resolve(entry, args, c.session.options());
  return !statement.ok() && statement.status().message() == commands::kOutOfRoom;
}

CheckResult RequireDiskSpace(const Candidate& c) {
  return c.worker.node().IsOutOfRoom() && c.AnyStatement(NeedsRoom) ? c.Refuse(commands::kOutOfRoom) : kRun;
}

CheckResult RefuseWritesWhileFollowing(const Candidate& c) {
  if (!c.entry.Has(commands::kWrite) || !c.worker.following().RefusesWrites()) return kRun;
  return c.Refuse(kReadOnlyReplica);
}

CheckResult QueueAfterMulti(const Candidate& c) {
  if (!c.is_queued()) return kRun;
  if (c.entry.Has(commands::kNoMulti)) return c.Refuse("ERR Command not allowed inside a transaction");
  if (c.session.multi.has_errors) return kQueued;
  if (!c.client.FitsTransaction(c.request_bytes)) return c.Refuse(kTransactionTooLarge);
  c.session.multi.queue.Add(c.entry, c.args, c.shared_args);
  return kQueued;
}

CheckResult RequireClusterSupport(const Candidate& c) {
  return c.entry.IsDisabled(c.session.face) ? c.Refuse(kClusterDisabled) : kRun;
}

CheckResult RedirectClusterClients(const Candidate& c) {
  if (c.session.face != Face::kCluster) return kRun;
  *c.error =
      c.worker.redirector().Redirect(c.worker.config(), c.entry, c.args, c.client.is_pipelined(), &c.session);
  return c.error->empty() ? kRun : kRefused;
}

CheckResult ShowToMonitors(const Candidate& c) {
  if (IsMonitored(c.worker) && !c.entry.Has(commands::kMonitoredAtItsEnd))
    FeedMonitors(c.worker, c.session.db, c.client.address(), c.entry, c.args);
  return kRun;
}

CheckResult TrackReads(const Candidate& c) {
  if (c.session.face == Face::kCluster) c.worker.tracking().NoteReadSlots(c.client, c.entry, c.args);
  if (c.session.tracking.is_on) c.worker.tracking().BeforeCommand(c);
  return kRun;
}

CheckResult TellPipeline(const Candidate& c) {
  NoteInPipeline(c.worker, c);
  return kRun;
}

/// Runs the checks in order, until one does not let the command run. A template, so that they are inlined.
template <auto... kChecks>
CheckResult FirstObjection(const Candidate& candidate) {
  CheckResult result = kRun;
  const auto passes = [&result](CheckResult one) {
    if (one != kRun) result = one;
    return one == kRun || one == kJoinBatches;
  };
  static_cast<void>((passes(kChecks(candidate)) && ...));
  return result;
}

// A Sentinel answers whatever the state of the node, and monitors do not see it.
[[gnu::noinline]] CheckResult CheckForSentinel(Worker& worker, const ClientCommand& command,
                                               std::string* error) {
  const Candidate c{command, worker, command.client.session(), error};
  const CheckResult result = FirstObjection<RequirePassword, RestrictSubscribers>(c);
  if (result != kRun) return result;
  return c.client.has_pending_replies() ? kWait : AwaitCatalog(c);
}

// Its flags decide what a full disk, or following another server, means for a script.
std::string ResolveAgain(Worker& worker, const Session& session, const CommandEntry& entry,
                         commands::Statement* statement) {
  const auto args = commands::ViewsOf(statement->args);
  std::vector<std::string_view> words(args.begin(), args.end());
  if (entry.script == ScriptKind::kSource) words[1] = *statement->script->source;
  ScriptResolver resolver(&worker.scripts(), worker.following().RefusesWrites(), worker.node().IsOutOfRoom());
  auto resolved = resolver.Resolve(entry, words, session.options());
  if (!resolved.ok()) return std::string(resolved.status().message());
  statement->script = std::move(resolved->script);
  session.PassRightsTo(statement);
  return {};
}

std::string RefusalAfterPause(Worker& worker, ClientConnection& client, commands::Statement* statement,
                              bool is_exec) {
  const Session& session = client.session();
  const auto args = commands::ViewsOf(statement->args);
  if (const auto refusal = session.CheckRights(*statement->spec, args, statement->db)) {
    RecordRefusal(worker, &client, is_exec ? "multi" : "toplevel", *session.restriction(), *refusal);
    return refusal->ErrorForClient(session.account->name);
  }
  const CommandEntry& entry = worker.commands().EntryOf(*statement->spec);
  if (statement->script) return ResolveAgain(worker, session, entry, statement);
  std::string error;
  const ClientCommand command{client, entry, args};
  FirstObjection<RequireDiskSpace, RefuseWritesWhileFollowing>({command, worker, client.session(), &error});
  return error;
}

}  // namespace

std::string CheckAfterPause(Worker* worker, ClientConnection* client,
                            std::vector<commands::Statement>* statements, bool is_exec) {
  std::string reply;
  for (commands::Statement& statement : *statements) {
    const std::string error = RefusalAfterPause(*worker, *client, &statement, is_exec);
    if (error.empty()) continue;
    resp::ReplyWriter(&reply).Error(is_exec ? ExecAbortBecauseOf(error) : error);
    break;
  }
  return reply;
}

CheckResult CheckCommand(Worker& worker, const ClientCommand& command, std::string* error) {
  if (command.client.session().face == Face::kSentinel) [[unlikely]]
    return CheckForSentinel(worker, command, error);
  return FirstObjection<
      // Who may send it?
      RequirePassword, AwaitStart, RequireRights, RestrictSubscribers,
      // Must it wait? A command that waits is checked again, so all up to here must be safe to repeat.
      AwaitEarlierCommands, AwaitBus, AwaitSubscriptions, AwaitEndOfPause, AwaitCatalog, AwaitTurn,
      // These refusals also make a later EXEC fail.
      RequireDiskSpace, RefuseWritesWhileFollowing, RedirectClusterClients, QueueAfterMulti,
      // Is this the right server?
      RequireClusterSupport,
      // It runs. Who must know?
      ShowToMonitors, TrackReads, TellPipeline>({command, worker, command.client.session(), error});
}

}  // namespace orrery::server
