#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "replication/cluster/roster.h"
#include "replication/cluster/seed_book.h"

namespace orrery::replication {

/// Decides whether a newcomer may found a cluster (docs/internals/cluster.md#founding-a-cluster). Part of
/// NodeAdmission.
///
/// An empty disk does not say whether it is new or was lost, and a silent seed may hold a cluster's data. So
/// time alone never founds a cluster. It takes the word of the other founders that they belong to none.
class Founding {
 public:
  Founding(const ControlContext* context, const Roster* roster, const SeedBook* seeds)
      : context_(*context), roster_(*roster), seeds_(*seeds) {}

  void OnPeerUp(NodeId peer) const;
  void OnPeerDown(NodeId peer);
  void OnMembers(NodeId from, const membership::MembershipMap& known, SenderState sender_state);
  void OnVote(NodeId from, std::string_view bytes);
  /// Tells the linked nodes whether our own settings allow a new cluster, if that has changed.
  void UpdateVote();
  void RepeatVote() const;

  /// Whether this node is a seed, and all founders that it expects are here.
  bool IsGathered() const;
  /// Whether every seed is here, and there are several. Then it is no use to wait for a member to find us.
  bool IsComplete() const;
  /// Whether the founders are gathered, agree, and have each other on their disks.
  bool MayFound() const;
  bool IsNewcomer(NodeId peer) const;
  /// Why this node founds no cluster, and what the operator can do. Empty if it is none of its seeds.
  std::string WhyNot() const;

 private:
  /// What a linked node has last said about itself.
  enum class Standing : uint8_t {
    kKnowsCluster,  ///< it is a member, has been one, or has met one with data
    kNewcomer,
    kAcquainted,  ///< a newcomer that has stored our entry
  };

  bool IsSeed() const { return seeds_.Nodes().contains(roster_.self()); }
  bool KnowsOfCluster() const;
  size_t Expected() const;
  size_t CountWith(const SeedBook::Filter& counts) const;
  bool AreEnough(const SeedBook::Filter& counts) const;
  bool IsAcquainted(NodeId peer) const;
  SeedBook::Filter Newcomers() const;
  void SendVote(NodeId to) const;

  const ControlContext& context_;
  const Roster& roster_;
  const SeedBook& seeds_;
  std::map<NodeId, Standing> standings_;
  std::set<NodeId> objectors_;  ///< newcomers that miss some of the founders that they expect
  bool agrees_ = false;         ///< our last vote
};

}  // namespace orrery::replication
