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

}  // namespace orrery::replication
