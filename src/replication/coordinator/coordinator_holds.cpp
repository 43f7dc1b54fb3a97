// Requests that wait while a transaction holds their slot, or while a script overstays in it.

#include <set>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/replication/internal_request.h"
#include "orrery/storage/row_key.h"
#include "orrery/storage/stored_row.h"
#include "replication/coordinator/coordinator.h"

namespace orrery::replication {
namespace {

bool FollowsACommit(const PendingRequest& pending) {
  using enum Step::Kind;
  const Step::Kind kind = pending.request.step ? pending.request.step->kind : kRun;
  return kind == kApply || kind == kReadRecords || kind == kReadPiece || kind == kForget;
}

// Whether a transaction may be half applied while these steps wait. Recovery also reads a record whose
// removal is just late.
bool MayLackParts(const PendingQueue& steps, const storage::RowStore& store) {
  if (steps.empty()) return false;
  size_t forgets = 0;
  for (const PendingRequest& one : steps) {
    if (one.request.step->kind == Step::Kind::kApply) return true;
    if (one.request.step->kind == Step::Kind::kForget) ++forgets;
  }
  storage::StoredRow records;
  const Status read =
      storage::ReadStoredRow(store, steps.front().request.slot, storage::kCommitRecordsRow, &records);
  return !read.ok() || records.row.cells.size() > forgets;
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
    // A late step can do no harm, so it does not age while it waits.
    if (request.step && is_forwarded && !ORRERY_MUTATION("waiting-steps-age"))
      request.sent_ms = context_.NowMs();
    if (is_forwarded && (context_.MustGiveBack(request) || !context_.InReach(request.entry) ||
                         sent_back.contains(request.entry))) {
      // The entry node sends it again. That node's later requests must not overtake it.
      sent_back.insert(request.entry);
      completions_.Finish(std::move(pending), {Outcome::kNotHere, ""});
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
  for (auto& [id, parked] : parked_) RefuseWaiters(holds().ErrorForWaiters(id), now_us, &parked);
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

void Coordinator::WatchScript(uint64_t now_us, LongCommands::OverstayingScript* script) {
  const Request& running = script->pending->request;
  PendingQueue& queue = At(running.slot).queue;
  const auto recalls = [&](const PendingRequest& one) {
    return !one.request.step && one.request.entry == running.entry &&
           IsInternalRequest(InternalRequest::kRecall, one.request) && !ORRERY_MUTATION("recalls-ignored");
  };
  for (const PendingRequest& one : queue) script->is_recalled = script->is_recalled || recalls(one);
  PendingQueue of_committed = queue.TakeIf(FollowsACommit);
  script->is_recalled =
      script->is_recalled || MayLackParts(of_committed, *context_.store) || MustGoBack(*script, now_us);
  if (!script->is_recalled && !ORRERY_MUTATION("waiters-of-busy-scripts-not-refused"))
    RefuseWaiters(script->waiter_error, now_us, &queue);
  queue.Prepend(&of_committed);
}

// At its entry node, a script has no time limit, is no long work, and does not keep its slot from changing.
bool Coordinator::MustGoBack(const LongCommands::OverstayingScript& script, uint64_t now_us) const {
  constexpr uint64_t kOverstayUsMax = 60'000'000;
  const PendingRequest& pending = *script.pending;
  const Request& request = pending.request;
  const uint64_t half_time_us = pending.deadline_us - context_.TimeoutUs(request) / 2;
  if (context_.LimitClockUs(request, now_us) >= half_time_us) return true;
  if (now_us >= script.since_us + kOverstayUsMax && !ORRERY_MUTATION("scripts-overstay-for-minutes"))
    return true;
  const SlotId id = request.slot;
  const bool recall_finds_it = pending.hops <= 1 && CoordinatorInReach(context_, id) == context_.self.node;
  return !recall_finds_it || MayChangeCoordinator(context_, id) || !context_.MayCoordinate(id) ||
         catch_up_.Merging(id) || catch_up_.HasWaitingEvents(id);
}

}  // namespace orrery::replication
