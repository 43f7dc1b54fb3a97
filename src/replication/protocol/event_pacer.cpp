#include "replication/protocol/event_pacer.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "orrery/base/marks.h"
#include "replication/protocol/outbox.h"

namespace orrery::replication {
namespace {

// An echo follows each such part of the window, and ends the slot's turn.
constexpr size_t kPartsOfAWindow = 4;
// After this many ticks, an echo counts as lost.
constexpr uint64_t kEchoTicksMax = 10;
// An event counts once more for each such part of its size.
constexpr size_t kBytesPerEvent = 1024;

size_t PartOf(size_t window) {
  return std::max<size_t>(window / kPartsOfAWindow, 1);
}

}  // namespace

bool EventPacer::HasRoom(const Peer& peer) const {
  return peer.sent - peer.read < window_ || ORRERY_MUTATION("old-events-fill-the-link");
}

void EventPacer::Send(NodeId peer, SlotId slot, std::vector<EventMessage> events, OnSent on_sent) {
  Peer& to = peers_[peer];
  for (const EventMessage& message : events) to.bytes += message.event->bytes.size();
  auto next = events.begin();
  if (!to.lines.contains(slot)) {
    for (; next != events.end() && HasRoom(to); ++next) SendOne(peer, *next, &to);
    if (next == events.end()) return on_sent(/*has_waited=*/false);
    ORRERY_MARK("old events wait until the peer has read others");
    to.rota.Insert(slot);
  }
  Line& line = to.lines[slot];
  std::move(next, events.end(), std::back_inserter(line.events));
  line.on_sent.push_back(std::move(on_sent));
}

// Events in the slow lane do not count, because the lane has a window of its own.
void EventPacer::SendOne(NodeId id, const EventMessage& message, Peer* peer) {
  const SlotId slot = message.event->slot;
  outbox_.Send(id, message);
  const uint64_t place = outbox_.PlaceInLane(id, slot);
  if (place != 0) peer->places_in_lane[slot] = place;
  if (place != 0 || window_ == SIZE_MAX) return;
  peer->sent += 1 + message.event->bytes.size() / kBytesPerEvent;
  if (peer->sent - peer->asked < PartOf(window_)) return;
  peer->asked = peer->sent;
  outbox_.Send(id, EchoMessage{slot, /*answer=*/false, peer->sent});
}

void EventPacer::SendOfNextSlot(NodeId id, Peer* peer) {
  const SlotId slot = peer->rota.Next();
  std::deque<EventMessage>& events = peer->lines.at(slot).events;
  for (const uint64_t asked = peer->asked; !events.empty() && peer->asked == asked; events.pop_front())
    SendOne(id, events.front(), peer);
  if (!events.empty()) return;
  peer->rota.Erase(slot);
  const auto line = peer->lines.extract(slot);
  for (const OnSent& on_sent : line.mapped().on_sent) on_sent(/*has_waited=*/true);
}

void EventPacer::SendMore(NodeId id, Peer* peer) {
  while (!peer->lines.empty() && HasRoom(*peer)) SendOfNextSlot(id, peer);
  while (!peer->is_busy() && !peer->fetches.empty()) {
    const std::function<void()> fetch = std::move(peer->fetches.front());
    peer->fetches.pop_front();
    fetch();
  }
}

bool EventPacer::Has(NodeId peer, SlotId slot) const {
  const auto to = peers_.find(peer);
  return to != peers_.end() && to->second.lines.contains(slot);
}

bool EventPacer::HasYetToSend(NodeId peer, SlotId slot) const {
  const auto to = peers_.find(peer);
  if (to == peers_.end()) return false;
  const auto place = to->second.places_in_lane.find(slot);
  const bool is_in_lane =
      place != to->second.places_in_lane.end() && outbox_.IsStillInLane(peer, place->second);
  return to->second.lines.contains(slot) ||
         (is_in_lane && !ORRERY_MUTATION("events-in-the-lane-count-as-lost"));
}

bool EventPacer::IsSated(NodeId peer) const {
  const auto to = peers_.find(peer);
  return to != peers_.end() && to->second.is_sated();
}

bool EventPacer::IsBusy(NodeId peer) const {
  const auto to = peers_.find(peer);
  return to != peers_.end() && to->second.is_busy();
}

void EventPacer::WhenIdle(NodeId peer, std::function<void()> fetch, bool goes_first) {
  auto& fetches = peers_[peer].fetches;
  fetches.insert(goes_first ? fetches.begin() : fetches.end(), std::move(fetch));
}

bool EventPacer::empty() const {
  const auto is_idle = [](const auto& to) { return to.second.lines.empty() && to.second.fetches.empty(); };
  return std::ranges::all_of(peers_, is_idle);
}

void EventPacer::OnEcho(NodeId from, const EchoMessage& echo) {
  if (!echo.answer) return outbox_.Send(from, EchoMessage{echo.slot, /*answer=*/true, echo.number});
  const auto found = peers_.find(from);
  if (found == peers_.end()) return;
  Peer& peer = found->second;
  peer.read = std::clamp(echo.number, peer.read, peer.sent);  // it may be of an earlier link
  peer.silent_ticks = 0;
  SendMore(from, &peer);
}

void EventPacer::Tick() {
  for (auto& [id, peer] : peers_) {
    peer.bytes = 0;
    const auto has_left = [this, to = id](const auto& place) {
      return !outbox_.IsStillInLane(to, place.second);
    };
    std::erase_if(peer.places_in_lane, has_left);
    peer.silent_ticks = peer.lines.empty() ? 0 : peer.silent_ticks + 1;
    if (peer.silent_ticks > kEchoTicksMax) {
      peer.read = peer.sent;
      peer.silent_ticks = 0;
    }
    SendMore(id, &peer);
  }
}

}  // namespace orrery::replication
