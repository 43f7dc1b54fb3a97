// Requests that wait while a transaction holds their slot.

#include <set>
#include <utility>

#include "replication/coordinator/coordinator.h"

namespace orrery::replication {

// Puts the requests back at the front of the slot's queue.
void Coordinator::Unpark(SlotId id) {
  auto parked = parked_.extract(id);
  if (parked.empty()) return;
  // A request that is too old goes back to its entry node. That node's later requests must not overtake it.
  std::set<NodeId> sent_back;
  parked.mapped().remove_if([&](PendingRequest& pending) {
    if (!context_.IsStale(pending.request) && !sent_back.contains(pending.request.entry)) return false;
    sent_back.insert(pending.request.entry);
    completions_.Finish(std::move(pending.done), {Outcome::kNotHere, ""});
    return true;
  });
  std::list<PendingRequest>& queue = slots_[id]->queue;
  queue.splice(queue.begin(), parked.mapped());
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
