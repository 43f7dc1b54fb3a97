#pragma once

#include <vector>

#include "server/follow/environment.h"

namespace orrery::server::follow {

/// Runs a job without units in each slot, a few hundred at a time. Calls done once, later: when all have
/// succeeded, or with the first failure. REQUIRES: there is a slot.
void SweepSlots(Environment* environment, commands::ReplayJob::Kind kind, const commands::SyncId& sync,
                std::vector<commands::ReplayJob::Slot> slots, commands::ReplayDone done);

}  // namespace orrery::server::follow
