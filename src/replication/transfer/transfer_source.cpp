#include "replication/transfer/transfer_source.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {

namespace {

// The target may lack this many bytes when it gets the placement. Commands wait while they are sent.
constexpr size_t kNearBytes = size_t{256} << 10;
// A busy slot may get more than that in each tick. We wait for a quiet one only this many times.
constexpr int kRoundsBehindMax = 20;
// The longest time that new commands wait for running ones to drain.
constexpr uint64_t kDrainUs = 300'000;
constexpr uint64_t kOfferUs = 300'000;
constexpr size_t kOffersPerTick = 1024;

}  // namespace

// ---- giving ----

void TransferSource::OnAsk(NodeId from, const TransferAskMessage& ask) {
  Ask& known = asks_[{ask.slot, ask.index}];
  if (known.from != from) known = {from, {}};
  known.message = ask;
  uint64_t behind = 0;
  for (const auto& [actor, counter] : context_.slots->At(ask.slot).clock().counters().entries())
    behind += counter - std::min(counter, ask.clock.Get(actor));
  known.is_gaining = behind < std::exchange(known.events_behind, behind);
}

void TransferSource::AnswerAsks() {
  std::map<PlacementId, Ask> again;
  while (!asks_.empty() && context_.pace.TryTake()) {
    auto it = asks_.lower_bound(next_ask_);
    if (it == asks_.end()) it = asks_.begin();
    Ask ask = std::move(it->second);
    it = asks_.erase(it);
    next_ask_ = it == asks_.end() ? PlacementId{} : it->first;
    if (!Answer(&ask)) again[{ask.message.slot, ask.message.index}] = std::move(ask);
  }
  asks_.merge(again);
}

// Sends what the target lacks. Returns false if the ask must be answered again, because a handover now would
// pause clients for too long.
bool TransferSource::Answer(Ask* ask) {
  TransferAskMessage& message = ask->message;
  if (!MayBegin(ask->from, message)) return true;
  const MissingEventsSender& sender = catch_up_.sender();
  message.clock = sender.AfterArrival(ask->from, message.slot, message.clock);
  const bool was_sending = sender.IsSending(ask->from, message.slot);
  const Distance distance = DistanceOf(ask->from, message);
  if (distance == Distance::kFar) return true;
  message.clock = sender.AfterArrival(ask->from, message.slot, message.clock);
  if (!was_sending && distance == Distance::kNear) return TryToDrain(ask->from, message);
  const bool takes_more_rounds =
      was_sending || !message.clock.CoversAll(context_.slots->At(message.slot).clock());
  if (!takes_more_rounds || !ask->is_gaining || ORRERY_MUTATION("given-to-a-target-that-is-far-behind"))
    ++ask->rounds_behind;
  if (ask->rounds_behind > kRoundsBehindMax && !ORRERY_MUTATION("busy-slots-never-given"))
    return TryToDrain(ask->from, message);
  ORRERY_MARK("a placement of a busy slot waits for what its target lacks");
  return false;
}

// If the target's view is behind ours, tells it what it has missed.
bool TransferSource::MayBegin(NodeId from, const TransferAskMessage& ask) {
  const SlotId slot = ask.slot;
  const Placement placement = context_.placements.PlacementAt(slot, ask.index);
  if (context_.slots->At(slot).is_aside() || !context_.linked.contains(from)) return false;
  const bool given_before = placement.version == ask.version + 1 && placement.owner == from &&
                            placement.source == context_.self.node;
  if (given_before) {
    SendGiven(from, slot, ask.index, placement.version);
    return false;
  }
  if (!Agrees(slot, from, ask)) {
    context_.TellPlacements(from, slot);
    return false;
  }
  const auto begun = handovers_.find(slot);
  const bool is_free =
      begun == handovers_.end() || (begun->second.ask.index == ask.index && !begun->second.drains_until_us);
  // The target gets the rest from the other homes. Giving the slot away may be the only way to make room.
  const bool is_resting = catch_up_.IsResting(slot) && !ORRERY_MUTATION("slots-without-room-stay");
  return is_free && (!catch_up_.Merging(slot) || is_resting);
}

// Returns false while the record is not on disk.
bool TransferSource::TryToDrain(NodeId target, const TransferAskMessage& ask) {
  Handover& handover = handovers_[ask.slot] = {ask, target, KeepsAPlacement(ask.slot, ask.index)};
  if (!ownership_.Prepare({ask.slot, ask.index, {ask.version + 1, target, false, context_.self.node}}))
    return false;
  handover.drains_until_us = context_.clock->MonotonicUs() + kDrainUs;
  if (!handover.keeps_a_placement) context_.draining.Insert(ask.slot);
  return true;
}

