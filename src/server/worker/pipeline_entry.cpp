#include "server/worker/pipeline_entry.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "server/worker/command_checks.h"
#include "server/worker/worker.h"

namespace orrery::server {
namespace {

using Confined = PipelineMember::Confined;
using MemberKind = PipelineMember::Kind;

void AddMember(Worker* worker, ClientConnection* client, PipelineMember member) {
  PipelineOf(worker, client).Add(std::move(member), client->session().caller());
}

std::vector<commands::Statement> Sole(commands::Statement statement) {
  std::vector<commands::Statement> statements;
  statements.push_back(std::move(statement));
  return statements;
}

}  // namespace

BatchPipeline& PipelineOf(Worker* worker, ClientConnection* client) {
  Session& session = client->session();
  if (session.batches == nullptr) {
    session.batches =
        std::make_shared<BatchPipeline>(&worker->runner(), &session.written.All(),
                                        std::bind_front(&ClientList::AwaitPause, &worker->clients()),
                                        std::bind_front(CheckAfterPause, worker, client));
  }
  return *session.batches;
}

// A node without peers has no round trips to save.
bool ConvoysGetGuesses(Worker& worker) {
  const replication::ClusterViewPtr view = worker.node().View();
  return view->members.size() > 1 && view->members.size() <= view->replication_factor;
}

// With `rename-command`, a name in the source may mean another command.
bool IsConfinedScript(Worker& worker, const commands::Script& script) {
  return worker.config().command_names.empty() && worker.scripts().confined().Contains(script);
}

void AddScript(Worker* worker, ClientConnection* client, commands::Statement script,
               CommandRunner::Done done) {
  const OrderedPipelines setting = worker->config().ordered_pipelines;
  const bool is_ordered = setting != OrderedPipelines::kNone;
  const bool is_confined = IsConfinedScript(*worker, *script.script);
  Confined confined = is_ordered ? Confined::kIfOneSlot : Confined::kIfFewSlots;
  if (!is_confined || OrdersAllWrites(setting)) confined = Confined::kNever;
  const bool convoys = is_ordered && is_confined && ConvoysGetGuesses(*worker);
  AddMember(worker, client,
            {MemberKind::kScript, Sole(std::move(script)), confined, convoys, std::move(done)});
}

void AddExec(Worker* worker, ClientConnection* client, std::vector<commands::Statement> statements,
             CommandRunner::Done done) {
  const bool is_ordered = worker->config().ordered_pipelines != OrderedPipelines::kNone;
  const auto fits = [](const commands::Statement& one) {
    return FitForConvoy(*one.spec, commands::ViewsOf(one.args)) == ConvoyFit::kAlways;
  };
  const bool convoys = is_ordered && std::ranges::all_of(statements, fits);
  const bool may_overtake = !is_ordered || ORRERY_MUTATION("pipelined-transactions-overtake");
  const Confined confined = may_overtake ? Confined::kIfFewSlots : Confined::kNever;
  AddMember(worker, client, {MemberKind::kExec, std::move(statements), confined, convoys, std::move(done)});
}

void AddCommand(ServerCall& call) {
  MemberKind kind =
      call.entry.pipeline_role == PipelineRole::kAddition ? MemberKind::kAddition : MemberKind::kCommand;
  if (call.client().RunsAlone(call.entry, call.args)) kind = MemberKind::kTransaction;
  const commands::SessionOptions options = call.session().options();
  commands::Statement command{call.entry.spec, options.db, options.resp, replication::Arguments(call.args)};
  AddMember(
      &call.worker, &call.client(),
      {kind, Sole(std::move(command)), Confined::kNever, /*convoys=*/true, call.DeferToPipeline().deliver});
}

}  // namespace orrery::server
