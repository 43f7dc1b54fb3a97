#pragma once

#include <functional>

#include "server/config/config.h"
#include "server/process/log.h"

namespace orrery::server {

/// Assembles a node from the settings: opens its store, starts its loops and their threads, joins its peers,
/// serves clients through a Server, and shuts all of it down in order on SIGTERM, SIGINT or SHUTDOWN. Returns
/// the exit code once everything has stopped. If the node cannot start, logs the reason and returns nonzero.
/// on_ready: called once clients are served.
int RunNode(ConfigStore& config, Log& log, const std::function<void()>& on_ready);

}  // namespace orrery::server
