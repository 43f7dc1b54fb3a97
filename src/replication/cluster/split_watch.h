#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "replication/cluster/roster.h"

namespace orrery::replication {

/// Notices linked nodes that serve another cluster, and warns about them for as long as the link lasts
/// (docs/internals/cluster.md#two-clusters). A refusal in either direction raises the suspicion, and the
/// other node's member map settles it. So both sides notice, even if only one refuses. Part of NodeAdmission.
class SplitWatch {
 public:
  SplitWatch(const ControlContext* context, const Roster* roster) : context_(*context), roster_(*roster) {}

  /// We have refused the peer, or it has refused us.
  void OnRefusal(NodeId peer);
  void OnMembers(NodeId from, const membership::MembershipMap& known, SenderState sender_state);
  void OnPeerDown(NodeId peer) { suspects_.erase(peer); }
  /// Call once a second.
  void AskAgain();

  std::vector<ForeignNode> Foreigners() const;

 private:
  struct Suspect {
    uint64_t since_us = 0;
    uint64_t warn_at_us = 0;
    std::optional<ForeignNode> foreign{};  ///< set while its map confirms the suspicion
  };

  bool IsForeign(const Suspect& suspect, const membership::MembershipMap& known) const;

  const ControlContext& context_;
  const Roster& roster_;
  std::map<NodeId, Suspect> suspects_;
};

}  // namespace orrery::replication
