#pragma once

#include <map>
#include <set>

#include "replication/cluster/client_drain.h"
#include "replication/cluster/roster.h"

namespace orrery::replication {

/// Takes nodes out of the cluster: this one when it leaves, and dead ones when an operator removes them. It
/// also decides where the clients of a departing node go. Part of ClusterControl, which describes the
/// operator's requests.
class Departure {
 public:
  Departure(const ControlContext* context, Roster* roster) : context_(*context), roster_(*roster) {}

  void Start();
  void Tick(uint64_t now_us);

  Status Leave();
  Status Remove(NodeId node);
  Status Replace(NodeId node);

  void OnAskedToLeave(NodeId from);
  void OnHeartbeat(NodeId from);
  void OnLinkLost(NodeId peer);
  /// Looks for our own removal in a peer's map. Returns true if there is nothing more to do with the map.
  bool OnMembers(NodeId from, const membership::MembershipMap& known, SenderState sender_state);

  bool is_leaving() const { return roster_.own().state == membership::MemberState::kLeaving; }
  bool is_removal_known() const { return awaited_ != Awaited::kConfirmation; }
  /// Whether the cluster's data would have too few homes without this node's share.
  bool IsShareNeeded() const;
  /// Fills in how the node treats its clients. previous: the last view, or null.
  void Describe(const ClusterView* previous, ClusterView* view) const;

 private:
  /// What our departure needs from other nodes.
  enum class Awaited : uint8_t {
    kNothing,
    kMoreMembers,   ///< we are leaving, but too few members can take our slots
    kConfirmation,  ///< we have left, but no member has said that it knows
  };

  void CheckRemainingMembers();
  void LogDrainStage() const;
  void RemoveSelf();
  void FinishLeaving();
  Redirects WhoIsRedirected() const;
  std::set<NodeId> WhoServes(const ClusterView* previous) const;

  const ControlContext& context_;
  Roster& roster_;
  ClientDrain drain_;
  Awaited awaited_ = Awaited::kNothing;
  /// Other members have accepted us in this incarnation, so our clients may be cluster clients.
  bool was_member_ = false;
  std::map<NodeId, uint64_t> link_lost_us_;  ///< recorded only after our removal
};

}  // namespace orrery::replication
