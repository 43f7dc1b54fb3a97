#pragma once

#include "orrery/commands/dispatcher.h"

namespace orrery::commands {

/// Starts a RoutingPolicy::kCluster command. Has the same contract as Dispatcher::Dispatch.
void RunKeyspaceCommand(DispatchEnvironment* environment, const CommandSpec& spec,
                        const SessionOptions& session, Args args, Dispatcher::Done done);

}  // namespace orrery::commands
