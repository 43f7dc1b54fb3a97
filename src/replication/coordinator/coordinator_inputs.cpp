// Passes messages and changes of the cluster to the parts of the coordinator that they concern.

#include <algorithm>
#include <ranges>

#include "orrery/base/marks.h"
#include "replication/coordinator/coordinator.h"

namespace orrery::replication {

// ---- answers to probes ----

void Coordinator::OnProbeReply(NodeId from, const ProbeReplyMessage& reply) {
  CoordinatedSlot* slot = Find(reply.slot);
  if (slot == nullptr) return;
  const ReadQuorum::News news = reads_.OnProbeReply(slot, from, reply);
  if (news == ReadQuorum::News::kCurrent) RunAnswered(slot);
  if (news == ReadQuorum::News::kCopies) Revisit(reply.slot);
}

void Coordinator::OnCountedReply(NodeId from, const CountedReplyMessage& reply) {
  CoordinatedSlot* slot = Find(reply.slot);
  if (slot == nullptr) return;
  reads_.OnChangeCount(slot, from, reply);
  OnProbeReply(from, reply);
}

void Coordinator::OnTurnProbeReply(NodeId from, const TurnProbeReplyMessage& reply) {
  const auto asked = reads_.OnTurnProbeReply(from, reply);
  for (size_t i = 0; i < asked.size(); ++i) {
    prefetcher_.AheadOf(asked, i);
    CoordinatedSlot* slot = Find(asked[i].slot);
    if (reads_.OnTurnAnswer(slot, from, asked[i].probe_id, reply.count)) RunAnswered(slot);
  }
}

// ---- copies on other nodes ----

bool Coordinator::PrefetchDeferred(SlotId id) const {
  if (busy_.Contains(id)) return false;
  prefetcher_.ForDeferring(id);
  return true;
}

void Coordinator::OnAck(NodeId from, const AckMessage& ack) {
  // Only the copies of current homes count.
  if (slots_[ack.slot] == nullptr || !context_.IsHome(ack.slot, from)) return;
  if (!busy_.Contains(ack.slot) && commits_.DeferAck(from, ack)) return;
  CoordinatedSlot* const slot = Find(ack.slot);
  slot->quorum.LearnDot(from, ack.upto);
  if (slot->quorum.all_settled() && slot->commit.replies.empty()) return;
  // If this turn has changed the slot, its replies must wait for the commit.
  if (context_.slots->IsTouched(ack.slot)) return Revisit(ack.slot);
  commits_.Release(slot);
  UpdateBusy(*slot);
}

void Coordinator::OnHintAck(NodeId from, const HintAckMessage& ack) {
  CoordinatedSlot* slot = Find(ack.slot);
  if (slot == nullptr) return;
  if (ack.refused && !ORRERY_MUTATION("refused-hints-counted")) {
    replicator_.OnHintRefused(slot, from);
    UpdateParticipants(slot);
  } else {
    Replicator::OnHintAccepted(slot, from, ack);
    Revisit(ack.slot);
  }
}

void Coordinator::OnCommitAsk(NodeId from, const CommitAskMessage& ask) {
  CoordinatedSlot* slot = Find(ask.slot);
  if (slot == nullptr || !slot->participants.we_are_home || ask.upto.actor != context_.self) return;
  const uint64_t committed = commits_.CommitPoint(*slot);
  if (committed != 0)
    context_.outbox->SendDurable(from, CommitTellMessage{ask.slot, {context_.self, committed}});
  if (committed >= ask.upto.counter || !reads_.IsOverdue(*slot, context_.clock->MonotonicUs())) return;
  ORRERY_MARK("homes asked what they have for a reply that is bound elsewhere");
  ReadQuorum::ScheduleFullProbe(slot);
  Revisit(ask.slot);
}

void Coordinator::OnPeerClock(NodeId peer, SlotId id, const causality::SlotClock& clock) {
  CoordinatedSlot* slot = Find(id);
  if (slot == nullptr || !context_.IsHome(id, peer)) return;
  slot->quorum.LearnClock(peer, clock);
  Revisit(id);
}

void Coordinator::OnIncarnationsPruned(SlotId id, const OldIncarnations& incarnations) {
  CoordinatedSlot* slot = Find(id);
  if (slot == nullptr) return;
  causality::SlotClock durable;
  durable.JoinCounters(incarnations.counters);
  for (const NodeId home : context_.Homes(id)) {
    if (home != context_.self.node) slot->quorum.LearnClock(home, durable);
  }
  Revisit(id);
}

// ---- changes of our replica ----

void Coordinator::OnSlotAdvanced(SlotId id) {
  CoordinatedSlot* slot = Find(id);
  if (slot == nullptr) return;
  commits_.TrackRemoteEvents(slot);
  slot->quorum.Recheck(context_.slots->At(id).clock());
  blocked_.Touch(id);
  Revisit(id);
}

void Coordinator::OnSlotReset(SlotId id) {
  CoordinatedSlot* slot = Find(id);
  if (slot == nullptr) return;
  if (!slot->commit.replies.empty()) ORRERY_MARK("reply waited for copies when its slot was emptied");
  commits_.FailReplies(slot, kSlotDamaged);
  commits_.Reset(slot);
  ReadQuorum::ForgetChangeCounts(slot);
  ReadQuorum::ResetReadiness(slot);
  if (!slot->queue.empty()) ReadQuorum::ProbeAgain(slot);
  OnSlotAdvanced(id);
}

// ---- changes of the cluster ----

void Coordinator::UpdateParticipants(CoordinatedSlot* slot) {
  const std::optional<Participants> before = replicator_.UpdateParticipants(slot);
  if (!before) return;
  runner_.OnParticipantsChanged(slot);
  // A new birth copies a large string. It guards only against a node that has the old birth, and no longer
  // gets our events. A fallback that makes room for its home is such a node.
  if (!slot->participants.HasLostNoneOf(*before) || ORRERY_MUTATION("new-births-when-a-home-returns"))
    runner_.BeginNewBirths(slot);
  ReadQuorum::ResetReadiness(slot);
  commits_.TrackPresumedEvents(slot);
  if (slot->is_busy()) ReadQuorum::ProbeAgain(slot);
  if (slot->is_busy() || replicator_.ReliesOnFallbacks(*slot)) Revisit(slot->id);
}

void Coordinator::OnReachChanged() {
  for (SlotId id = 0; id < kSlotCount; ++id) {
    CoordinatedSlot* slot = Find(id);
    if (slot == nullptr) continue;
    replicator_.ForgetRefusals(slot);  // different homes may be absent now
    UpdateParticipants(slot);
  }
  RedirectAllBlocked();
  blocked_.ExpireLost(std::bind_front(&Coordinator::IsLostEntry, this));
}

void Coordinator::OnRanksChanged(const Roles& before) {
  const NodeId self = context_.self.node;
  for (SlotId id = 0; id < kSlotCount; ++id) {
    if (slots_[id] == nullptr || CoordinatorInReach(context_, id) != self) continue;
    if (CoordinatorInReach(context_, id, before) == self || ORRERY_MUTATION("roles-taken-without-comparing"))
      continue;
    CoordinatedSlot* const slot = Find(id);
    runner_.OnParticipantsChanged(slot);
    runner_.BeginNewBirths(slot);
    ReadQuorum::ResetReadiness(slot);
  }
  RedirectAllBlocked();
}

bool Coordinator::IsBusyInChangingSlots() const {
  const auto may_change = [this](SlotId id) { return MayChangeCoordinator(context_, id); };
  const auto is_for_changing = [&](const PendingPtr& pending) { return may_change(pending->request.slot); };
  return std::ranges::any_of(arrived_, is_for_changing) || std::ranges::any_of(busy_.slots(), may_change) ||
         std::ranges::any_of(std::views::keys(parked_), may_change) || context_.paused.HasAny(may_change);
}

void Coordinator::OnPeerDown(NodeId peer) {
  reads_.OnPeerDown(peer);
  runner_.holds().OnPeerLost(peer);
  if (!ORRERY_MUTATION("scripts-outlive-their-entry-nodes")) runner_.long_commands().RecallScriptsOf(peer);
  // This drops the peer's waiting steps, which would take holds that no leader releases. The others park
  // again.
  while (!parked_.empty()) Unpark(parked_.begin()->first);
  for (SlotId id = 0; id < kSlotCount; ++id) {
    CoordinatedSlot* slot = Find(id);
    if (slot == nullptr) continue;
    Replicator::OnPeerDown(slot, peer);
    UpdateParticipants(slot);
  }
  blocked_.ExpireLost(std::bind_front(&Coordinator::IsLostEntry, this));
}

void Coordinator::OnSuspectedBy(NodeId peer) {
  if (ORRERY_MUTATION("requests-outlive-a-suspicion")) return;
  blocked_.ExpireLost([peer](NodeId entry) { return entry == peer; });
}

void Coordinator::OnPlacementsChanged(SlotId id) {
  CoordinatedSlot* slot = Find(id);
  if (slot == nullptr) return;
  commits_.OnPlacementsChanged(slot);
  ReadQuorum::ForgetChangeCounts(slot);
  const bool was_home = slot->participants.we_are_home;
  UpdateParticipants(slot);
  if (was_home && !slot->participants.we_are_home) {
    // The waiting replies counted our copy.
    if (!slot->commit.replies.empty())
      ORRERY_MARK("reply waited for copies when its placement was somebody else's");
    commits_.FailReplies(slot, "the slot moved to another node");
  }
  const NodeId coordinator = CoordinatorInReach(context_, id);
  if (coordinator && coordinator != context_.self.node && pass_on_) {
    while (!slot->queue.empty()) {
      ORRERY_MARK("command passed on to the next owner of the placement");
      PassOn(slot->queue.pop_front());
    }
  }
  RedirectBlocked(id);
  Revisit(id);
}

}  // namespace orrery::replication