void TransferSource::OnPrepared(SlotId slot) {
  const auto handover = handovers_.find(slot);
  if (handover == handovers_.end()) return;
  const auto ask = asks_.find({slot, handover->second.ask.index});
  if (ask != asks_.end() && Answer(&ask->second)) asks_.erase(ask);
}

// For example, the target is gone, or has fallen far behind.
void TransferSource::CancelUnwanted() {
  for (auto next = handovers_.begin(); next != handovers_.end();) {
    const auto& [slot, handover] = *next++;
    if (!handover.drains_until_us && !asks_.contains({slot, handover.ask.index})) Cancel(slot);
  }
}

// Whether the handover is right in our view, too.
bool TransferSource::Agrees(SlotId slot, NodeId target, const TransferAskMessage& ask) const {
  if (!context_.InService(slot) || context_.placements.HasPending(slot)) return false;
  // Two sources may have chosen us at once. A slot has only one prepared record, so we finish taking first.
  if (context_.placements.PendingIndexOf(slot, context_.self.node) && !ORRERY_MUTATION("given-while-taking"))
    return false;
  const auto handovers = PlanTransfers(context_.placements, slot, context_.view->ring->Homes(slot));
  return std::any_of(handovers.begin(), handovers.end(), [&](const PlannedTransfer& h) {
    return h.index == ask.index && h.version == ask.version && h.source == context_.self.node &&
           h.target == target;
  });
}

// Sends the events that the target lacks. kNear: there are so few that it can have the placement now.
TransferSource::Distance TransferSource::DistanceOf(NodeId target, const TransferAskMessage& ask) {
  const SlotReplica* replica = context_.slots->Find(ask.slot);
  if (replica == nullptr || ask.clock.CoversEveryDotOf(replica->clock())) return Distance::kNear;
  causality::SlotClock from = ask.clock;
  const auto events = replica->backlog().Since(from, replica->clock(), kNearBytes);
  catch_up_.SendMissing(target, ask.slot, ask.clock);
  if (!events) return Distance::kFar;
  size_t bytes = 0;
  for (const auto& event : *events) bytes += event->bytes.size();
  return bytes <= kNearBytes ? Distance::kNear : Distance::kOnItsWay;
}

bool TransferSource::KeepsAPlacement(SlotId slot, uint8_t index) const {
  for (uint8_t other = 0; other < context_.placements.PlacementsEnd(slot); ++other) {
    if (other != index && context_.placements.PlacementAt(slot, other).owner == context_.self.node)
      return true;
  }
  return false;
}

void TransferSource::Cancel(SlotId slot) {
  ORRERY_MARK("a placement was not given after all");
  handovers_.erase(slot);
  ownership_.Withdraw(slot);
  context_.draining.Erase(slot);
  coordinator_.Revisit(slot);
}

void TransferSource::BeforeCommit() {
  const uint64_t now_us = handovers_.empty() ? 0 : context_.clock->MonotonicUs();
  for (auto next = handovers_.begin(); next != handovers_.end();) {
    const auto& [slot, handover] = *next++;
    if (!handover.drains_until_us) continue;
    if (now_us > *handover.drains_until_us) {
      Cancel(slot);
    } else if (!IsInUse(slot, handover) || ORRERY_MUTATION("ownership-given-while-commands-run")) {
      Give(slot, handover);
    }
  }
}

// A hold can go on if we stay the coordinator. A busy slot may never be without one.
bool TransferSource::IsInUse(SlotId slot, const Handover& handover) const {
  const bool stays_coordinator = handover.keeps_a_placement && handover.ask.index != 0;
  return (!stays_coordinator && (coordinator_.holds().IsHeld(slot) || context_.IsPaused(slot))) ||
         (!handover.keeps_a_placement && !coordinator_.IsIdle(slot));
}

void TransferSource::Give(SlotId slot, const Handover& handover) {
  const TransferAskMessage& ask = handover.ask;
  catch_up_.SendMissing(handover.target, slot, ask.clock);
  // A target that no longer wants the slot drops these events, because they arrive before the placement.
  catch_up_.ForgetSent(handover.target, slot);
  ownership_.Enact(slot);
  given_.push_back({handover.target, {slot, ask.index, ask.version + 1, context_.slots->At(slot).clock()}});
  ++context_.stats.placements_given;
  context_.draining.Erase(slot);
  handovers_.erase(slot);
}

