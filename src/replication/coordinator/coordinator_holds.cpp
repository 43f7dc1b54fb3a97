// Requests that wait while a transaction holds their slot.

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
