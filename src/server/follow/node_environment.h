#pragma once

#include <memory>

#include "server/follow/environment.h"

namespace orrery::server {

class Worker;

/// The real sockets, clock and cluster, as one loop sees them.
std::unique_ptr<follow::Environment> MakeFollowEnvironment(Worker* worker);

}  // namespace orrery::server
