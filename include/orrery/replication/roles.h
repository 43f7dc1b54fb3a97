#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string_view>

#include "orrery/base/node_id.h"

namespace orrery::replication {

/// How willing a node is to coordinate. Of a slot's homes in reach, the first one with the lowest rank does
/// it (docs/internals/cluster.md#changing-coordinators). These numbers are sent.
enum class Rank : uint8_t {
  kReady = 0,
  kStandby = 1,     ///< it is outside the zone that should coordinate
  kHalfLinked = 2,  ///< it does not reach a member that one of its peers reaches
  kReturning = 3,   ///< it has started again, and has not caught up yet
  kStopping = 4,
};

inline std::string_view NameOf(Rank rank) {
  constexpr std::string_view kNames[] = {"ready", "standby", "half-linked", "returning", "stopping"};
  return kNames[static_cast<uint8_t>(rank)];
}

struct Standing {
  Rank rank = Rank::kReady;
  Rank next = Rank::kReady;  ///< differs from `rank` while the node waits for the others to pause

  bool is_changing() const { return next != rank; }
  bool operator==(const Standing&) const = default;
};

/// What a node holds back while some member is about to change its rank.
enum class Pause : uint8_t {
  kNone,
  kTransactions,  ///< new transactions over several slots
  kRequests,      ///< also its own requests for the slots whose coordinator may change
};

/// The part of a ClusterView that says which of the homes coordinate. Value type.
struct Roles {
  std::map<NodeId, Standing> standings;  ///< of the live members, unless they are simply ready
  Pause pause = Pause::kNone;
  /// Each loop reports this number once, when all that it has begun of the paused work has ended.
  uint64_t pause_id = 0;
  /// False while a node that has just started again may not know all coordinators.
  bool are_known = true;
  /// How often each peer has taken this node for down, although their link stayed up. It has then given up
  /// the requests that wait here.
  std::map<NodeId, uint64_t> suspicions;

  Standing StandingOf(NodeId node) const {
    const auto found = standings.find(node);
    return found == standings.end() ? Standing{} : found->second;
  }
  Rank RankOf(NodeId node) const { return StandingOf(node).rank; }
  bool HasSameRanksAs(const Roles& other) const {
    const auto is_same = [&](const auto& entry) { return RankOf(entry.first) == other.RankOf(entry.first); };
    return std::ranges::all_of(standings, is_same) && std::ranges::all_of(other.standings, is_same);
  }
  bool operator==(const Roles&) const = default;
};

/// The first of the nodes with the lowest rank, or none. Skips those for which `is_eligible` is false.
template <typename Nodes, typename IsEligible, typename RankOfNode>
NodeId FirstOfLowestRank(const Nodes& nodes, const IsEligible& is_eligible, const RankOfNode& rank_of) {
  NodeId first;
  Rank lowest = Rank::kReady;
  for (const NodeId node : nodes) {
    if (!is_eligible(node)) continue;
    const Rank rank = rank_of(node);
    if (rank == Rank::kReady) return node;
    if (first && rank >= lowest) continue;
    first = node;
    lowest = rank;
  }
  return first;
}

}  // namespace orrery::replication
