#pragma once

#include "server/worker/server_call.h"

namespace orrery::server {

/// SCRIPT KILL and FUNCTION KILL. They end only busy scripts, on all loops of this node. If scripts are
/// running but none is busy, the command waits until they have finished or one becomes busy, as in Redis.
void KillScripts(ServerCall& call);
void KillFunctions(ServerCall& call);

/// Ends the busy scripts and functions of one loop, so that they do not delay a shutdown.
void KillAllBusy(Worker& worker);

}  // namespace orrery::server
