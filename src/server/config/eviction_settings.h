#pragma once

#include <string_view>
#include <vector>

#include "server/config/setting.h"

namespace orrery::server {

/// The part of AllSettings() that concerns eviction.
std::vector<Setting> EvictionSettings();

std::string_view NameOf(const replication::EvictionPolicy& policy);

}  // namespace orrery::server
