#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "orrery/commands/cluster_access.h"
#include "orrery/commands/dispatcher.h"
#include "orrery/replication/shard.h"
#include "orrery/runtime/clock.h"
#include "orrery/runtime/timers.h"
#include "simulation/transactions/batch_client.h"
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

/// Accepts the client commands of one loop: a real Dispatcher on top of the shard's router. Tags each request
/// with its operation number, so that it can be followed through the cluster.
class ClientGate final : private replication::RequestRouter,
                         private replication::Transactions,
                         private commands::ClusterAccess {
 public:
  /// Without a script host there are no transactions, as while a member runs an older version.
  ClientGate(replication::Shard* shard, RequestListener* listener, uint64_t random_seed,
             runtime::Timers* timers, runtime::Clock* clock, const commands::ScriptHost* script_host);

  /// Starts a client's command. Calls done once with the complete reply, unless the process ends first.
  void Call(uint64_t call, const std::vector<std::string>& args, std::function<void(std::string)> done);

 private:
  void Submit(replication::Request request, replication::Callback done) override;
  bool available() const override { return shard_.transactions().available(); }
  void Run(const replication::SessionOptions& session, MakeBody make_body,
           replication::Callback done) override;
  void SurveyKeys(const commands::SurveyQuery& query,
                  std::function<void(const commands::KeySurvey&)> done) override;
  void Post(std::function<void()> task) override { timers_.After(1, std::move(task)); }
  uint64_t StartTimer(uint64_t ms, std::function<void()> task) override;
  void StopTimer(uint64_t id) override { timers_.Cancel(id); }
  uint64_t WallMs() override { return clock_.WallMs(); }

  replication::Shard& shard_;
  RequestListener& listener_;
  runtime::Timers& timers_;
  runtime::Clock& clock_;
  commands::Dispatcher dispatcher_;
  std::optional<BatchClient> batches_;
  uint64_t current_call_ = 0;  ///< the call whose command is being dispatched or continued
};

}  // namespace orrery::simulation
