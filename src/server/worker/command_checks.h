#pragma once

#include <string>

#include "server/clients/client_host.h"

namespace orrery::server {

class Worker;

/// Does everything that must happen between reading a command and running it. See ClientHost::Check.
CheckResult CheckCommand(Worker& worker, const ClientCommand& command, std::string* error);

}  // namespace orrery::server
