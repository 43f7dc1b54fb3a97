// Requests that wait while a transaction holds their slot, and steps that wait for long work.

#include <algorithm>
#include <set>
#include <utility>

#include "orrery/base/marks.h"
#include "replication/context/tick.h"
#include "replication/coordinator/coordinator.h"

namespace orrery::replication {
namespace {

// A late step can do no harm, so it does not age while it waits. But if this node has stood still, the leader
// may have gone elsewhere, and would never release the hold.
void KeepYoung(const ShardContext& context, Request* request) {
  if (!request->step || request->sent_ms == 0 || ORRERY_MUTATION("waiting-steps-age")) return;
  if (!context.IsTooOld(*request, /*grace_us=*/kTickUs) || ORRERY_MUTATION("waiting-steps-outlive-a-pause"))
    request->sent_ms = context.NowMs();
}

bool IsWithdrawnBy(const Request& withdrawal, const PendingRequest& pending) {
  const auto& step = pending.request.step;
  return step && step->attempt == withdrawal.step->attempt && step->may_take_hold();
}

}  // namespace

// Puts the requests back at the front of the slot's queue. Plain commands go first, so each waits for only
// one hold. Transactions keep their order, however long the line is.
void Coordinator::Unpark(SlotId id) {
  auto entry = parked_.extract(id);
  if (entry.empty()) return;
  PendingQueue commands, steps;
  std::set<NodeId> sent_back;
  while (!entry.mapped().empty()) {
    PendingPtr pending = entry.mapped().pop_front();
    Request& request = pending->request;
    const bool is_forwarded = request.sent_ms != 0;
    KeepYoung(context_, &request);
    if (is_forwarded && (context_.MustGiveBack(request) || !context_.InReach(request.entry) ||
                         sent_back.contains(request.entry))) {
      // The entry node sends it again. That node's later requests must not overtake it.
      sent_back.insert(request.entry);
      const bool is_noted = context_.InReach(request.entry) && !ORRERY_MUTATION("waiters-given-back-unnoted");
      Response response = is_noted ? context_.GiveBack(request) : Response{Outcome::kNotHere, ""};
      completions_.Finish(std::move(pending), std::move(response));
    } else if (!request.step || request.step->kind == Step::Kind::kForget) {
      commands.push_back(std::move(pending));
    } else {
      steps.push_back(std::move(pending));
    }
  }
  slots_[id]->queue.Prepend(&steps);
  slots_[id]->queue.Prepend(&commands);
  busy_.Insert(id);
  to_visit_.Insert(id);
}

void Coordinator::WithdrawSteps(CoordinatedSlot* slot, PendingPtr withdrawal) {
  if (IsAtLongWorkOfOthers(*slot, withdrawal->request)) {
    const auto is_named = [&](const PendingRequest& one) { return IsWithdrawnBy(withdrawal->request, one); };
    const Response withdrawn{Outcome::kReply, EncodeStepReply({StepReply::Verdict::kWithdrawn})};
    if (const auto parked = parked_.find(slot->id); parked != parked_.end())
      completions_.FinishAll(parked->second.TakeIf(is_named), withdrawn);
    completions_.FinishAll(slot->queue.TakeIf(is_named), withdrawn);
    to_visit_.Insert(slot->id);
  }
  completions_.Finish(std::move(withdrawal), {Outcome::kReply, EncodeStepReply({})});
}

// A step that only waits for a probe or for short holds stays, however slow the links are.
bool Coordinator::IsAtLongWorkOfOthers(const CoordinatedSlot& slot, const Request& withdrawal) const {
  const SlotId id = slot.id;
  if (holds().IsHeldBy(id, withdrawal.step->attempt) && !ORRERY_MUTATION("holders-withdraw")) return false;
  if (ORRERY_MUTATION("steps-withdrawn-from-any-queue")) return true;
  if (context_.IsOccupied(id) || catch_up_.Merging(id) || share_.IsUsedUp(id)) return true;
  if ((heavy_.IsPutOff(id) || heavy_reads_.IsPutOff(id)) && !slot.queue.empty())
    return !IsWithdrawnBy(withdrawal, slot.queue.front());
  const uint64_t long_hold_us = std::min(DecodeLongHold(PayloadOf(withdrawal)), turn_.monotonic_us);
  return holds().IsHeldSince(id, turn_.monotonic_us - long_hold_us) &&
         !ORRERY_MUTATION("long-holds-are-no-long-work");
}

void Coordinator::ExpireHolds(uint64_t now_us) {
  for (const auto& [id, in_doubt] : runner_.holds().Tick()) {
    runner_.OnHoldLapsed(&At(id), in_doubt);
    Unpark(id);
  }
  for (auto& [id, parked] : parked_) {
    RefuseWaiters(holds().ErrorForWaiters(id), now_us, &parked);
    for (PendingRequest& waiter : parked) KeepYoung(context_, &waiter.request);
  }
}

// Without an error, only those that are overdue.
void Coordinator::RefuseWaiters(std::string_view error, uint64_t now_us, PendingQueue* waiters) {
  constexpr std::string_view kHeld = "-BUSY A transaction or script holds the key's slot\r\n";
  const auto ends = [&](const PendingRequest& one) {
    return !error.empty() || context_.IsOverdue(one, now_us);
  };
  completions_.FinishAll(waiters->TakeIf(ends),
                         {Outcome::kReply, std::string(error.empty() ? kHeld : error)});
}

}  // namespace orrery::replication
