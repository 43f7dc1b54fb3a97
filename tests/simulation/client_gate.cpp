#include "simulation/client_gate.h"

#include <utility>

#include "orrery/base/check.h"
#include "replication/unpack_request.h"
#include "simulation/sim_executor.h"

namespace orrery::simulation {

using replication::Request;
using replication::Response;

void ClientGate::StandIn(server::CommandPath* path) {
  real_ = std::exchange(*path, {this, this, this});
}

void ClientGate::StandIn(server::LoopParts* parts) {
  runner_ = parts->runner;
  parts->runner = this;
}

// A response may arrive while another call is being dispatched.
void ClientGate::InCall(uint64_t call, const std::function<void()>& task) {
  const uint64_t outer = std::exchange(current_call_, call);
  task();
  current_call_ = outer;
}

void ClientGate::RunElementCommand(uint64_t call, const std::vector<std::string>& args, Done done) {
  Request request;
  request.slot = SlotOf(args[1]);
  request.traits = TraitsOfElementCommand(args[0]);
  for (const std::string& arg : args) request.args.Append(arg);
  InCall(call, [&] {
    Submit(std::move(request), [done](Response response) {
      done(response.outcome == replication::Outcome::kReply ? response.reply : ErrorText(response));
    });
  });
}

void ClientGate::Run(const commands::CommandSpec& command, commands::Args args, const server::Caller& caller,
                     Done done) {
  InCall(calls_.at(caller.client_id), [&] { runner_->Run(command, args, caller, std::move(done)); });
}

void ClientGate::RunBatch(commands::Batch batch, const server::Caller& caller, Done done) {
  InCall(calls_.at(caller.client_id), [&] { runner_->RunBatch(std::move(batch), caller, std::move(done)); });
}

void ClientGate::Watch(std::string_view key, const server::Caller& caller, Done done) {
  InCall(calls_.at(caller.client_id), [&] { runner_->Watch(key, caller, std::move(done)); });
}

void ClientGate::Route(replication::PendingPtr pending) {
  auto [request, done] = replication::Unpack(std::move(pending));
  if (current_call_ == 0) {  // the node has ended a blocked command, which now leaves its queues
    ORRERY_CHECK(!request.traits.writes);
    return real_.router->Submit(std::move(request), std::move(done));
  }
  const uint64_t op = listener_.OnRequest(current_call_, request);
  TagRequest(op, &request);
  real_.router->Submit(std::move(request),
                       [this, op, go_on = InThisCall(std::move(done))](Response response) {
                         listener_.OnResponse(op, response);
                         go_on(std::move(response));
                       });
}

void ClientGate::Run(const replication::SessionOptions& session, FindGrouping find_grouping,
                     MakeBody make_body, replication::Callback done) {
  const auto latest = std::make_shared<TracedAttempt*>();
  const auto make_traced = [this, call = current_call_, make_body, latest](replication::Attempt* real) {
    *latest = listener_.OnAttempt(call, real);
    return (*latest)->MakeBody(make_body);
  };
  real_.transactions->Run(session, std::move(find_grouping), make_traced,
                          [latest, go_on = InThisCall(std::move(done))](Response response) {
                            if (*latest != nullptr) (*latest)->OnResponse(response);
                            go_on(std::move(response));
                          });
}

}  // namespace orrery::simulation
