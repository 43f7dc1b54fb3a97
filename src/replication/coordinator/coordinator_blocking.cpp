// Requests of blocking commands, which wait at the coordinator until their keys have data.

#include <memory>
#include <string>
#include <utility>

#include "orrery/base/marks.h"
#include "replication/coordinator/coordinator.h"

namespace orrery::replication {

void Coordinator::Block(PendingPtr pending) {
  // A graceful stop does not wait for blocked requests.
  completions_.Withdraw();
  const uint64_t now_us = context_.clock->MonotonicUs();
  // Answer before the deadline, so that the sender does not time out.
  const uint64_t until_us =
      now_us + context_.TimeLeftUs(pending->request, pending->deadline_us, now_us) * 5 / 6;
  const bool is_lost = IsLostEntry(pending->request.entry);
  blocked_.Block(std::move(pending), is_lost ? BlockedRequests::kLost : until_us, *context_.executor);
}

// Each client of a dead node would otherwise be woken in turn, and hold up its queue.
bool Coordinator::IsLostEntry(NodeId entry) const {
  return entry && !context_.InReach(entry) && !ORRERY_MUTATION("clients-of-dead-nodes-stay-in-line");
}

void Coordinator::TouchBlocked(const Execution& applied) {
  applied.packed != nullptr ? blocked_.Touch(applied.slot->id)
                            : blocked_.Touch(applied.event, context_.observer);
}

void Coordinator::WakeBlocked(CoordinatedSlot* slot) {
  PendingQueue put_off;
  for (bool has_woken = true; has_woken && blocked_.IsTouched(slot->id) && !context_.IsOccupied(slot->id);) {
    has_woken = false;
    for (const Request* request : blocked_.Candidates(slot->id))
      has_woken |= TryWake(slot, *request, &put_off);
  }
  QueueReadersFirst(slot, &put_off);
}

bool Coordinator::TryWake(CoordinatedSlot* slot, const Request& request, PendingQueue* put_off) {
  ORRERY_MARK("blocked request checked");
  std::string reply = runner_.DryRun(*slot, request);
  if (reply.empty()) return false;
  ORRERY_MARK("blocked request called");
  if (reply == Request::kRunUnblocked) {
    RunUnblocked(slot, blocked_.Unblock(slot->id, request.place), put_off);
  } else {
    FinishBlocked(blocked_.Wake(slot->id, request.place, context_.clock->MonotonicUs()), std::move(reply));
  }
  return true;
}

// Answers the readers of new entries, and leaves the other blocked requests to WakeBlocked. Returns true if
// the write has gone back into the queue.
bool Coordinator::TryWaitForReaders(CoordinatedSlot* slot, PendingPtr* write) {
  if (!blocked_.MayHaveNewEntries(slot->id) || ORRERY_MUTATION("readers-woken-after-a-removal")) return false;
  bool has_readers = false;
  PendingQueue put_off;
  for (const Request* request : blocked_.CandidatesForNewEntries(slot->id)) {
    if (runner_.DryRun(*slot, *request) != Request::kRunUnblocked) continue;
    RunUnblocked(slot, blocked_.Unblock(slot->id, request->place), &put_off);
    has_readers = true;
  }
  // A reader may also have found damaged rows.
  const bool waits = (!put_off.empty() && !ORRERY_MUTATION("writes-overtake-put-off-readers")) ||
                     (has_readers && !CanRun(slot, **write));
  if (waits) {
    to_visit_.Insert(slot->id);
    slot->queue.push_front(std::move(*write));
  }
  QueueReadersFirst(slot, &put_off);
  return waits;
}

void Coordinator::QueueReadersFirst(CoordinatedSlot* slot, PendingQueue* readers) {
  if (readers->empty()) return;
  slot->queue.Prepend(readers);
  heavy_reads_.PutOff(slot->id);
}

// The request had its read quorum before it was blocked. If it cannot run now, its sender asks again. A
// thousand readers may each get a thousand entries, so they take turns like other heavy reads.
void Coordinator::RunUnblocked(CoordinatedSlot* slot, PendingPtr pending, PendingQueue* put_off) {
  pending->begun_us = context_.clock->MonotonicUs();
  pending->deadline_us = context_.DeadlineUs(pending->request, pending->begun_us);
  pending->probe_id = 0;
  pending->was_blocked = true;
  // The reader before it may be taking a break.
  const bool is_paused =
      context_.IsPaused(slot->id) && !ORRERY_MUTATION("paused-reader-sends-the-others-back");
  if ((!is_paused && !CanRun(slot, *pending)) || holds().IsHeld(slot->id))
    return FinishBlocked(std::move(pending), {});
  completions_.Open();
  if (!ORRERY_MUTATION("readers-leave-their-slot-idle")) busy_.Insert(slot->id);
  if (is_paused ||
      (heavy_reads_.MustWait(pending->request) && !ORRERY_MUTATION("readers-answered-in-one-step")))
    return put_off->push_back(std::move(pending));
  ORRERY_MARK("blocked reader answered by its coordinator");
  auto execution = std::make_unique<Execution>();
  if (!runner_.Execute(slot, std::move(pending), &execution)) return;
  heavy_reads_.OnRead(*execution);
  runner_.Complete(execution.get());
}

// A new coordinator does not know our blocked requests. An empty reply makes their senders ask again there.
void Coordinator::RedirectBlocked(SlotId id) {
  if (CoordinatorInReach(context_, id) == context_.self.node) return;
  for (PendingPtr& pending : blocked_.LeaveAll(id)) {
    ORRERY_MARK("blocked requests sent to another coordinator");
    FinishBlocked(std::move(pending), {});
  }
}

void Coordinator::RedirectAllBlocked() {
  for (const SlotId id : blocked_.slots()) RedirectBlocked(id);
}

void Coordinator::ExpireBlocked(uint64_t now_us) {
  for (PendingPtr& pending : blocked_.TakeLate(now_us)) FinishBlocked(std::move(pending), {});
  for (const SlotId id : blocked_.slots()) {
    if (blocked_.IsTouched(id)) to_visit_.Insert(id);
  }
}

void Coordinator::FinishBlocked(PendingPtr pending, std::string reply) {
  if (pending) completions_.Add(std::move(pending), {Outcome::kReply, std::move(reply)});
}

}  // namespace orrery::replication
