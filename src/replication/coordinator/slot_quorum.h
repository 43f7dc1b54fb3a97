#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include <utility>
#include "orrery/base/fifo.h"
#include "orrery/base/prefetch.h"
#include "orrery/causality/slot_clock.h"
#include "orrery/replication/cluster_view.h"

namespace orrery::replication {

/// What a coordinator knows about the other nodes of one slot: which events they have, and which probes they
/// have answered. An event is settled when it and all events applied before it are on W nodes. Pure: no
/// messages, no clock.
class SlotQuorum {
 public:
  /// A home has committed these events.
  void LearnClock(NodeId home, const causality::SlotClock& clock);
  void LearnDot(NodeId home, const causality::Dot& upto);
  /// A fallback has hints for an absent home: the actor's events from the commit point up to this one.
  void LearnHint(NodeId fallback, NodeId home, const causality::Dot& upto);
  /// The link broke. The node may have lost events that it had not synced.
  void Forget(NodeId node);
  uint64_t KnownOf(NodeId home, const causality::Actor& actor) const;
  /// The home's floor for `node`, as far as we know.
  uint64_t FloorKnownOf(NodeId home, NodeId node) const;

  /// How many other homes have the event, directly or as a hint on a fallback. A home and its hint count as
  /// one copy, because the fallback drops the hint once the home has it.
  size_t OtherCopies(const causality::Dot& dot) const;

  /// Whether copies on this node and on these others satisfy `write-zones`.
  static bool SpansWriteZones(const ClusterView& view, std::span<const NodeId> others) {
    return !CountsZones(view) || HasEnoughZones(view, others);
  }
  /// The same for the nodes that have the event, as homes or as fallbacks.
  bool IsInWriteZones(const ClusterView& view, const causality::Dot& dot) const;

  /// Starts over with this clock as the base. All its events must be found on W nodes again.
  void Rebase(const causality::SlotClock& clock);
  /// Records an event that was applied here, and returns its sequence number. A reply that depends on the
  /// event waits until settled() reaches that number. `events`: how many of the actor's events, up to this
  /// one, are new here. They settle together.
  uint64_t Saw(const causality::Dot& dot, uint64_t events = 1);
  /// The same for an event that needs no other copy. REQUIRES: all_settled().
  uint64_t SawSettled() { return settled_ = ++last_seen_; }
  uint64_t last_seen() const { return last_seen_; }
  /// Returns the sequence number up to which all events are on write_quorum nodes, including this one.
  /// With a view, the events of `self` must also be in its write zones. Those of other coordinators need not,
  /// so that reads go on when a zone is lost.
  uint64_t Settle(size_t write_quorum, const ClusterView* view = nullptr, const causality::Actor& self = {});
  /// The last result of Settle.
  uint64_t settled() const { return settled_; }
  bool base_settled() const { return base_settled_; }
  bool all_settled() const { return base_settled_ && unsettled_.empty(); }
  /// The newest unsettled event of each actor.
  causality::VersionVector Unsettled() const;
  /// The counter of the actor's first unsettled event, or 0. REQUIRES: base_settled().
  uint64_t OldestUnsettled(const causality::Actor& actor) const;

  /// Lets the actor's events up to this one settle without proof of their copies.
  void Presume(const causality::Dot& upto) { presumed_.Raise(upto); }
  const causality::VersionVector& presumed() const { return presumed_; }
  causality::VersionVector TakePresumed() { return std::exchange(presumed_, {}); }

  /// A node has answered a probe. The answer counts once our clock covers the node's.
  void Answered(NodeId node, uint64_t probe_id, const causality::SlotClock& theirs,
                const causality::SlotClock& ours);
  /// Our clock advanced: answers that waited for it may count now.
  void Recheck(const causality::SlotClock& ours);
  /// A node has answered that we lack none of its events.
  void AnsweredCurrent(NodeId node, uint64_t probe_id);
  /// Whether we have all events that the node had when it answered this probe or a later one.
  bool IsCurrent(NodeId node, uint64_t probe_id) const;
  /// The node's change count (RemoteChanges) at which we lacked none of its events; 0 if unknown.
  uint64_t CurrentUnder(NodeId node) const;
  void LearnCurrentUnder(NodeId node, uint64_t count) { At(node).current_under = count; }
  void ForgetCurrentUnder();

  /// Prefetches the memory that the next event needs.
  void Prefetch() const {
    PrefetchBytes(nodes_.data(), nodes_.size() * sizeof(Node));
    unsettled_.PrefetchEnd();
  }

 private:
  /// State that few slots need.
  struct Rare {
    std::map<NodeId, causality::VersionVector> hints;  ///< by the home that they are for
    uint64_t waiting_probe = 0;
    causality::SlotClock waiting_for;
  };
  struct Node {
    NodeId id;
    causality::SlotClock holds;
    uint64_t current_probe = 0;
    uint64_t current_under = 0;
    std::unique_ptr<Rare> rare;

    Rare& MakeRare();
    bool has_hints() const { return rare != nullptr && !rare->hints.empty(); }
  };
  struct Seen {
    uint64_t sequence = 0;
    causality::Dot dot;
    uint64_t first_counter = 0;  ///< of the events that came with it
  };

  static bool CountsZones(const ClusterView& view) { return view.write_zones > 1; }
  static bool HasEnoughZones(const ClusterView& view, std::span<const NodeId> others);
  Node& At(NodeId id);
  const Node* Find(NodeId id) const;

  // Members that every command needs come first.
  std::vector<Node> nodes_;
  Fifo<Seen> unsettled_;
  uint64_t last_seen_ = 0;
  uint64_t settled_ = 0;
  bool base_settled_ = true;
  causality::SlotClock base_;
  causality::VersionVector presumed_;
};

}  // namespace orrery::replication
