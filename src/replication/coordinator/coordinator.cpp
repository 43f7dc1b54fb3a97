#include "replication/coordinator/coordinator.h"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>

#include "orrery/base/marks.h"
#include "replication/coordinator/change_feed.h"
#include "replication/coordinator/request_admission.h"

namespace orrery::replication {
namespace {

// Whether the queue's writes add more bytes than an eviction frees. They would all run before the next one,
// so the eviction passes them. But the growth that it pays for may be that of other slots, and never end.
bool WouldOutrun(const PendingQueue& queue, size_t freed_bytes, uint64_t now_us) {
  constexpr uint64_t kPassedUsMax = 1'000'000;
  constexpr size_t kStoredBytesPerWord = 32;
  if (queue.empty() || ORRERY_MUTATION("evictions-queue-behind-writers")) return false;
  if (now_us > queue.front().begun_us + kPassedUsMax && !ORRERY_MUTATION("evictions-starve-writers"))
    return false;
  size_t added = 0;
  for (auto at = queue.begin(); at != PendingQueue::end() && added <= freed_bytes; ++at) {
    const Request& request = (*at).request;
    if (request.traits.writes) added += RequestBytes(request) + kStoredBytesPerWord * request.args.size();
  }
  return added > freed_bytes || ORRERY_MUTATION("evictions-pass-any-queue");
}

}  // namespace

CoordinatedSlot& Coordinator::At(SlotId id) {
  if (CoordinatedSlot* known = Find(id)) return *known;
  slots_[id] = std::make_unique<CoordinatedSlot>(id);
  CoordinatedSlot* const slot = slots_[id].get();
  commits_.Open(slot);
  replicator_.UpdateParticipants(slot);
  runner_.OnParticipantsChanged(slot);
  runner_.BeginNewBirths(slot);
  if (replicator_.ReliesOnFallbacks(*slot)) Revisit(id);
  return *slot;
}

void Coordinator::Submit(PendingPtr pending) {
  completions_.Open();
  pending->probe_id = pending->answers_needed = 0;  // it may have waited here before
  arrived_.push_back(std::move(pending));
}

// ---- the turn ----

void Coordinator::BeginTurn() {
  if (std::exchange(turn_begun_, true)) return;
  turn_.monotonic_us = context_.clock->MonotonicUs();
  turn_.wall_ms = context_.clock->WallMs();
}

void Coordinator::BeforeCommit() {
  BeginTurn();
  VisitPutOff();
  EnqueueArrived();
  // By index, because running a command may add slots.
  for (size_t i = 0; i < to_visit_.size(); ++i) {
    prefetcher_.AheadOf(to_visit_, i);
    Visit(&At(to_visit_[i]));
  }
  to_visit_.Clear();
  // Last, so that the events that have waited for the command come before the slot's next one.
  if (MayResume() && context_.TryLongStep())
    Resume(runner_.long_commands().NextPaused(), LongCommands::Until::kNextBreak);
  for (const SlotId id : share_.EndTurn()) to_visit_.Insert(id);
  heavy_reads_.RenewShare();  // for the reads whose probes are answered before the next call
  reads_.SendTurnProbes();
  turn_begun_ = false;
  ++turn_.number;
  while (!redirected_.empty()) PassOn(redirected_.pop_front());
}

void Coordinator::VisitPutOff() {
  heavy_.BeginTurn();
  while (const auto id = heavy_.TakeNext()) Visit(&At(*id));
  if (!heavy_reads_.has_put_off()) return;
  heavy_reads_.RenewShare();
  while (const auto id = heavy_reads_.TakeNext()) Visit(&At(*id));
  if (!ORRERY_MUTATION("new-reads-wait-for-heavy-ones")) heavy_reads_.RenewShare();
}

void Coordinator::Visit(CoordinatedSlot* slot) {
  slot->quorum.Recheck(context_.slots->At(slot->id).clock());
  RunQueue(slot);
  if (replicator_.ReliesOnFallbacks(*slot)) replicator_.HintRemoteEvents(slot);
  WakeBlocked(slot);
  reads_.SendProbes(slot);
  UpdateBusy(*slot);
}

void Coordinator::AfterCommit() {
  const std::vector<SlotId>& due = commits_.TakeDue();
  for (size_t i = 0; i < due.size(); ++i) {
    prefetcher_.AheadOfRelease(due, i);
    CoordinatedSlot& slot = At(due[i]);
    commits_.Release(&slot);
    UpdateBusy(slot);
  }
  commits_.ReleaseEarlyReplies();
  completions_.DeliverAll();
}

void Coordinator::CommitFailed(const std::string& why) {
  disk_error_ = why;
  commits_.FailEarlyReplies(why);
  while (!context_.paused.empty()) {
    if (const ExecutionPtr ended = runner_.Resume(context_.paused.Next(), LongCommands::Until::kEnd)) {
      const Outcome outcome = ended->has_event ? Outcome::kUnknown : Outcome::kDiskError;
      completions_.Finish(std::move(ended->pending), {outcome, why});
    }
  }
  EnqueueArrived();
  while (!parked_.empty()) Unpark(parked_.begin()->first);
  completions_.FinishAll(redirected_.TakeAll(), {Outcome::kDiskError, why});
  for (const SlotId id : busy_.slots()) {
    CoordinatedSlot& slot = At(id);
    commits_.OnDiskError(&slot, why);
    completions_.FinishAll(slot.queue.TakeAll(), {Outcome::kDiskError, why});
  }
  for (const SlotId id : blocked_.slots()) {
    for (PendingPtr& pending : blocked_.LeaveAll(id))
      completions_.Add(std::move(pending), {Outcome::kDiskError, why});
  }
  busy_.Clear();
  to_visit_.Clear();
  commits_.TakeDue();
  completions_.DeliverAll();
}

void Coordinator::OnTick(uint64_t now_us) {
  ExpireHolds(now_us);
  runner_.long_commands().VisitOverstaying([&](auto* script) { WatchScript(now_us, script); });
  ExpireBlocked(now_us);
  guesser_.Tick();
  for (const SlotId id : replicator_.SlotsWithRefusals()) {
    CoordinatedSlot& slot = At(id);
    if (replicator_.RetryFallbacks(&slot, now_us)) UpdateParticipants(&slot);
  }
  for (const SlotId id : commits_.SweepDeferredAcks(now_us)) CountDeferred(id);
  for (const SlotId id : busy_.slots()) {
    CoordinatedSlot& slot = At(id);
    commits_.FailExpiredReplies(&slot, now_us);
    ExpireQueue(&slot, now_us);
    // A node may be silent but not yet down, or an event may lack copies with no acknowledgement on its way.
    // Answers to earlier probes still count. Otherwise no read would end if a round trip outlasts a tick.
    if (reads_.IsOverdue(slot, now_us)) ReadQuorum::ScheduleFullProbe(&slot);
    Revisit(id);
  }
  completions_.DeliverAll();
}

// ---- the queue ----

void Coordinator::EnqueueArrived() {
  prefetcher_.FirstOf(arrived_);
  for (size_t i = 0; i < arrived_.size(); ++i) {
    prefetcher_.AheadOf(arrived_, i);
    Enqueue(std::move(arrived_[i]));
  }
  CompleteBatch();
  loader_.Start();
  arrived_.clear();
}

void Coordinator::Enqueue(PendingPtr pending) {
  const Request& request = pending->request;
  const SlotId id = request.slot;
  CoordinatedSlot& slot = At(id);
  if (slot.has_unapplied && !ORRERY_MUTATION("commands-run-on-unapplied-rows")) CompleteBatch();
  const bool is_back = std::exchange(pending->is_coming_back, false);
  if (is_back) EndHandOver(&slot);
  if (!Admit(slot, &pending)) return;
  if (request.step && request.step->kind == Step::Kind::kWithdraw)
    return WithdrawSteps(&slot, std::move(pending));
  const uint64_t now_us = turn_.monotonic_us;
  pending->begun_us = request.sent_ms == 0 ? now_us : std::min(now_us, request.sent_ms * 1000);
  pending->deadline_us = context_.DeadlineUs(request, now_us);
  busy_.Insert(id);
  if (request.step && holds().MayOvertake(request) && runner_.CanRun(slot) && disk_error_.empty()) {
    if (!slot.queue.empty() || !blocked_.empty()) to_visit_.Insert(id);
    Run(&slot, std::move(pending), Apply::kNow);
    return UpdateBusy(slot);
  }
  if (request.step) runner_.holds().OnArrived(request);
  pending->load_ticket = loader_.Ask(request);
  reads_.Plan(&slot, pending.get());
  if (slot.queue.empty() && pending->probe_id == 0 && disk_error_.empty()) {
    // Skip the queue and run the command while its slot is in the cache.
    if (!blocked_.empty() || !request.place.empty()) to_visit_.Insert(id);
    if (TryHandOver(&slot, &pending)) return UpdateBusy(slot);
    const bool must_wait = share_.IsUsedUp(id) || heavy_.MustWait(request) || heavy_reads_.MustWait(request);
    if (!must_wait && CanRun(&slot, *pending)) {
      Run(&slot, std::move(pending), Apply::kInBatch);
      if (!slot.has_unapplied) UpdateBusy(slot);
      return;
    }
  }
  const bool only_needs_answers = pending->probe_id != 0 && slot.read.ready && !catch_up_.Merging(id);
  if (is_back) {
    PutBack(&slot, std::move(pending));
  } else if (pending->frees_bytes > 0 && WouldOutrun(slot.queue, pending->frees_bytes, now_us)) {
    slot.queue.push_front(std::move(pending));
  } else {
    slot.queue.push_back(std::move(pending));
  }
  if (only_needs_answers) {
    reads_.SendProbes(&slot);
  } else {
    to_visit_.Insert(id);
  }
}

// Returns false if it has refused or redirected the request.
bool Coordinator::Admit(const CoordinatedSlot& slot, PendingPtr* pending) {
  if (!slot.participants.we_are_home && TryRedirect(pending)) return false;
  const Request& request = (*pending)->request;
  const auto refusal = FindRefusal(context_, hints_, slot, request);
  if (!refusal) return true;
  if (ShowsViewIsOld(context_, request)) {
    ORRERY_MARK("request given back to a node that seems out of reach");
    completions_.Finish(std::move(*pending), context_.GiveBack(request));
    return false;
  }
  ++(refusal->outcome == Outcome::kNoReplicas ? context_.stats.no_replicas : context_.stats.cluster_down);
  completions_.Finish(std::move(*pending), {refusal->outcome, refusal->detail});
  return false;
}

bool Coordinator::CanRun(CoordinatedSlot* slot, const PendingRequest& pending) {
  if (!loader_.IsDone(pending.load_ticket)) return false;
  return context_.MayCoordinate(slot->id) && slot->handed_over == 0 && runner_.CanRun(*slot) &&
         reads_.Check(slot, pending) && !context_.feed->IsBackedUp();
}

// Queued commands do not matter, because none of them has had an effect yet.
bool Coordinator::LetsHomeRead(NodeId home, SlotId id) const {
  const CoordinatedSlot* const slot = slots_[id].get();
  if (slot == nullptr || !slot->read.ready || !slot->participants.we_are_home ||
      !slot->participants.IsHomeInService(home) || CoordinatorInReach(context_, id) != context_.self.node)
    return false;
  return context_.MayCoordinate(id) && slot->handed_over == 0 && runner_.CanRun(*slot) &&
         !context_.slots->IsTouched(id) &&
         (!holds().IsHeld(id) || ORRERY_MUTATION("home-reads-ignore-holds"));
}

// request: the first in its slot's queue.
bool Coordinator::TryPutOff(const Request& request) {
  if (heavy_.MustWait(request)) {
    ORRERY_MARK("heavy command put off");
    heavy_.PutOff(request);
    return true;
  }
  if (!heavy_reads_.MustWait(request)) return false;
  ORRERY_MARK("heavy read put off");
  heavy_reads_.PutOff(request.slot);
  return true;
}

// A blocking request cannot be handed over, but the commands of other connections need not wait for it.
void Coordinator::RunQueue(CoordinatedSlot* slot) {
  PendingQueue passed;
  while (!slot->queue.empty() && !share_.IsUsedUp(slot->id)) {
    const bool has_waited_long = turn_.monotonic_us > slot->queue.front().begun_us + Patience::kLongWorkUs;
    if (TryPutOff(slot->queue.front().request)) {
      has_long_queue_ = has_long_queue_ || has_waited_long;
      break;
    }
    PendingPtr pending = slot->queue.pop_front();
    // Nodes may have gone down while the command waited.
    if (!Admit(*slot, &pending) || TryHandOver(slot, &pending)) continue;
    if (CanRun(slot, *pending)) {
      Run(slot, std::move(pending), Apply::kNow);
      if (has_waited_long && !slot->queue.empty() &&
          (context_.IsOccupied(slot->id) || share_.IsUsedUp(slot->id)))
        has_long_queue_ = !ORRERY_MUTATION("long-queues-not-reported");
      continue;
    }
    const bool may_be_passed = !pending->request.place.empty() && catch_up_.Merging(slot->id) &&
                               !ORRERY_MUTATION("blocking-requests-stop-hand-overs");
    passed.push_back(std::move(pending));
    if (!may_be_passed) break;
  }
  slot->queue.Prepend(&passed);
}

// Runs reads as soon as their probe is answered, while the slot is in the cache.
void Coordinator::RunAnswered(CoordinatedSlot* slot) {
  BeginTurn();
  RunQueue(slot);
  UpdateBusy(*slot);
  if (slot->read.probe_wanted || !blocked_.empty()) to_visit_.Insert(slot->id);
}

void Coordinator::ExpireQueue(CoordinatedSlot* slot, uint64_t now_us) {
  while (!slot->queue.empty() && context_.IsOverdue(slot->queue.front(), now_us)) {
    ++context_.stats.cluster_down;
    completions_.Finish(slot->queue.pop_front(), {Outcome::kClusterDown, "no quorum answered in time"});
  }
}

// ---- running ----

// Every request comes here once it is first in its slot and has its read quorum.
//
// Small writes to different slots are executed in a batch and then applied in a batch. The code of each step
// fits the instruction cache, but the code of both does not.
void Coordinator::Run(CoordinatedSlot* slot, PendingPtr pending, Apply apply) {
  // As in Redis, a waiting reader gets a new entry even if the very next command removes it.
  const bool may_remove = pending->request.traits.writes || pending->request.step;
  if (!blocked_.empty() && may_remove && TryWaitForReaders(slot, &pending)) return;
  if (!Prepare(&pending)) return;
  const Request& request = pending->request;
  if (!runner_.Execute(slot, std::move(pending), &batch_[batch_size_])) {
    if (context_.IsPaused(slot->id)) heavy_.OnPaused(request);
    return;
  }
  Execution& execution = *batch_[batch_size_];
  execution.has_event ? heavy_.OnEvent(execution, &request) : heavy_reads_.OnRead(execution);
  if (!parked_.empty() && !holds().IsHeld(slot->id)) Unpark(slot->id);
  const bool may_wait = apply == Apply::kInBatch && execution.has_event && !slot->participants.we_replace &&
                        execution.step_bytes < WorkMeter::kLongStepBytes;
  if (may_wait) {
    slot->has_unapplied = true;
    if (++batch_size_ == kBatchCommands) CompleteBatch();
  } else {
    Complete(&execution);
  }
}

// Returns false if it has refused, parked or blocked the request.
bool Coordinator::Prepare(PendingPtr* pending) {
  Request& request = (*pending)->request;
  if (request.traits.writes && !disk_error_.empty()) {
    completions_.Finish(std::move(*pending), {Outcome::kDiskError, disk_error_});
    return false;
  }
  // A removal would overtake a reader that has waited for its entries.
  const bool must_stay = (*pending)->was_blocked && !ORRERY_MUTATION("put-off-readers-given-back");
  if (!must_stay && TryGiveBack(pending)) return false;
  if (!holds().empty() && holds().MustWait(request)) {
    parked_[request.slot].push_back(std::move(*pending));
    return false;
  }
  if (request.place.empty()) return true;
  FinishBlocked(blocked_.Leave(request.slot, request.place), {});
  request.reservations = &blocked_;
  if (!request.traits.blocks) return true;
  Block(std::move(*pending));
  return false;
}

void Coordinator::FinishCommand(SlotId id) {
  if (!context_.IsPaused(id)) return;
  ORRERY_MARK("paused command finished at once");
  BeginTurn();
  Resume(id, LongCommands::Until::kEnd);
}

void Coordinator::Resume(SlotId id, LongCommands::Until until) {
  if (const ExecutionPtr ended = runner_.Resume(id, until)) {
    busy_.Insert(id);
    if (ended->has_event) heavy_.OnEvent(*ended, &ended->pending->request);
    if (!parked_.empty() && !holds().IsHeld(id)) Unpark(id);
    Complete(ended.get());
  }
  if (!context_.IsPaused(id)) Revisit(id);
}

void Coordinator::Complete(Execution* execution) {
  const causality::Event& event = execution->event;
  if (execution->has_event)
    share_.OnApplied(event.slot, causality::CountSteps(event, context_.options.slices.unsliced_max));
  if (runner_.Complete(execution) && !blocked_.empty()) TouchBlocked(*execution);
  execution->FreeIfLarge();
}

void Coordinator::CompleteBatch() {
  for (const ExecutionPtr& execution : std::span(batch_).first(batch_size_)) {
    execution->slot->has_unapplied = false;
    Complete(execution.get());
    UpdateBusy(*execution->slot);
  }
  batch_size_ = 0;
}

// ---- requests that run on another node ----

bool Coordinator::TryGiveBack(PendingPtr* pending) {
  const Request& request = (*pending)->request;
  if (!context_.MustGiveBack(request)) return false;
  ORRERY_MARK("forwarded request given back instead of run");
  completions_.Finish(std::move(*pending), context_.GiveBack(request));
  return true;
}

// Our placement went to another node before the command could run. A forwarded request goes back to its
// sender, so that two nodes with different views cannot bounce it between them.
bool Coordinator::TryRedirect(PendingPtr* pending) {
  const Request& request = (*pending)->request;
  const NodeId coordinator = CoordinatorInReach(context_, request.slot);
  if (!coordinator || !context_.IsHome(request.slot, coordinator)) return false;
  if (request.sent_ms != 0) {
    ORRERY_MARK("command given back by a node whose placement is another's");
    completions_.Finish(std::move(*pending), context_.GiveBack(request));
    return true;
  }
  if (!pass_on_) return false;
  ORRERY_MARK("command of an own client passed on when its turn came");
  redirected_.push_back(std::move(*pending));
  return true;
}

void Coordinator::PassOn(PendingPtr pending) {
  completions_.Withdraw();
  pending->hops = 0;
  pass_on_(std::move(pending));
}

void Coordinator::EndHandOver(CoordinatedSlot* slot) {
  --slot->handed_over;
  to_visit_.Insert(slot->id);
}

// It goes before the commands that have waited for it, but after those that came back earlier.
void Coordinator::PutBack(CoordinatedSlot* slot, PendingPtr pending) {
  pending->has_come_back = true;
  PendingQueue first = slot->queue.TakeIf([](const PendingRequest& one) {
    return one.has_come_back || ORRERY_MUTATION("returned-commands-queue-last");
  });
  first.push_back(std::move(pending));
  slot->queue.Prepend(&first);
}

// While we merge or repair a slot, the home that is ahead runs its commands. A command is handed over at most
// once, so it cannot bounce between two merging nodes. Later commands follow it or wait for its reply, which
// keeps them in order.
bool Coordinator::TryHandOver(CoordinatedSlot* slot, PendingPtr* pending) {
  const SlotId id = slot->id;
  if (!catch_up_.Merging(id) || context_.IsPaused(id)) return false;
  // Otherwise it would hold up the following commands until the merge ends.
  if (slot->handed_over == 0 && !ORRERY_MUTATION("old-requests-wait-for-the-merge") && TryGiveBack(pending))
    return true;
  const auto ahead = catch_up_.Ahead(id);
  const Request& request = (*pending)->request;
  if (!ahead || !hand_over_ || !(*pending)->may_hand_over || !request.place.empty()) return false;
  if (!context_.InReach(*ahead) || !context_.IsHome(id, *ahead) || context_.MustGiveBack(request))
    return false;
  if (slot->handed_over > 0 && slot->handed_to != *ahead && !ORRERY_MUTATION("commands-handed-to-two-homes"))
    return false;
  ORRERY_MARK("command handed to the home that is ahead");
  slot->handed_to = *ahead;
  ++context_.stats.handed_over;
  ++slot->handed_over;
  runner_.holds().OnHandedOver(request);
  // We need the command's event before we run anything here.
  ReadQuorum::ResetReadiness(slot);
  const uint64_t deadline_us = (*pending)->deadline_us;
  auto on_response = [this, id, ours = std::move(*pending)](Response&& response) mutable {
    if (response.outcome == Outcome::kNotHere || ORRERY_MUTATION("handed-over-command-also-run-here")) {
      ORRERY_MARK("handed command comes back");
      completions_.Withdraw();
      ours->may_hand_over = false;
      ours->is_coming_back = true;  // later commands wait until it is in the queue
      return Submit(std::move(ours));
    }
    EndHandOver(&At(id));
    completions_.Finish(std::move(ours), std::move(response));
  };
  hand_over_(*ahead, MakePending(Request(request), std::move(on_response)), deadline_us);
  return true;
}

}  // namespace orrery::replication
