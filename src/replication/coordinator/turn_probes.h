#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "orrery/base/fifo.h"
#include "orrery/base/node_id.h"
#include "orrery/base/slot.h"
#include "replication/protocol/outbox.h"

namespace orrery::replication {

/// Lets the quorum reads of many slots share one question to a peer: "Has any other node changed my slots?"
/// The peer answers with its change count (RemoteChanges). A slot may join if it was current at the count
/// that the peer last reported (docs/internals/replication.md, quorum reads). Owned by ReadQuorum; used on
/// its loop.
class TurnProbes {
 public:
  /// Several round trips on a local network, but a small part of one between distant nodes.
  static constexpr uint64_t kShareUs = 500;

  struct Asked {
    SlotId slot = 0;
    uint64_t probe_id = 0;  ///< in the slot's own numbering
  };

  /// Whether a slot may join. count: the peer's change count at which the slot was current; 0 if unknown.
  bool MayJoin(NodeId peer, uint64_t count) const;
  void Join(NodeId peer, SlotId slot, uint64_t probe_id) { At(peer).joining.push_back({slot, probe_id}); }
  /// Asks the peer in this turn even if no slot joins, so that it starts to report its count.
  void Want(NodeId peer) { At(peer).is_wanted = true; }
  /// Sends the turn's questions. While a question to a peer is in flight, the next one waits up to kShareUs
  /// for the answer and collects more slots.
  void Send(uint16_t loop, uint16_t loops, uint64_t now_us, Outbox* outbox);
  /// Returns the slots of an answered question. Drops earlier, unanswered questions; their slots ask again.
  std::vector<Asked> Take(NodeId peer, uint64_t id);
  void Learn(NodeId peer, uint64_t count) { At(peer).count = count; }
  void Forget(NodeId peer);

 private:
  struct Question {
    uint64_t id = 0;
    uint64_t sent_us = 0;
    std::vector<Asked> slots;
  };
  struct Peer {
    NodeId id;
    uint64_t count = 0;  ///< 0: not known
    bool is_wanted = false;
    std::vector<Asked> joining;
    Fifo<Question> asked;  ///< by id
  };

  Peer& At(NodeId id);
  static bool Waits(const Peer& peer, uint64_t now_us);

  std::vector<Peer> peers_;
  uint64_t last_id_ = 0;
};

}  // namespace orrery::replication
