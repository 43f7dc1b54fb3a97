#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "orrery/replication/cluster_view.h"

namespace orrery::server {

/// One line for each way in which the zones of the ring's members protect less than an operator may think.
/// It does not matter which members are alive. Pure.
std::vector<std::string> FindZoneWarnings(const replication::ClusterView& view,
                                          std::string_view coordinator_zone);

}  // namespace orrery::server
