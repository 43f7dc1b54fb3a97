#pragma once

#include <vector>

#include "server/config/setting.h"

namespace orrery::server {

/// The part of AllSettings() that concerns following another server.
std::vector<Setting> FollowSettings();

}  // namespace orrery::server
