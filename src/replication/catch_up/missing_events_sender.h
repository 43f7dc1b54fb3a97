#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "replication/context/shard_context.h"

namespace orrery::replication {

/// Sends peers the events that they lack in our slots, from the backlogs, or tells them to merge if they lack
/// too much. Remembers what is on its way, so that a peer that reports the same clock twice does not get its
/// events twice. Owned by CatchUp; used on the shard's loop.
class MissingEventsSender {
 public:
  /// Events of one slot that are sent to a peer at once. The peer asks for more when it has applied them.
  static constexpr size_t kSlotBytesMax = size_t{1} << 20;
  /// If the peer's clock does not cover an event this long after it was sent, the event counts as lost.
  static constexpr uint64_t kPatienceUs = 1'000'000;
  static constexpr uint64_t kRelayUs = 120'000'000;

  explicit MissingEventsSender(ShardContext* context) : context_(*context) {}

  enum class Haste : uint8_t {
    kUrgent,  ///< a command or a transfer may need the events, so they pass those of other slots
    kUsual,
    kHasWaited,  ///< the peer's clock may be outdated by now
  };
  void Send(NodeId peer, SlotId slot, const causality::SlotClock& peer_clock, Haste haste);
  /// The clock that the peer will have when all that was sent has arrived.
  causality::SlotClock AfterArrival(NodeId peer, SlotId slot, causality::SlotClock peer_clock) const;
  /// Whether some of that has yet to leave.
  bool IsSending(NodeId peer, SlotId slot) const {
    return in_flight_.contains({peer, slot}) && pacer().HasYetToSend(peer, slot);
  }
  /// A peer that is behind this clock answers with its own, unless this one is an answer.
  void SendClock(NodeId peer, SlotId slot, bool answer = false);
  /// The peer begins to merge the slot from us. If it is no home yet, no coordinator sends it the events of
  /// that time, and the backlog may drop them. So we relay them until it is a home, or for kRelayUs.
  void OnMergeBegun(NodeId peer, SlotId slot);
  /// Call this after each commit.
  void Relay();
  /// This node has applied the event. If it is long, the other homes need time to receive and store it.
  void OnApplied(const causality::EncodedEvent& event) {
    if (event.bytes.size() > context_.options.pieces.whole_bytes_max) NoteLongEvent(event);
  }
  /// Whether the next event that the peer lacks is a long one that is probably still on its way.
  bool IsAboutToCatchUp(NodeId peer, SlotId slot, const causality::SlotClock& peer_clock) const;
  /// The peer may have dropped what was sent. If it asks again, it gets the events at once.
  void ForgetSent(NodeId peer, SlotId slot) { in_flight_.erase({peer, slot}); }
  /// A link has come or gone, so they may not be on their way.
  void ForgetLongEvents() { long_until_us_.clear(); }
  void OnPeerDown(NodeId peer);
  /// Forgets what counts as lost.
  void Tick(uint64_t now_us);

 private:
  using Key = std::pair<NodeId, SlotId>;
  struct InFlight {
    causality::SlotClock upto;  ///< the peer's clock once everything sent has arrived
    /// The peer's clock when it was told to merge. It is told again only after it has reported a newer one.
    std::optional<causality::SlotClock> told_behind;
    uint64_t until_us = 0;  ///< from then on, the events count as lost
  };

  EventPacer& pacer() const { return context_.outbox->pacer(); }
  bool MustWait(NodeId peer, SlotId slot) const { return pacer().IsSated(peer) || pacer().Has(peer, slot); }
  void NoteLongEvent(const causality::EncodedEvent& event);
  bool MustCatchUpFirst(NodeId peer, const SlotReplica& replica,
                        const causality::SlotClock& peer_clock) const;
  bool MayPruneSoon(const SlotReplica& replica, const causality::SlotClock& peer_clock) const;
  bool MayBeDropped(NodeId peer, const std::vector<causality::EventPtr>& events) const;
  void SendWhenIdle(const Key& key, const causality::SlotClock& peer_clock, bool is_urgent);
  bool RelayMore(const Key& key, InFlight* relay);
  void SendEvents(const Key& key, const std::vector<causality::EventPtr>& events, InFlight* in_flight);

  ShardContext& context_;
  std::map<Key, InFlight> in_flight_;
  std::map<Key, InFlight> relayed_;
  std::map<Key, causality::SlotClock> paced_;                            ///< until the pacer is idle
  std::map<std::pair<SlotId, causality::Dot>, uint64_t> long_until_us_;  ///< then an event counts as lost
};

}  // namespace orrery::replication
