#pragma once

#include <vector>

#include "server/scripts/batch_pipeline.h"
#include "server/worker/server_call.h"

// Hands a client's work to its BatchPipeline, in the order that `ordered-pipelines` asks for.

namespace orrery::server {

/// Makes the pipeline if the session has none yet.
BatchPipeline& PipelineOf(Worker* worker, ClientConnection* client);

/// Whether this node has a copy of each slot to guess replies from. Otherwise each call of a script, and each
/// fetch of a command, would take a round trip in a convoy.
bool ConvoysGetGuesses(Worker& worker);

/// Whether the script can touch only the keys that it declares.
bool IsConfinedScript(Worker& worker, const commands::Script& script);

void AddScript(Worker* worker, ClientConnection* client, commands::Statement script,
               CommandRunner::Done done);
/// REQUIRES: MultiState::IsPlain() was true.
void AddExec(Worker* worker, ClientConnection* client, std::vector<commands::Statement> statements,
             CommandRunner::Done done);
/// The handler of a command on keys, after CheckResult::kJoinBatches.
void AddCommand(ServerCall& call);

}  // namespace orrery::server
