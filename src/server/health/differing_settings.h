#pragma once

#include <string>
#include <vector>

#include "server/config/cluster_settings.h"
#include "server/health/node_health.h"

namespace orrery::server {

/// One line for each setting that is not the same on all live members that report theirs. Pure.
std::vector<std::string> DescribeDifferingSettings(const NodeHealth& health, const SettingValues& own);

}  // namespace orrery::server
