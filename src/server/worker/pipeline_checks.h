#pragma once

#include "server/clients/client_host.h"

namespace orrery::server {

class Worker;

/// Whether the command must wait for earlier ones of its client. Sets Session::joins_batches. Safe to repeat.
bool MustAwaitEarlierCommands(Worker& worker, const ClientCommand& command);
/// The command has passed that and all other checks, and runs now.
void NoteInPipeline(Worker& worker, const ClientCommand& command);

}  // namespace orrery::server
