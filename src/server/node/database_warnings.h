#pragma once

#include <cstdint>

#include "server/node/node_shared.h"

namespace orrery::server {

/// Warns if the setting `databases` promises databases that do not exist, or leaves out some that have keys.
void WarnAboutDatabases(uint32_t setting, const NodeShared& shared);

}  // namespace orrery::server
