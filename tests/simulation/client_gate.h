#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "server/node/instruments.h"
#include "simulation/transactions/traced_attempt.h"

namespace orrery::simulation {

/// Receives the single-slot requests that clients' commands send, and the responses.
class RequestListener {
 public:
  virtual ~RequestListener() = default;
  /// The call's command sends a request. Returns a number for the operation.
  virtual uint64_t OnRequest(uint64_t call, const replication::Request& request) = 0;
  virtual void OnResponse(uint64_t op, const replication::Response& response) = 0;
  /// The call's transaction starts an attempt. Returns the attempt that its body must use.
  virtual TracedAttempt* OnAttempt(uint64_t call, replication::Attempt* real) = 0;
};

/// Stands on both sides of a loop's dispatcher, and follows each call through it. Tags each request with its
/// operation number, so that it can be followed through the cluster.
class ClientGate final : private server::CommandRunner,
                         private replication::RequestRouter,
                         private replication::Transactions,
                         private commands::ClusterAccess {
 public:
  using CallsByClient = std::map<uint64_t, uint64_t>;

  /// timers: replace the loop's, so that what a command does after a wait counts as steps.
  ClientGate(RequestListener* listener, const CallsByClient* calls, runtime::Timers* timers)
      : listener_(*listener), calls_(*calls), timers_(*timers) {}

  void StandIn(server::CommandPath* path);
  void StandIn(server::LoopParts* parts);

  /// Runs one of SimExecutor's own commands, which no connection would take. Calls done once with the reply,
  /// unless the process ends first.
  void RunElementCommand(uint64_t call, const std::vector<std::string>& args, Done done);

 private:
  // What the connections call.
  void Run(const commands::CommandSpec& command, commands::Args args, const server::Caller& caller,
           Done done) override;
  void RunBatch(commands::Batch batch, const server::Caller& caller, Done done) override;
  void Watch(std::string_view key, const server::Caller& caller, Done done) override;
  void Replay(commands::ReplayJobPtr job, const commands::ReplayOptions& options,
              commands::ReplayDone done) override {
    runner_->Replay(std::move(job), options, std::move(done));
  }
  commands::ScriptHost& script_host() override { return runner_->script_host(); }
  std::list<commands::RunningScript>& running_scripts() override { return runner_->running_scripts(); }

  // What the dispatcher calls.
  void Route(replication::PendingPtr pending) override;
  bool available() const override { return real_.transactions->available(); }
  void Run(const replication::SessionOptions& session, FindGrouping find_grouping, MakeBody make_body,
           replication::Callback done) override;
  void SurveyKeys(const commands::SurveyQuery& query,
                  std::function<void(const commands::KeySurvey&)> done) override {
    real_.cluster->SurveyKeys(query, InThisCall(std::move(done)));
  }
  std::shared_ptr<const commands::RunningFlush> BeginFlush(std::optional<uint8_t> db) override {
    return real_.cluster->BeginFlush(db);
  }
  std::bitset<kSlotCount> ForeignSlots() override { return real_.cluster->ForeignSlots(); }
  uint32_t FeatureLevel() override { return real_.cluster->FeatureLevel(); }
  void RunStep(size_t bytes, const std::function<void()>& step) override {
    real_.cluster->RunStep(bytes, step);
  }
  void Post(std::function<void()> task) override { real_.cluster->Post(InThisCall(std::move(task))); }
  uint64_t StartTimer(uint64_t ms, std::function<void()> task) override {
    return timers_.After(ms * 1000, InThisCall(std::move(task)));
  }
  void StopTimer(uint64_t id) override { timers_.Cancel(id); }
  uint64_t WallMs() override { return real_.cluster->WallMs(); }

  void InCall(uint64_t call, const std::function<void()>& task);
  /// A command with several rounds continues from its callbacks.
  template <typename... Args>
  std::function<void(Args...)> InThisCall(std::function<void(Args...)> callback) {
    return [this, call = current_call_, callback = std::move(callback)](Args... args) {
      InCall(call, [&] { callback(std::forward<Args>(args)...); });
    };
  }

  RequestListener& listener_;
  const CallsByClient& calls_;
  runtime::Timers& timers_;
  server::CommandRunner* runner_ = nullptr;
  server::CommandPath real_;
  uint64_t current_call_ = 0;  ///< the call whose command is being dispatched or continued
};

}  // namespace orrery::simulation
