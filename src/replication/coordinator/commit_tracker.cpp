#include "replication/coordinator/commit_tracker.h"

#include <algorithm>

#include "orrery/base/marks.h"

namespace orrery::replication {
namespace {

constexpr const char* kNotOnEnoughNodes = "what was read is not known to be on enough nodes";

bool LacksProof(const CoordinatedSlot& slot, const PendingRequest& reply) {
  return reply.needs_proof && !slot.quorum.presumed().empty();
}

Response FailureOf(const PendingRequest& reply, const std::string& why) {
  return reply.wrote() ? Response{Outcome::kUnknown, ""} : Response{Outcome::kClusterDown, why};
}

}  // namespace

// ---- events ----

void CommitTracker::Open(CoordinatedSlot* slot) const {
  Reset(slot);
  slot->commit.write_quorum = context_.W(slot->id);
}

void CommitTracker::Reset(CoordinatedSlot* slot) const {
  slot->commit.tracked = context_.slots->At(slot->id).clock();
  slot->quorum.Rebase(slot->commit.tracked);
}

// While a cluster grows to N nodes, W grows with the slot's placements. Events that had enough copies may
// now have too few. No reply may depend on them, and hints must not skip them.
void CommitTracker::OnPlacementsChanged(CoordinatedSlot* slot) const {
  if (ORRERY_MUTATION("copies-of-fewer-placements-count")) return;
  const size_t wanted = context_.W(slot->id);
  if (std::exchange(slot->commit.write_quorum, wanted) >= wanted) return;
  ORRERY_MARK("a slot with more placements needs more copies of what it has");
  slot->quorum.Rebase(slot->commit.tracked);
}

uint64_t CommitTracker::AssignSequence(CoordinatedSlot* slot, const causality::Dot& dot,
                                       uint64_t events) const {
  const uint64_t sequence = slot->quorum.Saw(dot, events);
  if (dot.actor != context_.self) slot->commit.last_remote_sequence = sequence;
  return sequence;
}

// Whether our own commit is all that the slot's events and replies wait for.
bool CommitTracker::NeedsNoCopies(const CoordinatedSlot& slot) const {
  const bool is_only_home = (slot.run.is_only_copy && slot.commit.write_quorum == 1) ||
                            ORRERY_MUTATION("every-coordinator-is-the-only-home");
  return is_only_home && slot.quorum.all_settled() && SlotQuorum::SpansWriteZones(*context_.view, {});
}

uint64_t CommitTracker::Track(CoordinatedSlot* slot, const causality::Dot& dot) const {
  slot->commit.tracked.Advance(dot);
  return NeedsNoCopies(*slot) ? slot->quorum.SawSettled() : AssignSequence(slot, dot);
}

// A node that has an actor's event also has the earlier ones, so it is enough to track the newest.
void CommitTracker::TrackRemoteEvents(CoordinatedSlot* slot) const {
  const causality::SlotClock& clock = context_.slots->At(slot->id).clock();
  for (const auto& entry : clock.counters().entries()) {
    const causality::Dot newest{entry.actor, entry.counter};
    if (slot->commit.tracked.Covers(newest)) continue;
    // A repair may bring back events of our own. The commit point must stay before all of them.
    const uint64_t events = newest.counter - slot->commit.tracked.Get(newest.actor);
    AssignSequence(slot, newest, ORRERY_MUTATION("restored-events-count-as-committed") ? 1 : events);
  }
  slot->commit.tracked = clock;
}

void CommitTracker::TrackPresumedEvents(CoordinatedSlot* slot) const {
  const causality::VersionVector presumed = slot->quorum.TakePresumed();
  for (const auto& [actor, counter] : presumed.entries()) AssignSequence(slot, {actor, counter});
  for (PendingRequest& reply : slot->commit.replies) {
    if (reply.needs_proof && !presumed.empty()) reply.sequence = slot->quorum.last_seen();
  }
}

uint64_t CommitTracker::CommitPoint(const CoordinatedSlot& slot) const {
  return slot.quorum.base_settled() ? context_.slots->At(slot.id).committed().Get(context_.self) : 0;
}

// Advances the commit point. Returns the sequence number up to which all events are on W nodes.
uint64_t CommitTracker::Settle(CoordinatedSlot* slot) const {
  size_t wanted = context_.W(slot->id);
  if (ORRERY_MUTATION("one-copy-too-few") && wanted > 1) --wanted;
  const uint64_t settled = slot->quorum.Settle(wanted, context_.view.get(), context_.self);
  SlotReplica& replica = context_.slots->At(slot->id);
  if (!slot->quorum.base_settled()) return settled;
  for (uint32_t i = 0; i <= slot->run.retired_actors; ++i) {
    const causality::Actor actor{context_.self.node, context_.self.incarnation + i};
    uint64_t own = replica.clock().Get(actor);
    const uint64_t unsettled = slot->quorum.OldestUnsettled(actor);
    if (unsettled != 0 && !ORRERY_MUTATION("commit-point-too-high")) own = std::min(own, unsettled - 1);
    replica.committed().Raise(actor, own);
  }
  return settled;
}

void CommitTracker::CountDeferredAcks(CoordinatedSlot* slot) {
  deferred_acks_.Take(slot->id, [&](NodeId home, uint64_t counter) {
    ORRERY_MARK("acknowledgement counted that nothing waited for");
    // The node may have given its placement away since.
    if (context_.IsHome(slot->id, home)) slot->quorum.LearnDot(home, {context_.self, counter});
  });
  if (context_.slots->IsTouched(slot->id)) return MarkDue(slot->id);
  Settle(slot);
}

// ---- replies ----

void CommitTracker::AddReply(CoordinatedSlot* slot, PendingPtr reply, bool entry_is_home) {
  const SlotId id = slot->id;
  if (LacksProof(*slot, *reply)) return Fail(std::move(reply), kNotOnEnoughNodes);
  const bool settled = slot->quorum.all_settled();
  if (!reply->wrote() && slot->commit.replies.empty() && settled && !context_.slots->IsTouched(id))
    return completions_.Finish(std::move(reply));
  if (NeedsNoCopies(*slot) && reply->write_quorum == 0 && slot->commit.replies.empty())
    return AddEarlyReply(std::move(reply));
  if (WaivesMissingCopies(*slot, reply->request)) return AddEarlyReply(std::move(reply));
  if (entry_is_home && MayReplyEarly(*slot, *reply)) {
    reply->response.after = context_.slots->At(id).clock().Get(context_.self);
    return AddEarlyReply(std::move(reply));
  }
  // A reply that needs other nodes is checked when they answer.
  const bool needs_others = !settled && reply->write_quorum == 0 && context_.W(id) > 1;
  if (!needs_others) MarkDue(id);
  slot->commit.replies.push_back(std::move(reply));
}

// A reply usually needs the slot's W copies of all earlier events, whatever its own W is. While too few nodes
// are in reach, a client that asks for one copy would then get only errors.
bool CommitTracker::WaivesMissingCopies(const CoordinatedSlot& slot, const Request& request) const {
  return request.write_quorum == 1 && !request.step && slot.participants.count() < context_.W(slot.id) &&
         (!request.traits.writes || SlotQuorum::SpansWriteZones(*context_.view, {}));
}

// With W = 2, an entry node that is a home makes the second copy itself, so it can hold the reply for us. It
// checks only our events. Those of other actors must be settled already.
bool CommitTracker::MayReplyEarly(const CoordinatedSlot& slot, const PendingRequest& reply) const {
  if (reply.write_quorum != 0 || context_.W(slot.id) != 2) return false;
  if (slot.quorum.all_settled()) return false;  // the reply waits only for our own commit
  if (!SlotQuorum::SpansWriteZones(*context_.view, {&reply.request.entry, 1}) &&
      !ORRERY_MUTATION("replies-bound-within-a-zone")) {
    return false;
  }
  if (!slot.AreOtherActorsSettled()) return false;
  return slot.participants.we_are_home && context_.slots->At(slot.id).clock().Get(context_.self) != 0;
}

bool CommitTracker::HasReplies(const CoordinatedSlot& slot) const {
  for (const PendingRequest& early : early_replies_) {
    if (early.request.slot == slot.id) return true;
  }
  return !slot.commit.replies.empty();
}

const std::vector<SlotId>& CommitTracker::TakeDue() {
  due_.TakeInto(&taken_);
  return taken_;
}

void CommitTracker::Release(CoordinatedSlot* slot) {
  const uint64_t settled = Settle(slot);
  PendingQueue& replies = slot->commit.replies;
  PendingQueue passed;
  while (!replies.empty()) {
    if (HasEnoughCopies(*slot, replies.front(), settled)) {
      LacksProof(*slot, replies.front()) ? Fail(replies.pop_front(), kNotOnEnoughNodes)
                                         : Finish(replies.pop_front());
    } else if (replies.front().write_quorum != 0) {
      passed.push_back(replies.pop_front());  // a write with its own W does not hold up later replies
    } else {
      break;
    }
  }
  replies.Prepend(&passed);
}

bool CommitTracker::HasEnoughCopies(const CoordinatedSlot& slot, const PendingRequest& reply,
                                    uint64_t settled) const {
  if (ORRERY_MUTATION("no-commit-point"))
    return !reply.wrote() || slot.quorum.OtherCopies(reply.event) + 1 >= context_.W(slot.id);
  if (reply.sequence > settled) return false;
  if (reply.write_quorum == 0) return true;
  return slot.quorum.OtherCopies(reply.event) + 1 >= reply.write_quorum &&
         slot.quorum.IsInWriteZones(*context_.view, reply.event);
}

void CommitTracker::ReleaseEarlyReplies() {
  while (!early_replies_.empty()) Finish(early_replies_.pop_front());
}

void CommitTracker::Finish(PendingPtr reply) {
  if (context_.pace.is_moving()) {
    const uint64_t now_us = context_.clock->MonotonicUs();
    context_.pace.NoteForeground(now_us - std::min(now_us, reply->begun_us));
  }
  completions_.Finish(std::move(reply));
}

// ---- failures ----

void CommitTracker::Fail(PendingPtr reply, const std::string& why) {
  ++(reply->wrote() ? context_.stats.unknown_outcomes : context_.stats.cluster_down);
  reply->response = FailureOf(*reply, why);
  completions_.Finish(std::move(reply));
}

void CommitTracker::FailAll(PendingQueue replies, const std::string& why) {
  while (!replies.empty()) Fail(replies.pop_front(), why);
}

void CommitTracker::FailReplies(CoordinatedSlot* slot, const std::string& why) {
  FailAll(slot->commit.replies.TakeAll(), why);
  const auto is_of_slot = [slot](const PendingRequest& early) { return early.request.slot == slot->id; };
  FailAll(early_replies_.TakeIf(is_of_slot), why);
}

void CommitTracker::FailExpiredReplies(CoordinatedSlot* slot, uint64_t now_us) {
  PendingQueue& replies = slot->commit.replies;
  while (!replies.empty() && context_.IsOverdue(replies.front(), now_us))
    Fail(replies.pop_front(), kNotOnEnoughNodes);
}

void CommitTracker::FailEarlyReplies(const std::string& why) {
  FailAll(early_replies_.TakeAll(), why);
}

void CommitTracker::OnDiskError(CoordinatedSlot* slot, const std::string& why) {
  while (!slot->commit.replies.empty()) {
    PendingPtr reply = slot->commit.replies.pop_front();
    if (reply->wrote()) ++context_.stats.unknown_outcomes;
    reply->response = FailureOf(*reply, why);
    completions_.Finish(std::move(reply));
  }
}

}  // namespace orrery::replication
