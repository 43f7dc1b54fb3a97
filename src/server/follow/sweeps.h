#pragma once

#include <string_view>

#include "server/follow/environment.h"

namespace orrery::server::follow {

// Jobs for many slots. Each function calls done once, later: when all slots have answered, or with the first
// failure. REQUIRES: there is a slot.

/// Makes the slots refuse all further jobs of the order.
void SealSlots(Environment* environment, uint64_t order_id, const SlotRanges& slots,
               commands::ReplayDone done);

/// Fails with Verdict::kOwnWrites if a full sync would undo writes of the cluster's clients. Changes nothing.
/// REQUIRES: the members support kOwnWritesLevel.
void FindOwnWrites(Environment* environment, const SlotRanges& slots, commands::ReplayDone done);

inline constexpr std::string_view kHasOwnWrites =
    "The cluster has writes of its own, which a full sync would erase. To replace all keys and functions, "
    "send REPLICAOF <host> <port> REPLACE";

}  // namespace orrery::server::follow
