#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "orrery/base/slot.h"
#include "orrery/membership/member.h"
#include "orrery/replication/disk_state.h"
#include "orrery/replication/roles.h"
#include "orrery/ring/ring.h"

namespace orrery::replication {

/// Which clients a departing node redirects to the other members with MOVED.
enum class Redirects : uint8_t {
  kNone,
  kClusterClients,  ///< those known to be clients of Redis Cluster: their applications see no error
  kAll,
};

/// The start of the error with which a newcomer refuses commands.
inline constexpr const char* kAwaitsMeetingText =
    "this node belongs to no cluster yet: it waits for its seeds or CLUSTER MEET";

/// A node that serves another cluster, although it has our cluster's name and secret.
struct ForeignNode {
  NodeId id;
  std::string host;
  uint16_t client_port = 0;
  size_t members = 0;  ///< of its cluster

  /// One line for the log and for RING STATUS.
  std::string Describe() const;
  bool operator==(const ForeignNode&) const = default;
};

/// What a node knows about the cluster at one instant: the ring, the members, and which of them it finds
/// alive. Immutable. The first loop makes a new one for every change and shares it with the other loops.
struct ClusterView {
  NodeId self;
  std::vector<membership::Member> members;
  std::set<NodeId> removed;  ///< former members, which can never return
  /// The ring of the members that are up. It says where slots belong; the ownership table says where they are
  /// now.
  std::shared_ptr<const ring::Ring> ring;
  /// The ring at the time of the first write, which gives the first owners of the placements. If null, use
  /// `ring`.
  std::shared_ptr<const ring::Ring> founders;
  std::set<NodeId> alive;  ///< self included
  Roles roles;
  /// Whether this incarnation has compared its members and catalog with another member's, or has given up
  /// waiting. Commands wait until then, because the disk may be out of date (docs/internals/cluster.md).
  bool is_compared = true;
  bool is_removed = false;  ///< we were removed from the cluster: nothing is served
  /// False while we have left but no member has confirmed it. The node should keep running until then.
  bool is_removal_known = true;
  /// We are a newcomer that no member has admitted yet. We serve nothing, because the cluster would never see
  /// our clients' writes.
  bool awaits_meeting = false;
  /// For a seed that refuses commands: kAwaitsMeetingText, why it founds no cluster, and what to do.
  std::string why_not_founded;
  std::vector<ForeignNode> foreign_nodes;  ///< those that we have a link to
  bool is_draining = false;                ///< we are about to be removed or reset, and start no new requests
  Redirects redirects = Redirects::kNone;
  /// If we are removed: the members that serve, as far as we know. `alive` is of no use then: members send us
  /// no heartbeats.
  std::set<NodeId> serving;
  /// For each member, the nodes that find it down, including this one. Only for display.
  std::map<NodeId, std::set<NodeId>> found_down;
  /// The members whose disks are not kOk, including this node. Only those that we have a link to.
  std::map<NodeId, DiskState> disks;
  /// Whether clients may not add data now. It is FindLackOfRoom(), computed once.
  bool is_out_of_room = false;
  /// The lowest feature level that any member, dead or alive, last ran with.
  uint32_t feature_level = kCurrentFeatureLevel;
  /// N, R, W as configured; use the functions, which cap them by the number of members.
  uint8_t replication_factor = 3;
  uint8_t read_quorum = 2;
  uint8_t write_quorum = 2;
  uint8_t write_zones = 1;  ///< an acknowledged write is in this many zones; never capped

  bool Supports(uint32_t level) const { return feature_level >= level; }
  bool IsAlive(NodeId node) const { return alive.contains(node); }
  /// Whether clients may be sent to the node.
  bool Serves(NodeId node) const { return is_removed ? serving.contains(node) : IsAlive(node); }
  /// Why this node refuses its clients' commands, or null if it does not. Valid as long as the view.
  const char* WhyNothingIsServed() const;
  const membership::Member* Find(NodeId node) const;
  /// Empty if the node has none, or is no member.
  std::string_view ZoneOf(NodeId node) const;
  bool HasRoom(NodeId node) const { return !disks.contains(node); }
  bool HasDiskFailed(NodeId node) const { return !HasRoom(node) && disks.at(node) == DiskState::kFailed; }
  /// Whether a live member with a share is full, or too few are left without the crowded ones. A full node
  /// must stay in the cluster to get the deletions. Deletions would not help a crowded one, so the others go
  /// on until it fails.
  bool FindLackOfRoom() const;
  /// How many other members say that the node is down.
  size_t OthersFindDown(NodeId node) const;
  size_t Homes() const;
  size_t R(uint8_t requested = 0) const;
  size_t W(uint8_t requested = 0) const;
};
using ClusterViewPtr = std::shared_ptr<const ClusterView>;

}  // namespace orrery::replication
