#pragma once

#include <optional>
#include <string>

#include "server/config/config.h"

namespace orrery::server {

/// Looks in `dir` for a Redis server's append-only data or snapshot, and returns its path.
std::optional<std::string> FindRedisData(const Config& config);
std::optional<std::string> FindRedisSnapshot(const Config& config);

}  // namespace orrery::server
