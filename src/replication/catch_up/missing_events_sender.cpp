#include "replication/catch_up/missing_events_sender.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "orrery/base/marks.h"

namespace orrery::replication {

using causality::EventPtr;
using causality::SlotClock;

void MissingEventsSender::Send(NodeId peer, SlotId slot, const SlotClock& peer_clock, Haste haste) {
  const Key key{peer, slot};
  const SlotReplica* replica = context_.slots->Find(slot);
  if (replica == nullptr || peer_clock.CoversEveryDotOf(replica->clock())) {
    ForgetSent(peer, slot);
    paced_.erase(key);
    return;
  }
  // Frames may arrive through another loop's link while ours is down. Nothing can be sent then.
  if (!context_.linked.contains(peer)) return;
  const bool is_urgent = haste == Haste::kUrgent && !ORRERY_MUTATION("urgent-events-wait-their-turn");
  if (is_urgent ? MustWait(peer, slot) : pacer().IsBusy(peer))
    return SendWhenIdle(key, peer_clock, is_urgent);
  paced_.erase(key);
  const uint64_t now_us = context_.clock->MonotonicUs();
  InFlight& in_flight = in_flight_[key];
  const bool moved_on = in_flight.told_behind && !in_flight.told_behind->CoversEveryDotOf(peer_clock);
  if (moved_on || now_us > in_flight.until_us) in_flight = InFlight();
  SlotClock from = peer_clock;
  from.Join(in_flight.upto);
  if (in_flight.told_behind || from.CoversEveryDotOf(replica->clock())) return;
  in_flight.until_us = std::max(in_flight.until_us, now_us + kPatienceUs);
  const auto events = replica->backlog().Since(from, replica->clock(), kSlotBytesMax);
  if (!events || MayBeDropped(peer, *events)) {
    if (haste == Haste::kHasWaited) return SendClock(peer, slot);
    if (MustCatchUpFirst(peer, *replica, peer_clock) || MayPruneSoon(*replica, peer_clock)) return;
    ORRERY_MARK("backlog no longer has what a peer lacks");
    in_flight.told_behind = peer_clock;
    context_.outbox->Send(peer, BehindMessage{slot});
    return;
  }
  in_flight.upto = std::move(from);
  SendEvents(key, *events, &in_flight);
}

// A peer without room would get the event again and again. Its merge waits for room instead.
bool MissingEventsSender::MayBeDropped(NodeId peer, const std::vector<EventPtr>& events) const {
  const size_t bytes = events.empty() ? 0 : events.front()->bytes.size();
  if (!context_.room.IsLarge(bytes) || ORRERY_MUTATION("events-repeated-without-room")) return false;
  return !context_.view->HasRoom(peer) || !context_.room.HavePeersRoomFor(bytes);
}

void MissingEventsSender::SendWhenIdle(const Key& key, const SlotClock& peer_clock, bool is_urgent) {
  const auto send = [this, key] {
    if (const auto paced = paced_.extract(key))
      Send(key.first, key.second, paced.mapped(), Haste::kHasWaited);
  };
  if (paced_.insert_or_assign(key, peer_clock).second) pacer().WhenIdle(key.first, send, is_urgent);
}

SlotClock MissingEventsSender::AfterArrival(NodeId peer, SlotId slot, SlotClock peer_clock) const {
  if (const auto sent = in_flight_.find({peer, slot}); sent != in_flight_.end())
    peer_clock.Join(sent->second.upto);
  return peer_clock;
}

// A peer that merges from us hands us its commands. If we are merging, too, then neither node runs them.
bool MissingEventsSender::MustCatchUpFirst(NodeId peer, const SlotReplica& replica,
                                           const SlotClock& peer_clock) const {
  const Roles& roles = context_.view->roles;
  return roles.RankOf(context_.self.node) == Rank::kReturning && roles.RankOf(peer) < Rank::kReturning &&
         context_.Takes(replica.id()) && !replica.clock().CoversAll(peer_clock) &&
         !ORRERY_MUTATION("homes-merge-from-each-other-at-once");
}

// The homes raise their floors one after the other, so the peer's clock may be from just before its turn.
bool MissingEventsSender::MayPruneSoon(const SlotReplica& replica, const SlotClock& peer_clock) const {
  const auto is_lacking = [&](const auto& floor) {
    return peer_clock.FloorOf(floor.node) < floor.incarnation;
  };
  return context_.frozen.WasJustPruned(replica.id()) &&
         std::ranges::any_of(replica.clock().floors(), is_lacking) &&
         !ORRERY_MUTATION("a-late-floor-causes-a-merge");
}

void MissingEventsSender::OnMergeBegun(NodeId peer, SlotId slot) {
  const SlotReplica* replica = context_.slots->Find(slot);
  if (replica == nullptr || context_.IsHome(slot, peer) || ORRERY_MUTATION("no-events-relayed")) return;
  relayed_[{peer, slot}] = {replica->clock(), {}, context_.clock->MonotonicUs() + kRelayUs};
}

void MissingEventsSender::Relay() {
  for (auto entry = relayed_.begin(); entry != relayed_.end();)
    entry = RelayMore(entry->first, &entry->second) ? std::next(entry) : relayed_.erase(entry);
}

// Returns false if the relay has ended.
bool MissingEventsSender::RelayMore(const Key& key, InFlight* relay) {
  const auto [peer, slot] = key;
  const SlotReplica* replica = context_.slots->Find(slot);
  if (replica == nullptr || context_.IsHome(slot, peer) || !context_.linked.contains(peer)) return false;
  if (relay->upto.CoversAll(replica->clock()) || MustWait(peer, slot)) return true;
  const auto events = replica->backlog().Since(relay->upto, replica->clock(), kSlotBytesMax);
  if (events) SendEvents(key, *events, relay);
  return events.has_value();
}

void MissingEventsSender::SendEvents(const Key& key, const std::vector<EventPtr>& events,
                                     InFlight* in_flight) {
  const auto [peer, slot] = key;
  SlotReplica& replica = context_.slots->At(slot);
  std::vector<EventMessage> messages;
  size_t bytes = 0;
  for (const EventPtr& event : events) {
    if (bytes >= kSlotBytesMax) break;
    messages.push_back({replica.committed().Get(event->dot.actor), event});
    causality::VersionVector reached;
    reached.Raise(event->dot);
    in_flight->upto.JoinCounters(reached);
    bytes += event->bytes.size();
  }
  const bool has_more = messages.size() < events.size();
  if (has_more) ORRERY_MARK("what a peer lacks goes in several rounds");
  in_flight->until_us += ShardContext::TransportUs(bytes);
  pacer().Send(peer, slot, std::move(messages), [this, key, has_more](bool has_waited) {
    if (has_more || has_waited) SendClock(key.first, key.second);
  });
  if (context_.IsHome(slot, peer)) return;
  context_.stats.given_bytes += bytes;
  context_.pace.Spend(bytes);
}

// A clock tells other nodes what this node has committed, so it always leaves after the commit.
void MissingEventsSender::SendClock(NodeId peer, SlotId slot, bool answer) {
  const SlotReplica& replica = context_.slots->At(slot);
  if (!replica.is_aside()) context_.outbox->SendDurable(peer, ClockMessage{slot, answer, replica.clock()});
}

void MissingEventsSender::NoteLongEvent(const causality::EncodedEvent& event) {
  long_until_us_[{event.slot, event.dot}] =
      context_.clock->MonotonicUs() + ShardContext::TransportUs(event.bytes.size());
}

bool MissingEventsSender::IsAboutToCatchUp(NodeId peer, SlotId slot, const SlotClock& peer_clock) const {
  if (!context_.IsHome(slot, peer) || ORRERY_MUTATION("long-events-sent-twice")) return false;
  return std::ranges::any_of(long_until_us_, [&](const auto& entry) {
    const auto& [its_slot, dot] = entry.first;
    return its_slot == slot && peer_clock.Get(dot.actor) + 1 == dot.counter;
  });
}

void MissingEventsSender::OnPeerDown(NodeId peer) {
  ForgetLongEvents();
  std::erase_if(in_flight_, [&](const auto& entry) { return entry.first.first == peer; });
  std::erase_if(paced_, [&](const auto& entry) { return entry.first.first == peer; });
}

void MissingEventsSender::Tick(uint64_t now_us) {
  std::erase_if(long_until_us_, [&](const auto& entry) { return now_us > entry.second; });
  for (auto& [key, in_flight] : in_flight_) {
    if (pacer().HasYetToSend(key.first, key.second))
      in_flight.until_us = std::max(in_flight.until_us, now_us + kPatienceUs);
  }
  std::erase_if(in_flight_, [&](const auto& entry) { return now_us > entry.second.until_us; });
  std::erase_if(relayed_, [&](const auto& entry) { return now_us > entry.second.until_us; });
}

}  // namespace orrery::replication
