#pragma once

#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "orrery/membership/gossip.h"
#include "orrery/runtime/clock.h"
#include "replication/cluster/cluster_options.h"
#include "replication/cluster/control_messages.h"
#include "replication/cluster/control_state.h"
#include "replication/cluster/node_state.h"

namespace orrery::replication {

/// How often the log repeats a warning that still holds.
inline constexpr uint64_t kWarningIntervalUs = 60'000'000;

/// What all parts of a ClusterControl share.
struct ControlContext {
  ClusterOptions options;
  ClusterHooks hooks;
  runtime::Clock* clock = nullptr;
  std::function<void()> publish_view;
  ControlState state{};

  uint64_t NowUs() const { return clock->MonotonicUs(); }
  void Send(NodeId to, ControlKind kind, std::string_view body = {}) const {
    hooks.send(to, ControlMessage(kind, body));
  }
};

ring::RingMember RingMemberOf(const membership::Member& member);
/// The members of the map that are up.
std::vector<ring::RingMember> RingMembersOf(const membership::MembershipMap& map);

/// The members that this node knows, its links to them, and the rings that follow from them. Stores the
/// member map and spreads it by gossip. Part of ClusterControl.
class Roster {
 public:
  Roster(const ControlContext* context, NodeState stored, storage::RowStore* store, runtime::Random* random);

  NodeId self() const { return stored_.id; }
  const NodeState& stored() const { return stored_; }
  const membership::MembershipMap& members() const { return stored_.members; }
  /// REQUIRES: WriteOwnEntry has been called.
  const membership::Member& own() const { return *members().Find(self()); }
  /// Whether the node is a member or has been one.
  bool Knows(NodeId node) const { return members().Find(node) != nullptr; }
  bool KnowsAnyOf(const membership::MembershipMap& map) const;
  bool IsMember(NodeId node) const;
  bool is_removed() const { return !IsMember(self()); }
  uint32_t feature_level() const { return feature_level_; }
  bool ClusterHasData() const;
  bool has_founders() const { return founders_ != nullptr; }
  /// Whether the other members with a share can hold all N copies of each slot.
  bool CanDoWithout(NodeId node) const;

  // These change only the map in memory. Call Apply or ApplyAndSpread afterward.

  /// Returns whether the map has changed.
  bool Merge(const membership::Member& entry) { return stored_.members.Merge(entry); }
  bool Merge(const membership::MembershipMap& map);
  /// Replaces our entry and raises its version.
  void UpdateOwnEntry(membership::Member entry);
  /// Updates our entry from the options and this incarnation.
  void WriteOwnEntry();
  /// Sets the fields of our entry that describe the running process.
  void DescribeProcess(membership::Member* entry) const;

  /// Saves the map, updates links and rings, and publishes a view.
  void Apply();
  /// Also tells some peers at once.
  void ApplyAndSpread();
  void Save();
  /// Makes the next Apply rebuild the rings.
  void InvalidateRings();
  /// Fills in the members, the rings, and which nodes are alive.
  void Describe(ClusterView* view) const;

  /// The nodes that we have a link to, members or not.
  const std::set<NodeId>& linked() const { return linked_; }
  std::vector<NodeId> LinkedMembers() const;
  void AddLink(NodeId peer) { linked_.insert(peer); }
  void RemoveLink(NodeId peer);

  /// Whether we hear from the peer, and its disk has not failed.
  bool IsAlive(NodeId peer) const { return detector_.IsAlive(peer) && DiskOf(peer) != DiskState::kFailed; }
  /// The other members that are not alive.
  std::set<NodeId> DownMembers() const;
  DiskState DiskOf(NodeId node) const;
  bool has_disk_failed() const { return DiskOf(self()) == DiskState::kFailed; }
  /// Notes the state of our own disk, or what a linked peer says of its disk. Returns whether it has changed.
  bool SetDisk(NodeId node, DiskState state);

  membership::FailureDetector& detector() { return detector_; }
  membership::Gossip& gossip() { return gossip_; }
  void SendGossip(const std::vector<membership::Gossip::Message>& messages) const;
  void Spread() { SendGossip(gossip_.OnLocalChange(LinkedMembers())); }

 private:
  void SyncCriticalChanges();
  void UpdatePeers();
  void UpdateRing();
  void UpdateFounders();

  const ControlContext& context_;
  NodeState stored_;
  storage::RowStore& store_;
  membership::FailureDetector detector_;
  membership::Gossip gossip_;
  std::set<NodeId> linked_;
  std::map<NodeId, DiskState> disks_;  ///< those that are not kOk

  // As of the last Apply.
  std::set<NodeId> peers_;
  std::shared_ptr<const ring::Ring> ring_;
  std::vector<ring::RingMember> ring_members_;
  std::shared_ptr<const ring::Ring> founders_;
  std::vector<ring::RingMember> founder_members_;
  size_t removals_ = 0;
  uint32_t feature_level_ = kCurrentFeatureLevel;  ///< the lowest among the members
  size_t missing_levels_ = 0;                      ///< how far the members are behind our level, added up
  bool knew_of_data_ = false;
};

}  // namespace orrery::replication
