#pragma once

#include "orrery/commands/batch.h"
#include "server/clients/client_host.h"

namespace orrery::server {

class Worker;

/// Whether the command must wait for earlier ones of its client. If not, it counts as running from now on.
/// Safe to repeat.
bool MustAwaitEarlierCommands(Worker& worker, const ClientCommand& command);

/// Whether the script can touch only the keys that it declares.
bool IsConfinedScript(Worker& worker, const commands::Script& script);

}  // namespace orrery::server
