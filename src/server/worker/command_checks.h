#pragma once

#include <string>
#include <vector>

#include "orrery/commands/batch.h"
#include "server/clients/client_host.h"

namespace orrery::server {

class Worker;

/// Does everything that must happen between reading a command and running it. See ClientHost::Check.
CheckResult CheckCommand(Worker& worker, const ClientCommand& command, std::string* error);

/// Repeats the checks whose results an operator can change, for what has waited in the client's pipeline. See
/// BatchPipeline::Recheck.
std::string CheckAfterPause(Worker* worker, ClientConnection* client,
                            std::vector<commands::Statement>* statements, bool is_exec);

}  // namespace orrery::server
