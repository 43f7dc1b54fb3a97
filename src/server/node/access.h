#pragma once

#include <memory>

#include "server/ports/node_access.h"

namespace orrery::server {

class NodeLoop;

/// Creates the NodeAccess of a loop. The loop must outlive it.
std::unique_ptr<NodeAccess> MakeNodeAccess(NodeLoop* loop);

}  // namespace orrery::server
