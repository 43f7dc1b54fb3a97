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
  for (const Participant& target : slot.participants.others) {
    context_.work.Add(event->bytes.size());
    if (target.is_fallback()) {
      context_.outbox->Send(target.node,
                            HintMessage{target.home, HintsBegin(slot, target.home, actor), event});
    } else {
      context_.outbox->Send(target.node, EventMessage{committed, event});
    }
  }
  if (!slot.participants.we_replace) return;
  ORRERY_MARK("coordinator that is no home");
  if (ORRERY_MUTATION("own-hints-not-kept")) return;
  const Status kept = hints_.Keep(*slot.participants.we_replace, event);
  if (!kept.ok() && context_.log) context_.log("cannot store a local hint: " + kept.message());
}

bool Replicator::UpdateParticipants(CoordinatedSlot* slot) {
  Participants participants = ChooseParticipants(context_, slot->id, slot->fallbacks.refused);
  if (participants == slot->participants) return false;
  const Participants before = std::exchange(slot->participants, std::move(participants));
  for (const Participant& target : before.others) {
    // A former home's copies no longer count. Its successor must acknowledge them again.
    if (!target.is_fallback() && !context_.IsHome(slot->id, target.node)) slot->quorum.Forget(target.node);
  }
  for (const Participant& target : slot->participants.others) {
    const bool is_new = std::find(before.others.begin(), before.others.end(), target) == before.others.end();
    if (is_new && target.is_fallback()) SendUnsettled(*slot, target);
  }
  return true;
}

// ---- hints ----

// An event needs no hint if W nodes have it, or if the absent home does.
uint64_t Replicator::HintsBegin(const CoordinatedSlot& slot, NodeId home,
                                const causality::Actor& actor) const {
  const bool may_count = slot.quorum.base_settled() || ORRERY_MUTATION("copies-of-fewer-placements-count");
  const uint64_t committed = may_count ? context_.slots->At(slot.id).committed().Get(actor) : 0;
  return std::max(committed, slot.quorum.KnownOf(home, actor));
}

void Replicator::SendUnsettled(const CoordinatedSlot& slot, const Participant& fallback) {
  std::vector<Dot> newest;
  for (const Dot& dot : slot.quorum.Unsettled()) {
    auto it = std::find_if(newest.begin(), newest.end(), [&](const Dot& d) { return d.actor == dot.actor; });
    if (it == newest.end()) {
      newest.push_back(dot);
    } else {
      it->counter = std::max(it->counter, dot.counter);
    }
  }
  for (const Dot& dot : newest) SendHints(slot, fallback, dot);
}

void Replicator::SendHints(const CoordinatedSlot& slot, const Participant& fallback, const Dot& upto) {
  const uint64_t since = HintsBegin(slot, fallback.home, upto.actor);
  if (since >= upto.counter) return;
  const auto events = context_.slots->At(slot.id).backlog().Of(upto.actor, since, upto.counter);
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
