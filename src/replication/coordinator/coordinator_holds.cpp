// Requests that wait while a transaction holds their slot.

#include <set>
#include <utility>

#include "orrery/base/marks.h"
#include "replication/coordinator/coordinator.h"

namespace orrery::replication {

// Puts the requests back at the front of the slot's queue. Plain commands go first, so each waits for only
// one hold. Transactions keep their order, however long the line is.
void Coordinator::Unpark(SlotId id) {
  auto entry = parked_.extract(id);
  if (entry.empty()) return;
  std::list<PendingRequest>& parked = entry.mapped();
  std::list<PendingRequest> commands;
  std::set<NodeId> sent_back;
  for (auto next = parked.begin(); next != parked.end();) {
    const auto pending = next++;
    Request& request = pending->request;
    const bool is_forwarded = request.sent_ms != 0;
    // A late step can do no harm, so it does not age while it waits.
    if (request.step && is_forwarded && !ORRERY_MUTATION("waiting-steps-age"))
      request.sent_ms = context_.NowMs();
    if (is_forwarded && (context_.IsStale(request) || !context_.InReach(request.entry) ||
                         sent_back.contains(request.entry))) {
      // The entry node sends it again. That node's later requests must not overtake it.
      sent_back.insert(request.entry);
      completions_.Finish(std::move(pending->done), {Outcome::kNotHere, ""});
      parked.erase(pending);
    } else if (!request.step || request.step->kind == Step::Kind::kForget) {
      commands.splice(commands.end(), parked, pending);
    }
  }
  std::list<PendingRequest>& queue = slots_[id]->queue;
  queue.splice(queue.begin(), parked);
  queue.splice(queue.begin(), commands);
  busy_.Insert(id);
  to_visit_.Insert(id);
}

void Coordinator::ExpireHolds(uint64_t now_us) {
  for (const auto& [id, in_doubt] : runner_.holds().Tick()) {
    runner_.OnHoldLapsed(&At(id), in_doubt);
    Unpark(id);
  }
  for (auto& [id, parked] : parked_) {
    const std::string error(holds().ErrorForWaiters(id));
    parked.remove_if([&](PendingRequest& pending) {
      if (error.empty() && now_us < pending.deadline_us) return false;
      std::string reply = error.empty() ? "-BUSY A transaction or script holds the key's slot\r\n" : error;
      completions_.Finish(std::move(pending.done), {Outcome::kReply, std::move(reply)});
      return true;
    });
  }
}

}  // namespace orrery::replication
