#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "replication/catalog/catalog_replica.h"
#include "replication/cluster/roster.h"

namespace orrery::replication {

/// Gets this node into its cluster, and decides which other nodes may join (docs/membership.md). It moves the
/// node through the StartPhases. Part of ClusterControl.
///
/// A new node asks the first node that it meets for the member map, chooses its tokens to fit, and only then
/// introduces itself. If the map already lists it, its disk is old, and it takes its former place.
///
/// A node that brings data is admitted only if its map and ours have a member in common. A node without data
/// may join a cluster with data only if slots can move there.
class Admission {
 public:
  Admission(ControlContext* context, Roster* roster, CatalogReplica* catalog)
      : context_(*context), state_(context->state), roster_(*roster), catalog_(*catalog) {}

  /// Chooses the initial state.
  void Start();
  /// Stops waiting for answers that are overdue.
  void Tick(uint64_t now_us);
  /// Resends unanswered requests. A link may have dropped them, or they may have come too early.
  void AskAgain();
  /// Leaves kFetchingCatalog if the catalog has arrived or is overdue.
  void CheckCatalog();

  void OnPeerUp(NodeId peer);
  void OnPeerDown(NodeId peer);
  void OnOwnSeed();
  void OnMet(const std::string& host, uint16_t port) { met_.emplace(host, port); }
  void OnDialled(NodeId peer, const std::string& host, uint16_t port) { dialled_[peer] = {host, port}; }

  void OnIntroduction(NodeId from, std::string_view bytes);
  void OnMembers(NodeId from, const membership::MembershipMap& known, SenderState sender_state);
  void OnRefusal(NodeId from, const std::string& why);
  void SendIntroduction(NodeId to);
  void SendMembers(NodeId to);

  const std::string& last_refusal() const { return last_refusal_; }

 private:
  using Address = std::pair<std::string, uint16_t>;

  // Joining.
  SenderState OwnSenderState() const;
  bool Trusts(NodeId from, SenderState sender_state) const;
  bool IsMet(NodeId peer) const;
  void AdoptFounders(const membership::MembershipMap& known);
  void OnFirstAnswer(const membership::MembershipMap& known, bool is_trusted);
  void ChooseTokens(const membership::MembershipMap& known);
  void ResumeMembership(const membership::MembershipMap& known);
  void IntroduceToAll();
  bool MayCompare(NodeId from, const membership::MembershipMap& known) const;
  void Compare(const membership::MembershipMap& known);
  void EndComparing();
  void FinishJoining();
  void AnnounceJoined();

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
  uint64_t compare_until_us_ = 0;
  uint64_t fetch_until_us_ = 0;             ///< 0 unless we had to wait for the catalog
  uint64_t asked_us_ = 0;                   ///< when a new node first asked for the members
  std::map<NodeId, std::string> deferred_;  ///< introductions that we cannot judge yet
  std::set<NodeId> joining_;                ///< the members of the cluster with data that we are joining
  /// Unknown nodes that bring data. We have asked them for their maps.
  std::map<NodeId, membership::Member> claims_;
  std::set<Address> met_;  ///< from CLUSTER MEET
  std::map<NodeId, Address> dialled_;
  std::string last_refusal_;
};

}  // namespace orrery::replication
