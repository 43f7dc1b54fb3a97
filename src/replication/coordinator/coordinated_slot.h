#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <vector>

#include "orrery/base/prefetch.h"
#include "replication/coordinator/pending_queue.h"
#include "replication/coordinator/preference_list.h"
#include "replication/coordinator/slot_quorum.h"

namespace orrery::replication {

/// The current turn of the loop. All its commands run at the same instant.
struct TurnTime {
  uint64_t number = 1;
  uint64_t monotonic_us = 0;
  uint64_t wall_ms = 0;
};

/// ReadQuorum's state of a slot. A full probe goes to all participants, not just R - 1.
struct ReadState {
  bool ready = false;  ///< compared with other homes since the participants last changed
  bool probe_wanted = false;
  bool full_probe_wanted = false;
  uint32_t probed_nodes = 0;  ///< how many answers to the last probe are expected
  uint64_t probed_turn = 0;
  uint64_t probed_us = 0;
  uint64_t next_probe = 1;
  uint64_t ready_probe = 0;        ///< the probe whose answers make the slot ready
  uint64_t full_probe = 0;         ///< the last full probe
  uint64_t counts_valid_from = 0;  ///< change counts in answers to earlier probes are obsolete
  NodeId ask_first;                ///< the last entry node: its answer saves later probes
};

/// RequestRunner's state of a slot.
struct RunState {
  /// The actor of our events in this slot.
  causality::Actor ActorOf(const causality::Actor& self) const {
    return {self.node, self.incarnation + retired_actors};
  }

  uint64_t birth_floor = 0;  ///< see Transaction::Context
  /// The counter of our last event. A repair may set the slot's clock back, but no dot may be used twice.
  uint64_t last_counter = 0;
  uint32_t retired_actors = 0;  ///< one for each prepared part that ended in doubt
  uint16_t large_commands = 0;  ///< how many more commands are expected to touch a large value
  bool may_have_rival = false;  ///< see Transaction::Context
  bool is_only_copy = false;    ///< see Transaction::Context
};

/// CommitTracker's state of a slot.
struct CommitState {
  PendingQueue replies;               ///< of commands that have run
  uint64_t last_remote_sequence = 0;  ///< of the last event of another actor
  size_t write_quorum = 0;            ///< W when the placements last changed
  causality::SlotClock tracked;       ///< the events that SlotQuorum knows about
};

/// Replicator's state of a slot.
struct FallbackState {
  std::set<NodeId> refused;  ///< fallbacks that refused our hints; skipped until retry_us
  uint64_t retry_us = 0;
  uint64_t retry_pause_us = 0;
  causality::VersionVector hinted;  ///< other actors' events that we have sent to all current fallbacks
};

/// Everything that the coordinator and its parts keep for one slot. A turn of many small commands touches as
/// many cold slots, so the parts share one allocation, which is prefetched.
struct CoordinatedSlot {
  /// Members that every command needs come first, within this many bytes.
  static constexpr size_t kHotBytes = 6 * kCacheLineBytes;

  explicit CoordinatedSlot(SlotId slot) : id(slot) {}
  bool is_busy() const { return !queue.empty() || !commit.replies.empty(); }
  /// Whether only events of this node's own actor may lack copies.
  bool AreOtherActorsSettled() const {
    return quorum.base_settled() && quorum.settled() >= commit.last_remote_sequence;
  }

  const SlotId id;
  bool has_unapplied = false;  ///< a command has run, but its event is not applied yet
  uint32_t handed_over = 0;    ///< commands that a peer is running for us; later ones wait for them
  PendingQueue queue;
  Participants participants;  ///< chosen by Replicator
  ReadState read;
  RunState run;
  CommitState commit;
  SlotQuorum quorum;  ///< what the other nodes are known to have

  causality::SlotClock full_probe_clock;  ///< the clock that ReadQuorum sent with read.full_probe
  FallbackState fallbacks;
  NodeId handed_to;  ///< the peer that runs the handed-over commands
};

/// By slot id. Null until the first request for the slot arrives.
using CoordinatedSlots = std::vector<std::unique_ptr<CoordinatedSlot>>;

}  // namespace orrery::replication
