#pragma once

#include <compare>
#include <cstdint>

#include "orrery/base/node_id.h"

namespace orrery::messaging {

/// One loop of one node.
struct Endpoint {
  NodeId node;
  uint16_t loop = 0;

  auto operator<=>(const Endpoint&) const = default;
};

/// The client behind a command, if it has turned CLIENT TRACKING on.
struct Tracker {
  NodeId node;
  uint64_t client = 0;  ///< 0: tracking is off
  uint16_t loop = 0;
  bool caches = false;  ///< the client may cache what this command reads

  Endpoint endpoint() const { return {node, loop}; }
};

}  // namespace orrery::messaging
