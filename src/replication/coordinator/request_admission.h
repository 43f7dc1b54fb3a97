#pragma once

#include <optional>

#include "replication/context/shard_context.h"
#include "replication/coordinator/coordinated_slot.h"
#include "replication/hints/hint_service.h"

namespace orrery::replication {

/// Why a request cannot run.
struct Refusal {
  Outcome outcome;  ///< kClusterDown or kNoReplicas
  const char* detail;
};

/// Checks, before anything is applied, that this node may run the request and can reach its quorums.
std::optional<Refusal> FindRefusal(const ShardContext& context, const HintService& hints,
                                   const CoordinatedSlot& slot, const Request& request);

/// Whether the request comes from a peer that is back, although this loop does not know that yet. It will
/// learn it after the first loop's commit.
bool ShowsViewIsOld(const ShardContext& context, const Request& request);

}  // namespace orrery::replication
