#pragma once

#include <vector>

#include "orrery/base/status.h"
#include "server/follow/environment.h"

namespace orrery::server::follow {

/// Fails with the cause if a cut-over could leave a partial copy, or a command that counts twice.
Status CheckCutOver(const std::vector<LinkStatus>& links, bool all_members_are_up);

/// Makes the slots refuse all further jobs of the order. Calls done once, later: when all are sealed, or with
/// the first failure. REQUIRES: there is a slot.
void SealSlots(Environment* environment, uint64_t order_id, const SlotRanges& slots,
               commands::ReplayDone done);

}  // namespace orrery::server::follow
