#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "replication/catalog/catalog_replica.h"
#include "replication/cluster/departure.h"
#include "replication/cluster/node_admission.h"
#include "replication/cluster/role_keeper.h"
#include "replication/cluster/roster.h"
#include "replication/cluster/seed_book.h"

namespace orrery::replication {

/// Tracks which nodes belong to the cluster and which are alive, and publishes the ClusterViews that the
/// shards use (docs/internals/cluster.md). It passes events to its parts: Roster, SeedBook, NodeAdmission,
/// Departure, RoleKeeper and CatalogReplica. Deterministic: events come in, calls of the hooks go out. Each
/// node has one, on its first loop.
class ClusterControl {
 public:
  using Hooks = ClusterHooks;

  /// state: from BeginIncarnation. The store must outlive this object. Changes go into its pending batch,
  /// which the turn commits.
  ClusterControl(const ClusterOptions& options, NodeState state, storage::RowStore* store,
                 runtime::Clock* clock, runtime::Random* random, Hooks hooks);
  ClusterControl(const ClusterControl&) = delete;
  ClusterControl& operator=(const ClusterControl&) = delete;

  /// Publishes the first view. Call it before anything else.
  void Start();
  /// Call every heartbeat interval.
  void Tick();
  /// Sends heartbeats if they are due. May be called any number of times during a long turn.
  void SignOfLife();

  void OnPeerUp(NodeId peer);
  void OnPeerDown(NodeId peer);
  /// Any frame from the peer proves that it is alive.
  void OnHeard(NodeId peer);
  /// Handles a message from the peer's ClusterControl.
  void OnMessage(NodeId from, std::string_view bytes);
  /// CLUSTER MEET has named this address. We trust the node there even if it is a newcomer, too.
  void OnMet(const std::string& host, uint16_t peer_port) { admission_.OnMet({host, peer_port}); }
  /// `node` has answered at an address of a seed or of CLUSTER MEET. It may be this node itself.
  void OnDialled(NodeId node, const std::string& host, uint16_t peer_port);

  /// The names among the seeds. Look them up regularly, and pass their numeric addresses to OnResolved.
  std::set<std::string> SeedNames() const { return seeds_.Names(); }
  void OnResolved(const std::string& name, std::set<std::string> hosts);
  /// The addresses of seeds that should be dialled now. Ask once a second.
  std::set<PeerEndpoint> SeedsToDial() const;

  void SetQuorums(uint8_t n, uint8_t r, uint8_t w);
  void SetZoneRules(uint8_t write_zones, const std::string& coordinator_zone);
  /// Takes effect at the next Tick.
  void SetExpectedFounders(uint32_t count) { context_.options.expected_founders = count; }
  /// Tells the other members at once if the state has changed.
  void SetDiskState(DiskState state);
  void SetLeavePatience(uint64_t us) { context_.options.leave_patience_us = us; }

  // An operator's requests. A refusal is kInvalid, with the reason.

  /// Starts to hand everything over to the other members. The node then removes itself.
  Status Leave() { return departure_.Leave(); }
  /// Removes a dead member for good; the others rebuild its copies. A live member without a share is asked
  /// to leave instead, because it may hold hints. Removing a node twice is not an error.
  Status Remove(NodeId node) { return departure_.Remove(node); }
  /// Like Remove, but only if enough other members can take its place.
  Status Replace(NodeId node) { return departure_.Replace(node); }
  Status SetShare(uint32_t weight, const std::string& zone);
  /// The node is about to stop: the other homes take over its slots. Calls done when they have, or if they
  /// cannot. That may take for ever, so the caller needs a time limit.
  void Resign(std::function<void()> done);
  /// A loop has ended the work that Roles::pause holds back.
  void OnLoopPaused(uint64_t pause_id);

  /// For CLUSTER RESET of the only member: while this is set, the node starts no new requests.
  void RefuseRequests(bool refuses);
  /// Ignores messages and new links from now on, so that no cluster admits a node that is being reset.
  void FallSilent() { context_.state.reset = ResetPhase::kEnded; }

  /// Applies the changes atomically and in order. Calls done when they are on our disk and all loops of all
  /// reachable members see them. Waits at most a second for other members. A starting node catches up first.
  /// Without changes, it waits until all our loops see what the reachable members have.
  /// Errors: kFull (size limit), kUnavailable (this node serves nothing), or that of a failed commit.
  void ChangeCatalog(std::vector<CatalogChange> changes, CatalogReplica::Done done);
  /// Includes the uncommitted changes of this turn.
  const CatalogPtr& catalog() const { return catalog_.catalog(); }

  const ClusterViewPtr& view() const { return view_; }
  const membership::MembershipMap& members() const { return roster_.members(); }
  NodeId self() const { return roster_.self(); }
  bool is_leaving() const { return departure_.is_leaving(); }
  /// False while we have left but no member knows it. If we stopped now, the others would consider us dead.
  bool is_removal_known() const { return departure_.is_removal_known(); }
  /// Why we last refused a node, or were refused.
  const std::string& last_refusal() const { return admission_.last_refusal(); }

 private:
  CatalogReplica::Hooks CatalogHooks();
  void DetectFailures(uint64_t now_us);
  void SendHeartbeats(uint64_t now_us);
  void OnHeartbeat(NodeId from, std::string_view body);
  void AskAgain();
  void GossipRound();
  void Dispatch(NodeId from, ControlKind kind, std::string_view body);
  void OnGossip(NodeId from, std::string_view bytes);
  void OnMembers(NodeId from, std::string_view bytes);
  void PublishIfChanged() { Publish(false); }
  void Publish(bool always);
  void UpdateCatalogPeers(const ClusterView& next);
  bool UpdateDownList();

  ControlContext context_;
  CatalogReplica catalog_;
  Roster roster_;
  SeedBook seeds_;
  NodeAdmission admission_;
  Departure departure_;
  RoleKeeper roles_{&context_, &roster_};
  ClusterViewPtr view_;
  uint64_t last_gossip_us_ = 0;
  uint64_t last_heartbeat_us_ = 0;
  std::set<NodeId> reported_down_;
  /// Catalog changes that wait until the node has started.
  std::vector<std::pair<std::vector<CatalogChange>, CatalogReplica::Done>> held_changes_;
};

}  // namespace orrery::replication
