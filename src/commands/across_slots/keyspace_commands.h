#pragma once

#include "orrery/commands/dispatcher.h"
#include "orrery/resp/reply_writer.h"

namespace orrery::commands {

/// The input of a ClusterHandler, which must either start one operation or call Fail.
struct ClusterCall {
  DispatchEnvironment* environment;
  const SessionOptions& session;
  Args args;
  Dispatcher::Done done;

  template <typename T>
  std::shared_ptr<T> Make() {
    return std::make_shared<T>(environment, session, std::move(done));
  }
  void Fail(std::string_view error) {
    std::string reply;
    resp::ReplyWriter(&reply).Error(error);
    environment->cluster.Post([reply = std::move(reply), done = std::move(done)] { done(reply); });
  }
};

/// Starts a RoutingPolicy::kCluster command. Has the same contract as Dispatcher::Dispatch.
void RunKeyspaceCommand(DispatchEnvironment* environment, const CommandSpec& spec,
                        const SessionOptions& session, Args args, Dispatcher::Done done);

}  // namespace orrery::commands