// OwnershipSync has already sent the records.
void TransferSource::AfterCommit() {
  for (const Given& given : given_) context_.outbox->SendDurable(given.target, given.message);
  given_.clear();
}

// Our clock still covers all that we acknowledged as the owner, except what a power failure has cost us.
void TransferSource::SendGiven(NodeId target, SlotId slot, uint8_t index, uint64_t version) {
  ORRERY_MARK("a placement that was given is asked for again");
  context_.outbox->SendDurable(target, OwnershipMessage{context_.placements.RecordsOf(slot)});
  context_.outbox->SendDurable(target,
                               TransferGrantMessage{slot, index, version, context_.slots->At(slot).clock()});
}

// ---- leftover rows ----

void TransferSource::PlanGiving(SlotId slot) {
  if (const auto it = handovers_.find(slot);
      it != handovers_.end() && !Agrees(slot, it->second.target, it->second.ask))
    Cancel(slot);
  to_give_.Erase(slot);
  if (!context_.IsHome(slot)) return;
  for (const PlannedTransfer& handover :
       PlanTransfers(context_.placements, slot, context_.view->ring->Homes(slot))) {
    if (handover.source == context_.self.node) to_give_.Insert(slot);
  }
}

bool TransferSource::HasLeftovers(SlotId slot) const {
  const SlotReplica* replica = context_.slots->Find(slot);
  if (replica == nullptr || context_.IsHome(slot) || context_.taking.Contains(slot)) return false;
  if (replica->is_aside()) return true;
  if (context_.placements.HasRecords(slot)) return !replica->clock().empty();
  // A fallback keeps the events that it has made. Those of others are from a transfer that was called off, or
  // from a list of founders that has lost.
  const auto is_of_others = [this](const auto& entry) { return entry.actor.node != context_.self.node; };
  return std::ranges::any_of(replica->clock().counters().entries(), is_of_others) &&
         !ORRERY_MUTATION("copies-without-records-stay");
}

void TransferSource::Plan(SlotId slot) {
  PlanGiving(slot);
  if (HasLeftovers(slot)) {
    leftovers_[slot].clear();  // the new owners must confirm again
  } else {
    leftovers_.erase(slot);
  }
}

void TransferSource::Tick(uint64_t now_us) {
  AnswerAsks();
  CancelUnwanted();
  if (now_us < next_us_ || leftovers_.empty()) return;
  next_us_ = now_us + kOfferUs;
  auto it = leftovers_.lower_bound(next_leftover_);
  for (size_t i = 0; i < std::min(kOffersPerTick, leftovers_.size()); ++i) {
    if (it == leftovers_.end()) it = leftovers_.begin();
    for (const NodeId home : context_.Homes(it->first)) {
      if (context_.linked.contains(home)) context_.outbox->Send(home, HintOfferMessage{it->first});
    }
    ++it;
  }
  next_leftover_ = it == leftovers_.end() ? SlotId{0} : it->first;
}

// Drops a slot only when W homes have its events on disk.
void TransferSource::OnWant(NodeId from, const HintWantMessage& want) {
  const auto it = leftovers_.find(want.slot);
  if (it == leftovers_.end() || !context_.IsHome(want.slot, from)) return;
  // We are taking a placement of the slot again, and need the rows for it.
  if (context_.taking.Contains(want.slot)) return;
  const SlotReplica& replica = context_.slots->At(want.slot);
  if (replica.is_aside() || context_.IsPaused(want.slot)) return;
  if (!want.clock.CoversEveryDotOf(replica.clock())) catch_up_.SendMissing(from, want.slot, want.clock);
  if (!context_.InService(want.slot, from) || !want.synced.CoversEveryDotOf(replica.clock())) return;
  it->second.insert(from);
  if (context_.placements.HasPending(want.slot) && !ORRERY_MUTATION("dropped-before-in-service")) return;
  if (it->second.size() >= context_.W(want.slot) || ORRERY_MUTATION("dropped-after-one-confirmation"))
    Drop(want.slot);
}

void TransferSource::Drop(SlotId slot) {
  ORRERY_MARK("a slot was dropped");
  ++context_.stats.slots_dropped;
  leftovers_.erase(slot);
  context_.slots->Drop(slot);
  coordinator_.OnSlotReset(slot);
}

}  // namespace orrery::replication
