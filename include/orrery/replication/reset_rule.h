#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace orrery::replication {

/// The facts that decide whether CLUSTER RESET (https://redis.io/commands/cluster-reset) may proceed.
struct ResetSituation {
  bool is_removed = false;  ///< it was removed from the cluster, or has left it
  bool is_known = true;     ///< another member knows that it has left
  bool is_leaving = false;
  size_t others = 0;      ///< other members, dead ones included
  uint64_t rows = 0;      ///< stored here
  bool is_quiet = false;  ///< it refuses new commands, and none is in flight
};

enum class ResetStep : uint8_t {
  kNow,       ///< no other node needs its rows: wipe them
  kWait,      ///< it is leaving, or waits for confirmation; ask again later
  kLeave,     ///< as RING LEAVE, then ask again
  kBeQuiet,   ///< refuse new commands, wait for those in flight, and ask again
  kHasKeys,   ///< refused: the only member has keys
  kIsMember,  ///< refused: a member of several has keys
};

/// Returns the next step of a reset. Other nodes rely on what a node id has acknowledged, so an id must not
/// outlive its rows. Both SOFT and HARD therefore give the node a new id, which is safe only if no other node
/// needs its data. This holds for a removed node: the others have rebuilt its copies and accept nothing from
/// it. A member must first leave, to hand over its hints and placements. If it has keys, the reset is
/// refused, as in Redis, and the error recommends RING LEAVE.
ResetStep NextResetStep(const ResetSituation& situation);

/// The error text, which begins like that of Redis. Empty if the step is not a refusal.
std::string_view WhyNoReset(ResetStep step);

}  // namespace orrery::replication
