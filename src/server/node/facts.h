#pragma once

#include "server/node/node_access.h"

namespace orrery::server {

class NodeLoop;

/// Gathers what INFO and RING show about one loop. Call it on that loop.
LoopFacts GatherFacts(NodeLoop* worker);
/// See NodeAccess::KeyCounter.
std::function<DatabasesFacts()> MakeKeyCounter(NodeLoop* worker);
SlotFacts GatherSlotFacts(NodeLoop* worker, SlotId slot);

}  // namespace orrery::server
