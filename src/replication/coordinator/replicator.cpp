#include "replication/coordinator/replicator.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {
namespace {

// A fallback refuses a hint if it has no room or lacks earlier events. Both are temporary. The pause doubles
// with each refusal, because a retry that fails delays writes.
constexpr uint64_t kRetryMinUs = 5'000'000;
constexpr uint64_t kRetryMaxUs = 80'000'000;

}  // namespace

using causality::Dot;
using causality::EventPtr;

void Replicator::Send(const CoordinatedSlot& slot, const EventPtr& event) {
  const causality::Actor& actor = event->dot.actor;
  const uint64_t committed = context_.slots->At(slot.id).committed().Get(actor);
  const Message for_homes(std::in_place_type<EventMessage>, committed, event);
  for (const Participant& target : slot.participants.others) {
    context_.work.Add(event->bytes.size());
    if (target.is_fallback()) {
      if (IsHintedLater(slot, actor)) continue;
      context_.outbox->Send(target.node,
                            HintMessage{target.home, HintsBegin(slot, target.home, actor), event});
    } else {
      context_.outbox->Send(target.node, for_homes);
    }
  }
  if (!slot.participants.we_replace) return;
  ORRERY_MARK("coordinator that is no home");
  if (ORRERY_MUTATION("own-hints-not-kept")) return;
  const Status kept = hints_.Keep(*slot.participants.we_replace, event);
  if (!kept.ok() && context_.log) context_.log("cannot store a local hint: " + kept.message());
}

std::optional<Participants> Replicator::UpdateParticipants(CoordinatedSlot* slot) {
  Participants participants = ChooseParticipants(context_, slot->id, slot->fallbacks.refused);
  if (participants == slot->participants) return std::nullopt;
  Participants before = std::exchange(slot->participants, std::move(participants));
  slot->fallbacks.hinted = {};
  for (const Participant& target : before.others) {
    // A former home's copies no longer count. Its successor must acknowledge them again.
    if (!target.is_fallback() && !context_.IsHome(slot->id, target.node)) slot->quorum.Forget(target.node);
  }
  for (const Participant& target : slot->participants.others) {
    const bool is_new = !std::ranges::contains(before.others, target);
    if (is_new && target.is_fallback()) SendUnsettled(*slot, target);
  }
  return before;
}

// ---- hints ----

bool Replicator::ReliesOnFallbacks(const CoordinatedSlot& slot) const {
  const auto fallbacks =
      static_cast<size_t>(std::ranges::count_if(slot.participants.others, &Participant::is_fallback));
  if (fallbacks == 0 || ORRERY_MUTATION("lone-home-waits-for-other-homes")) return false;
  const size_t wanted = context_.W(slot.id);
  return slot.participants.count() >= wanted && slot.participants.count() - fallbacks < wanted;
}

void Replicator::HintRemoteEvents(CoordinatedSlot* slot) {
  const causality::VersionVector unsettled = slot->quorum.Unsettled();
  for (const auto& [actor, counter] : unsettled.entries()) {
    // Never presume our own events. If they were lost, no home could apply our next one.
    if (BelongsTo(actor, context_.self)) continue;
    const Dot newest{actor, counter};
    const uint64_t committed = std::min(counter, CommittedOf(*slot, actor));
    const Backlog& backlog = context_.slots->At(slot->id).backlog();
    const uint64_t missing = ORRERY_MUTATION("backlog-presumed-settled")
                                 ? counter
                                 : backlog.LastMissing(actor, committed, counter);
    // Hints begin after the commit point. They prove nothing if they follow a gap, or if there are none.
    if (missing > committed || committed == counter) {
      if (context_.clock->MonotonicUs() < presumes_from_us_) continue;
      ORRERY_MARK("events presumed settled while too few homes are in reach");
      slot->quorum.Presume({actor, missing});
    }
    for (const Participant& target : slot->participants.others) {
      if (target.is_fallback()) SendHints(*slot, target, slot->fallbacks.hinted.Get(actor), newest);
    }
    slot->fallbacks.hinted.Raise(newest);
  }
}

// Whether HintRemoteEvents takes care of the actor's events when the turn ends.
bool Replicator::IsHintedLater(const CoordinatedSlot& slot, const causality::Actor& actor) const {
  return !BelongsTo(actor, context_.self) && ReliesOnFallbacks(slot);
}

uint64_t Replicator::CommittedOf(const CoordinatedSlot& slot, const causality::Actor& actor) const {
  const bool may_count = slot.quorum.base_settled() || ORRERY_MUTATION("copies-of-fewer-placements-count");
  return may_count ? context_.slots->At(slot.id).committed().Get(actor) : 0;
}

// An event needs no hint if W nodes have it, or if the absent home does.
uint64_t Replicator::HintsBegin(const CoordinatedSlot& slot, NodeId home,
                                const causality::Actor& actor) const {
  return std::max(
      {CommittedOf(slot, actor), slot.quorum.presumed().Get(actor), slot.quorum.KnownOf(home, actor)});
}

void Replicator::SendUnsettled(const CoordinatedSlot& slot, const Participant& fallback) {
  const causality::VersionVector unsettled = slot.quorum.Unsettled();
  for (const auto& [actor, counter] : unsettled.entries()) {
    if (!IsHintedLater(slot, actor)) SendHints(slot, fallback, /*already_sent=*/0, {actor, counter});
  }
}

void Replicator::SendHints(const CoordinatedSlot& slot, const Participant& fallback, uint64_t already_sent,
                           const Dot& upto) {
  const uint64_t since = HintsBegin(slot, fallback.home, upto.actor);
  const uint64_t from = std::max(since, already_sent);
  if (from >= upto.counter) return;
  const auto events = context_.slots->At(slot.id).backlog().Of(upto.actor, from, upto.counter);
  if (!events) return;
  ORRERY_MARK("in-flight events hinted when a home went away");
  for (const EventPtr& event : *events)
    context_.outbox->Send(fallback.node, HintMessage{fallback.home, since, event});
}

void Replicator::OnHintAccepted(CoordinatedSlot* slot, NodeId fallback, const HintAckMessage& ack) {
  slot->fallbacks.retry_pause_us = 0;
  slot->quorum.LearnHint(fallback, ack.home, ack.upto);
}

void Replicator::OnHintRefused(CoordinatedSlot* slot, NodeId fallback) {
  ORRERY_MARK("a fallback refused a hint");
  FallbackState& state = slot->fallbacks;
  state.refused.insert(fallback);
  state.retry_pause_us = std::clamp(2 * state.retry_pause_us, kRetryMinUs, kRetryMaxUs);
  state.retry_us = context_.clock->MonotonicUs() + state.retry_pause_us;
  with_refusals_.Insert(slot->id);
}

bool Replicator::RetryFallbacks(CoordinatedSlot* slot, uint64_t now_us) {
  if (slot->fallbacks.refused.empty()) {
    with_refusals_.Erase(slot->id);
    return false;
  }
  if (now_us < slot->fallbacks.retry_us || slot->participants.count() >= context_.Homes(slot->id).size())
    return false;
  ORRERY_MARK("a fallback that had refused is asked again");
  ForgetRefusals(slot);
  return true;
}

void Replicator::ForgetRefusals(CoordinatedSlot* slot) {
  slot->fallbacks.refused.clear();
  with_refusals_.Erase(slot->id);
}

void Replicator::OnPeerDown(CoordinatedSlot* slot, NodeId peer) {
  slot->fallbacks.refused.erase(peer);
  slot->quorum.Forget(peer);
}

}  // namespace orrery::replication
