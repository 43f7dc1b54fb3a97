#pragma once

#include <cstdint>
#include <string>

#include "server/config/config.h"
#include "server/health/node_health.h"

namespace orrery::server {

/// Who looks at the console, and when.
struct Viewer {
  bool may_see_slow_commands = false;
  bool may_see_hot_keys = false;
  uint64_t now_us = 0;  ///< on the monotonic clock
  uint64_t unix_ms = 0;
};

/// All that the console shows about the cluster, as JSON. The parts of a summary are strings in it, so a
/// member cannot spoil more than its own. Pure.
std::string PictureOfCluster(const NodeHealth& health, const MemberSummary& own, const Config& config,
                             const Viewer& viewer);

}  // namespace orrery::server
