#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "orrery/causality/version_vector.h"

namespace orrery::causality {

/// What a replica has seen of a slot. A counter n for an actor means that the replica has applied exactly the
/// events 1 to n of this actor.
///
/// Counters of old incarnations are pruned once every home has all their events. A node's floor then covers
/// all of its pruned incarnations, so the clock grows with the number of nodes, not with the number of
/// restarts (docs/internals/replication.md). A value type.
class SlotClock {
 public:
  struct Floor {
    NodeId node;
    uint64_t incarnation = 0;  ///< all dots of smaller incarnations count as covered
    bool operator==(const Floor&) const = default;
  };

  bool Covers(const Dot& dot) const;
  /// Whether this clock covers all counters of the other one. Ignores the other's floors.
  bool CoversAll(const SlotClock& other) const;
  /// Whether this clock covers every dot that the other one covers, including those below its floors.
  bool CoversEveryDotOf(const SlotClock& other) const { return !FindLacking(other); }
  /// A dot that the other clock covers and this one does not.
  std::optional<Dot> FindLacking(const SlotClock& other) const;
  uint64_t Get(const Actor& actor) const { return counters_.Get(actor); }
  /// Records that the replica has applied this event. REQUIRES: it is the next event of its actor.
  void Advance(const Dot& dot);
  void Join(const SlotClock& other);
  /// Raises the actor's counter to at least this event's, even if events in between are skipped. For clocks
  /// that record what another replica has acknowledged.
  void Raise(const Dot& dot);
  /// The same for several actors.
  void JoinCounters(const VersionVector& counters);

  uint64_t FloorOf(NodeId node) const;
  bool IsPruned(const Actor& actor) const { return actor.incarnation < FloorOf(actor.node); }
  /// Raises the node's floor to at least this incarnation, and drops the counters that it now covers.
  void RaiseFloor(NodeId node, uint64_t incarnation);

  const VersionVector& counters() const { return counters_; }
  const std::vector<Floor>& floors() const { return floors_; }
  bool empty() const { return counters_.empty() && floors_.empty(); }
  bool operator==(const SlotClock&) const = default;

  void Encode(Encoder* out) const;
  static SlotClock Decode(Decoder* in);
  /// Equal clocks have equal hashes; for comparing many slots cheaply.
  uint64_t Hash() const;

 private:
  void DropClosed();
  VersionVector counters_;
  std::vector<Floor> floors_;  // sorted by node
};

}  // namespace orrery::causality
