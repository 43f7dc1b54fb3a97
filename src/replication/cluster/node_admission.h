#pragma once

#include <map>
#include <set>
#include <string>

#include "replication/catalog/catalog_replica.h"
#include "replication/cluster/founding.h"
#include "replication/cluster/roster.h"
#include "replication/cluster/seed_book.h"
#include "replication/cluster/split_watch.h"

namespace orrery::replication {

/// Gets this node into its cluster, and decides which other nodes may join (docs/internals/cluster.md). It
/// moves the node through the StartPhases. Part of ClusterControl.
///
/// A new node asks the first node that it meets for the member map, chooses its tokens to fit, and only then
/// introduces itself. If the map already lists it, its disk is old, and it takes its former place. If it
/// meets only other new nodes, Founding says when they may become a cluster.
///
/// A node that brings data is admitted only if its map and ours have a member in common. A node without data
/// may join a cluster with data only if slots can move there.
class NodeAdmission {
 public:
  NodeAdmission(ControlContext* context, Roster* roster, CatalogReplica* catalog, const SeedBook* seeds);

  /// Chooses the initial state.
  void Start();
  /// Stops waiting for answers that are overdue.
  void Tick(uint64_t now_us);
  /// Resends unanswered requests. A link may have dropped them, or they may have come too early.
  void AskAgain();
  /// Leaves kFetchingCatalog if the catalog has arrived or is overdue.
  void CheckCatalog();
  /// Founds a cluster if this node may. Call it after every event that can change the answer.
  void TryFounding();

  void OnPeerUp(NodeId peer);
  void OnPeerDown(NodeId peer);
  void OnMet(const PeerEndpoint& address) { met_.insert(address); }

  void OnIntroduction(NodeId from, std::string_view bytes);
  void OnMembers(NodeId from, const membership::MembershipMap& known, SenderState sender_state);
  void OnRefusal(NodeId from, const std::string& why);
  void OnVote(NodeId from, std::string_view bytes) { founding_.OnVote(from, bytes); }
  void SendIntroduction(NodeId to);
  void SendMembers(NodeId to);

  const std::string& last_refusal() const { return last_refusal_; }
  /// Fills in why this node founds no cluster, and the nodes of other clusters.
  void Describe(ClusterView* view) const;

 private:
  // Joining.
  SenderState OwnSenderState() const;
  bool Trusts(NodeId from, SenderState sender_state) const;
  bool IsMet(NodeId peer) const;
  void AdoptFounders(const membership::MembershipMap& known);
  void OnFirstAnswer(const membership::MembershipMap& known, bool is_trusted);
  void ChooseTokens(const membership::MembershipMap& known);
  void ResumeMembership(const membership::MembershipMap& known);
  void IntroduceUnanswered();
  bool IsOurTurnToIntroduce() const;
  void IntroduceToAll();
  bool MayCompare(NodeId from, const membership::MembershipMap& known) const;
  void Compare(const membership::MembershipMap& known);
  void EndComparing();
  void FinishJoining();
  void AnnounceJoined();
  void ExplainWaiting(uint64_t now_us);

  // Admitting others.
  void JudgeDeferred();
  void Judge(const membership::Member& member, bool brings_data, std::string_view introduction);
  void JudgeClaim(NodeId from, const membership::MembershipMap& known);
  std::string WhyNotAdmitted(const membership::Member& member, bool brings_data) const;
  void Admit(const membership::Member& member);
  void Refuse(const membership::Member& member, const std::string& why);
  void NoteRefusal(const std::string& why, const std::string& line);

  const ControlContext& context_;
  ControlState& state_;
  Roster& roster_;
  CatalogReplica& catalog_;
  const SeedBook& seeds_;
  Founding founding_;
  SplitWatch split_watch_;
  uint64_t compare_until_us_ = 0;
  uint64_t fetch_until_us_ = 0;             ///< 0 unless we had to wait for the catalog
  uint64_t asked_us_ = 0;                   ///< when a new node first asked for the members
  std::map<NodeId, std::string> deferred_;  ///< introductions that we cannot judge yet
  std::set<NodeId> joining_;                ///< the members of the cluster with data that we are joining
  /// Unknown nodes that bring data. We have asked them for their maps.
  std::map<NodeId, membership::Member> claims_;
  std::set<PeerEndpoint> met_;   ///< from CLUSTER MEET
  std::string why_not_founded_;  ///< as last logged
  uint64_t explain_at_us_ = 0;   ///< when to log it again
  std::string last_refusal_;
};

}  // namespace orrery::replication
