// Scripts that overstay in their slot: what their waiters get, and when they go back to their entry node.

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

void Coordinator::WatchScript(uint64_t now_us, LongCommands::OverstayingScript* script) {
  const Request& running = script->pending->request;
  PendingQueue& queue = At(running.slot).queue;
  const auto recalls = [&](const PendingRequest& one) {
    return !one.request.step && one.request.entry == running.entry &&
           IsInternalRequest(InternalRequest::kRecall, one.request) && !ORRERY_MUTATION("recalls-ignored");
  };
  bool is_asked_back = false;
  for (const PendingRequest& one : queue) is_asked_back = is_asked_back || recalls(one);
  PendingQueue of_committed = queue.TakeIf(FollowsACommit);
  script->is_recalled =
      script->is_recalled || MayLackParts(of_committed, *context_.store) || MustGoBack(*script, now_us);
  // A kill does not spare the waiters, because repeats of the script may be among them.
  const bool spares_waiters = script->is_recalled || ORRERY_MUTATION("waiters-of-busy-scripts-not-refused") ||
                              (is_asked_back && ORRERY_MUTATION("recalls-spare-the-waiters"));
  if (!spares_waiters) RefuseWaiters(script->waiter_error, now_us, &queue);
  script->is_recalled = script->is_recalled || is_asked_back;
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
