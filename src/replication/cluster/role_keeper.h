#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string_view>

#include "orrery/replication/cluster_view.h"
#include "replication/cluster/roster.h"

namespace orrery::replication {

/// Knows the ranks of all members, and changes this node's rank so that two coordinators never overlap
/// (docs/internals/cluster.md#changing-coordinators).
///
/// A change takes one round. The node announces its next rank. Every node then pauses, waits for the replies
/// to what it has begun, and says so. When all live members have, the node announces the rank as its own, and
/// they go on. A round that takes too long is called off, and tried again later.
///
/// If the link between two homes breaks, each would coordinate. So both take a worse rank, and leave their
/// slots to a home that reaches both.
///
/// Part of ClusterControl, which must publish a view after each event. The work is done in Update.
class RoleKeeper {
 public:
  RoleKeeper(const ControlContext* context, const Roster* roster) : context_(*context), roster_(*roster) {}

  void Start();
  /// Returns whether a view is due.
  [[nodiscard]] bool Tick();
  /// Gives up all roles for good. Calls done when others have them, or at once if no node can take them.
  void Resign(std::function<void()> done);

  void OnPeerUp(NodeId peer) { AnnounceTo({peer}); }
  void OnPeerDown(NodeId peer) { peers_.erase(peer); }
  void OnStanding(NodeId from, std::string_view body);
  void OnPaused(NodeId from, std::string_view body);
  /// One of our loops has reported Roles::pause_id.
  void OnLoopPaused(uint64_t pause_id) { paused_loops_ += pause_id == pause_id_ ? 1 : 0; }

  /// Takes the next steps, and fills in the roles. REQUIRES: the rest of the view is complete.
  void Update(ClusterView* view);

 private:
  struct Peer {
    Standing standing;
    std::set<NodeId> down;        ///< the members that it does not reach
    uint64_t suspicions = 0;      ///< how often we have come to be among them
    uint64_t round = 0;           ///< its latest
    uint64_t round_until_us = 0;  ///< we pause no longer for that round
    uint64_t our_answer = 0;      ///< the last of its rounds for which we have paused
    uint64_t its_answer = 0;      ///< the last of our rounds for which it has paused
  };

  bool DoesAPeerReach(NodeId member) const;
  void WatchLinks();
  Rank WantedRank() const;
  void BeginRound(Rank next);
  void CallOffRound();
  void SetStanding(Standing standing);
  void AnnounceTo(const std::set<NodeId>& peers);
  Standing StandingOf(NodeId member) const;
  void UpdatePause(const ClusterView& view);
  bool HasPaused() const {
    return pause_ == Pause::kRequests && paused_loops_ == context_.options.loop_count;
  }
  void AnswerRounds();
  bool HaveAllPaused(const ClusterView& view) const;
  bool KnowsAllRanks(const ClusterView& view) const;
  bool MayStop(const ClusterView& view) const;

  const ControlContext& context_;
  const Roster& roster_;
  std::map<NodeId, Peer> peers_;  ///< the linked nodes that have announced their standing

  // Our links.
  std::optional<std::set<NodeId>> announced_down_;  ///< none: our peers may have got different lists
  bool is_half_linked_ = false;
  uint64_t links_as_judged_us_ = 0;  ///< when they last agreed with is_half_linked_

  // Our own changes.
  Standing own_;
  uint64_t round_ = 0;
  int failed_rounds_ = 0;  ///< since the last change
  uint64_t due_us_ = 0;    ///< the end of the round; between rounds, the earliest start of the next one
  bool has_resigned_ = false;
  std::function<void()> on_resigned_;

  // Our part in the rounds of all nodes, including our own.
  std::map<NodeId, uint64_t> rounds_;  ///< those under way
  Pause pause_ = Pause::kNone;
  uint64_t pause_id_ = 0;
  size_t paused_loops_ = 0;
};

}  // namespace orrery::replication
