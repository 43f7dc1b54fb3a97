#include "replication/hints/hint_service.h"

#include <algorithm>
#include <set>

#include "orrery/base/marks.h"
#include "orrery/replication/slot_loss.h"

namespace orrery::replication {

using causality::Dot;
using causality::EventPtr;
using causality::SlotClock;

namespace {

// After this many rounds of anti-entropy with all members in reach, lost hints no longer matter: each home
// has compared its slots with other homes.
constexpr uint64_t kRoundsAfterLoss = 3;

}  // namespace

HintService::HintService(ShardContext* context, storage::HintStore* store)
    : context_(*context),
      store_(*store),
      runs_(store),
      delivery_(context, store, &runs_),
      records_(context, store) {}

// ---- taking hints ----

void HintService::OnHint(NodeId from, const HintMessage& message) {
  const Dot& dot = message.event->dot;
  const SlotId slot = message.event->slot;
  if (message.home == context_.self.node) {
    ORRERY_MARK("hint for the node that gets it");
    return Refuse(from, message);
  }
  if (context_.frozen.Forbids(slot, dot)) {
    ORRERY_MARK("hint of an incarnation that is being pruned");
    return Refuse(from, message);
  }
  uint64_t safe = runs_.SafeThrough(message.home, slot, dot, message.since);
  const bool follows = safe + 1 == dot.counter || ORRERY_MUTATION("fallback-acks-over-gap");
  if (safe < dot.counter && !ORRERY_MUTATION("hints-acknowledged-and-forgotten")) {
    if (!follows) {
      ORRERY_MARK("hint after a gap");
      return Refuse(from, message);
    }
    if (!Add(message.home, message.event).ok()) {
      ORRERY_MARK("hint store cannot take more");
      return Refuse(from, message);
    }
    safe = dot.counter;
  }
  if (ORRERY_MUTATION("hints-acknowledged-and-forgotten")) safe = std::max(safe, dot.counter);
  Ack& ack = acks_[{from, message.home, slot, dot.actor}];
  ack.upto = std::max(ack.upto, safe);
}

void HintService::Refuse(NodeId from, const HintMessage& message) {
  ++context_.stats.hints_refused;
  Ack& ack = acks_[{from, message.home, message.event->slot, message.event->dot.actor}];
  if (ack.refused == 0) ack.refused = message.event->dot.counter;
}

Status HintService::Keep(NodeId home, const EventPtr& event) {
  if (home == context_.self.node) return Status::Invalid("a home keeps no hints for itself");
  runs_.WillAdd(home, event->slot, event->dot);
  return Added(home, *event, store_.AddOwn(home, event->slot, event->dot, event->bytes));
}

Status HintService::Add(NodeId home, const EventPtr& event) {
  if (!context_.HasRoom()) return Status::Full("the disk is short of room");
  runs_.WillAdd(home, event->slot, event->dot);
  return Added(home, *event, store_.Add(home, event->slot, event->dot, event->bytes));
}

Status HintService::Added(NodeId home, const causality::EncodedEvent& event, Status status) {
  if (status.ok()) {
    ++context_.stats.hints_stored;
    records_.OnHintAdded(home, event.bytes);
  } else if (context_.log && status.code() != StatusCode::kFull) {
    context_.log("cannot keep a hint: " + status.message());
  }
  return status;
}

// Accepted events are acknowledged first, because a refusal makes the coordinator turn to another fallback.
void HintService::FlushAcks() {
  for (const auto& [key, ack] : acks_) {
    const auto [peer, home, slot, actor] = key;
    if (ack.upto > 0)
      context_.outbox->SendDurable(peer, HintAckMessage{home, slot, {actor, ack.upto}, false});
    if (ack.refused > 0)
      context_.outbox->SendDurable(peer, HintAckMessage{home, slot, {actor, ack.refused}, true});
  }
  acks_.clear();
}

// ---- quorum reads in place of a home ----

SlotClock HintService::HintClock(SlotId slot) const {
  SlotClock clock;
  for (const auto& [home, totals] : store_.totals()) {
    for (const auto& range : store_.Ranges(home, slot)) clock.Raise({range.actor, range.last});
  }
  return clock;
}

std::vector<EventPtr> HintService::Missing(SlotId slot, const SlotClock& clock) const {
  std::map<Dot, EventPtr> found;
  size_t bytes = 0;
  for (const auto& [home, totals] : store_.totals()) {
    for (const auto& range : store_.Ranges(home, slot)) {
      if (clock.Covers({range.actor, range.last})) continue;
      auto cursor = store_.Scan(home, slot, {range.actor, std::max(clock.Get(range.actor) + 1, range.first)});
      for (; cursor.Valid() && bytes < kMissingBytesMax; cursor.Next()) {
        EventPtr event = causality::EventPtrFromBytes(cursor.hint().event);
        if (!event) break;
        const size_t event_bytes = event->bytes.size();
        if (found.emplace(cursor.hint().dot, std::move(event)).second) bytes += event_bytes;
      }
    }
  }
  std::vector<EventPtr> events;
  for (auto& [dot, event] : found) events.push_back(std::move(event));
  return events;
}

SlotClock HintService::ReachableFrom(SlotId slot, const SlotClock& clock,
                                     const std::vector<EventPtr>& missing) const {
  SlotClock reached = clock;
  std::set<causality::Actor> stuck;
  for (const EventPtr& event : missing) {
    if (event->dot.counter == reached.Get(event->dot.actor) + 1) {
      reached.Raise(event->dot);
    } else if (!ORRERY_MUTATION("reads-wait-for-hints-after-a-gap")) {
      ORRERY_MARK("read did not wait for hints after a gap");
      stuck.insert(event->dot.actor);
    }
  }
  const SlotClock kept = HintClock(slot);
  SlotClock reachable;
  for (const auto& [actor, last] : kept.counters().entries()) {
    const uint64_t counter = stuck.contains(actor) ? reached.Get(actor) : last;
    if (counter > 0) reachable.Raise({actor, counter});
  }
  return reachable;
}

// The asker repeats its probe until it has the events. They may be large, so they go only once.
void HintService::OnProbe(NodeId from, const ProbeMessage& probe) {
  ORRERY_MARK("fallback asked in place of a home");
  if (has_lost_) return;
  const Answered* earlier = FindOnItsWay(from, probe);
  std::vector<EventPtr> missing;
  if (earlier == nullptr || earlier->has_gap) missing = Missing(probe.slot, probe.clock);
  ProbeReplyMessage reply{probe.slot, probe.probe_id, false, ReachableFrom(probe.slot, probe.clock, missing)};
  EventPacer& pacer = context_.outbox->pacer();
  if (earlier != nullptr || missing.empty()) {
    return pacer.Send(from, probe.slot, {}, [this, from, reply = std::move(reply)](bool /*has_waited*/) {
      context_.outbox->SendDurable(from, reply);
    });
  }

  const PeerAndSlot to{from, probe.slot};
  answered_[to] = {probe.clock, missing.back()->dot, reply.clock != HintClock(probe.slot)};
  std::vector<EventMessage> events;
  size_t bytes = 0;
  for (EventPtr& event : missing) {
    bytes += event->bytes.size();
    events.push_back({0, std::move(event)});
  }
  const auto on_sent = [this, to, bytes, reply = std::move(reply)](bool /*has_waited*/) {
    answered_[to].until_us = context_.clock->MonotonicUs() + ShardContext::TransportUs(bytes);
    context_.outbox->SendDurable(to.first, reply);
  };
  pacer.Send(from, probe.slot, std::move(events), on_sent);
}

// A clock that has gone back is that of a repair, which needs all events again.
const HintService::Answered* HintService::FindOnItsWay(NodeId from, const ProbeMessage& probe) const {
  const auto found = answered_.find({from, probe.slot});
  if (found == answered_.end() || ORRERY_MUTATION("hints-sent-for-each-probe")) return nullptr;
  const Answered& answered = found->second;
  const bool is_repeated = probe.clock.CoversAll(answered.asked_with) && !probe.clock.Covers(answered.last);
  return is_repeated && IsOnItsWay(found->first, answered) ? &answered : nullptr;
}

bool HintService::IsOnItsWay(const PeerAndSlot& to, const Answered& answered) const {
  return context_.outbox->pacer().HasYetToSend(to.first, to.second) ||
         context_.clock->MonotonicUs() < answered.until_us;
}

std::vector<SlotId> HintService::HintedSlots() const {
  std::set<SlotId> slots;
  for (const auto& [home, totals] : store_.totals()) {
    for (SlotId slot : store_.Slots(home)) slots.insert(slot);
  }
  return {slots.begin(), slots.end()};
}

bool HintService::HoldsNext(SlotId slot, const OldIncarnations& incarnations) const {
  for (const auto& [home, totals] : store_.totals()) {
    for (const auto& range : store_.Ranges(home, slot)) {
      const uint64_t next = incarnations.counters.Get(range.actor) + 1;
      if (!incarnations.Has(range.actor) || next < range.first || next > range.last) continue;
      if (!range.has_gaps()) return true;
      auto cursor = store_.Scan(home, slot, {range.actor, next});
      // A hint that cannot be read may be the next event.
      if (!cursor.status().ok() || (cursor.Valid() && cursor.hint().dot == Dot{range.actor, next}))
        return true;
    }
  }
  return false;
}

// ---- as a home ----

void HintService::OnHintOffer(NodeId from, const HintOfferMessage& message) {
  if (!context_.IsHome(message.slot)) return;
  const SlotReplica& replica = context_.slots->At(message.slot);
  if (replica.is_aside()) return;
  // The sender would repeat the dropped event at once.
  if (context_.room.Lacks(message.slot) && !ORRERY_MUTATION("hints-wanted-without-room")) return;
  // The answer leaves after the commit. By then, committed events are on disk with `appendfsync always`, but
  // perhaps not with `everysec`. With `no`, this is unknown, so committed events count as being on disk.
  const bool mistaken = ORRERY_MUTATION("hints-dropped-on-unsynced-clock");
  context_.outbox->SendDurable(from, HintWantMessage{message.slot, replica.clock(),
                                                     mistaken ? replica.clock() : context_.OnDisk(replica)});
}

void HintService::Tick(uint64_t now_us) {
  delivery_.Tick(now_us);
  records_.Sweep();
  std::erase_if(answered_, [this](const auto& entry) { return !IsOnItsWay(entry.first, entry.second); });
  if (!has_lost_) return;
  const auto& members = context_.view->members;
  const bool together = std::all_of(members.begin(), members.end(),
                                    [&](const auto& member) { return context_.InReach(member.id); });
  if (!together) {
    together_since_us_ = 0;
  } else if (together_since_us_ == 0) {
    together_since_us_ = now_us;
  } else if (now_us > together_since_us_ + kRoundsAfterLoss * context_.options.anti_entropy_interval_us) {
    has_lost_ = false;
    if (context_.options.loop_index == 0) ForgetLostHints(context_.store);
  }
}

void HintService::OnPeerDown(NodeId peer) {
  delivery_.OnPeerDown(peer);
  std::erase_if(answered_, [&](const auto& entry) { return entry.first.first == peer; });
  std::erase_if(acks_, [&](const auto& entry) { return entry.first.peer == peer; });
}

}  // namespace orrery::replication
