#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "orrery/storage/hint_store.h"
#include "replication/context/shard_context.h"
#include "replication/hints/hint_delivery.h"
#include "replication/hints/hint_runs.h"
#include "replication/hints/hinted_records.h"

namespace orrery::replication {

/// Hinted handoff (Dynamo, section 4.6). As a fallback, this node keeps events on disk for homes that are out
/// of reach, answers quorum reads in their place, and delivers the events later. As a home, it tells
/// fallbacks what it has.
///
/// A fallback acknowledges a hint only if all events of the actor since the coordinator's starting point are
/// safe (docs/internals/replication.md). A full store refuses hints; it never drops any. Messages go to the
/// context's outbox. Owned by the Shard; used on its loop.
class HintService {
 public:
  static constexpr size_t kMissingBytesMax = size_t{1} << 20;

  HintService(ShardContext* context, storage::HintStore* store);

  /// Call this once, when the context is complete.
  void Load() { records_.Load(); }

  void OnHint(NodeId from, const HintMessage& message);
  /// Keeps an event that this node has made as a fallback, even if the store is full. The coordinator checks
  /// full() before it makes an event.
  [[nodiscard]] Status Keep(NodeId home, const causality::EventPtr& event);
  bool full() const { return store_.full(); }

  /// The latest event of each actor that this node keeps for any home.
  causality::SlotClock HintClock(SlotId slot) const;
  /// The kept events that the clock does not cover, sorted by actor and counter, without duplicates. At most
  /// about kMissingBytesMax.
  std::vector<causality::EventPtr> Missing(SlotId slot, const causality::SlotClock& clock) const;
  /// What a quorum read at this clock must wait for: HintClock, without the events that come after one which
  /// neither the reader nor this node has. The reader could wait for those as long as a partition lasts.
  /// missing: the result of Missing.
  causality::SlotClock ReachableFrom(SlotId slot, const causality::SlotClock& clock,
                                     const std::vector<causality::EventPtr>& missing) const;

  /// Whether this node keeps, for any home, the event that follows the applied ones of one of these
  /// incarnations. Events after a gap do not count: if no member has the events in the gap, no home can ever
  /// apply the later ones.
  bool HoldsNext(SlotId slot, const OldIncarnations& incarnations) const;

  /// The slots with hints, ascending.
  std::vector<SlotId> HintedSlots() const;

  /// Called if this node is a home.
  void OnHintOffer(NodeId from, const HintOfferMessage& message);
  /// These two are called if this node is a fallback. The answer to a probe follows the events that the asker
  /// lacks.
  void OnProbe(NodeId from, const ProbeMessage& probe);
  void OnHintWant(NodeId from, const HintWantMessage& message) { delivery_.OnWant(from, message); }

  void OnPeerUp(NodeId peer) { delivery_.OnPeerUp(peer); }
  void OnPeerDown(NodeId peer);
  void Tick(uint64_t now_us);

  /// Hints have been lost with table files. As a fallback, this node must then not answer quorum reads, until
  /// all members have been in reach together for long enough to compare their slots.
  void NoteLost() { has_lost_ = true; }
  /// Queues the turn's acknowledgements. Call this after the last hint of the turn and before the commit.
  void FlushAcks();

  /// The number and size of the hints for each home, for INFO.
  const std::map<NodeId, storage::HintStore::Totals>& totals() const { return store_.totals(); }

 private:
  struct AckKey {
    NodeId peer;
    NodeId home;
    SlotId slot = 0;
    causality::Actor actor;
    auto operator<=>(const AckKey&) const = default;
  };
  struct Ack {
    uint64_t upto = 0;
    uint64_t refused = 0;  ///< the counter of the first event that was refused; 0: none
  };

  /// The events that went with the answer to a probe.
  struct Answered {
    causality::SlotClock asked_with;
    causality::Dot last;
    bool has_gap = false;
    uint64_t until_us = 0;  ///< the asker may need this long to apply them
  };
  using PeerAndSlot = std::pair<NodeId, SlotId>;

  const Answered* FindOnItsWay(NodeId from, const ProbeMessage& probe) const;
  bool IsOnItsWay(const PeerAndSlot& to, const Answered& answered) const;
  Status Add(NodeId home, const causality::EventPtr& event);
  Status Added(NodeId home, const causality::EncodedEvent& event, Status status);
  void Refuse(NodeId from, const HintMessage& message);

  ShardContext& context_;
  storage::HintStore& store_;
  HintRuns runs_;
  HintDelivery delivery_;
  HintedRecords records_;
  std::map<AckKey, Ack> acks_;
  std::map<PeerAndSlot, Answered> answered_;
  bool has_lost_ = false;
  uint64_t together_since_us_ = 0;  ///< since when all members have been in reach; 0: they are not
};

}  // namespace orrery::replication
