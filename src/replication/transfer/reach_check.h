#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "replication/context/shard_context.h"
#include "replication/protocol/messages.h"

namespace orrery::replication {

/// Checks that the other homes of a slot can reach this node before it takes a placement. A home without a
/// link to us would skip us, and both nodes would coordinate. A home that does not answer in time counts as
/// absent. Owned by TransferTarget; used on its loop.
class ReachCheck {
 public:
  explicit ReachCheck(ShardContext* context) : context_(*context) {}

  /// Whether all other homes have confirmed or timed out. Asks the rest.
  bool HomesReachUs(SlotId slot);
  /// Returns true for an answer, false for a question.
  bool OnMessage(NodeId from, const ReachCheckMessage& message);
  void OnPeerUp(NodeId peer) { peers_.erase(peer); }
  void OnPeerDown(NodeId peer) { peers_.erase(peer); }

 private:
  /// Each loop of a peer has its own links. Loop number slot % loops answers for a slot.
  struct Peer {
    size_t loops = 0;  ///< 0: not known yet
    std::set<size_t> reaching;
    std::map<size_t, uint64_t> ask_again_us;
    uint64_t until_us = 0;
  };

  bool ReachesUs(NodeId home, SlotId slot, uint64_t now_us);

  ShardContext& context_;
  std::map<NodeId, Peer> peers_;
};

}  // namespace orrery::replication
