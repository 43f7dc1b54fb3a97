#pragma once

#include <vector>

#include "orrery/base/status.h"
#include "server/follow/records.h"

namespace orrery::server::follow {

/// Fails with the cause if a cut-over could leave a partial copy, or a command that counts twice.
Status CheckCutOver(const std::vector<LinkStatus>& links, bool all_members_are_up);

}  // namespace orrery::server::follow
