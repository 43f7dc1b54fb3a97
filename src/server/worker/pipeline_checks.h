#pragma once

#include "server/clients/client_host.h"

namespace orrery::server {

class Worker;

/// kWait if the command must wait for earlier ones of its client, else kRun or kJoinBatches. Safe to repeat.
CheckResult CheckOrder(Worker& worker, const ClientCommand& command);
/// The command has passed that and all other checks, and runs now.
void NoteInPipeline(Worker& worker, const ClientCommand& command);

}  // namespace orrery::server
