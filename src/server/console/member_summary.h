#pragma once

#include "orrery/runtime/clock.h"
#include "server/health/node_health.h"
#include "server/worker/worker.h"

namespace orrery::server {

/// Describes this node for the console of any member. Its size depends only on the number of members. Any
/// thread; never waits for a loop.
MemberSummary Summarize(const ServerState& server, const NodeHealth& health, const runtime::Clock& clock);

}  // namespace orrery::server
