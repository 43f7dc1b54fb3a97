#pragma once

#include <memory>

#include "server/follow/environment.h"
#include "server/follow/following.h"

namespace orrery::server {

/// The real sockets, clock and cluster, as one loop sees them.
std::unique_ptr<follow::Environment> MakeFollowEnvironment(LoopContext* context, Following* following,
                                                           const Following::Hooks* hooks);

}  // namespace orrery::server
