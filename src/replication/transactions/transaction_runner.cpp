#include "replication/transactions/transaction_runner.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "orrery/base/marks.h"
#include "orrery/base/sort_unique.h"
#include "replication/context/tick.h"
#include "replication/transactions/in_place_attempt.h"

namespace orrery::replication {
namespace {

constexpr uint64_t kLeaseMs = 1'500;
constexpr uint64_t kTicksPerRenewal = AttemptLeader::kRenewalMs / kTickMs;
// Even on fast nodes, because a group that dissolves loses its work.
constexpr uint64_t kStuckTicksMin = 3;
// Keys may expire faster than a long script runs, but the script must end.
constexpr int kLateAttemptsMax = 4;
constexpr int kWrongGuessesMax = 2;
// With more transactions, the loops have other work while one waits.
constexpr size_t kUrgentTransactionsMax = 4;
// If four wait for a turn, the members of a convoy are faster one by one.
constexpr size_t kCrowd = 4;
// A script may never end, and never count as busy.
constexpr uint64_t kWorkTicksMax = 60'000 / kTickMs;

template <typename Slots>
void AddNew(const Slots& more, std::vector<SlotId>* slots) {
  for (const SlotId slot : more) {
    if (std::ranges::find(*slots, slot) == slots->end()) slots->push_back(slot);
  }
}

}  // namespace

void TransactionRunner::Run(const SessionOptions& session, FindGrouping find_grouping, MakeBody make_body,
                            Callback done) {
  ++context_.stats.transactions;
  Arrival arrival{{session, std::move(make_body), std::move(done)}, std::move(find_grouping)};
  MayRunInPlace() ? waiting_.push_back(std::move(arrival)) : AddToLines(std::move(arrival));
}

// A commit names one client, which CLIENT TRACKING may then spare an invalidation.
void TransactionRunner::AddToLines(Arrival arrival) {
  WaitingTransaction& transaction = arrival.transaction;
  transaction.begun = context_.NextHybridTime(context_.clock->WallMs());
  if (arrival.find_grouping) transaction.grouping = arrival.find_grouping();
  SortUnique(&transaction.grouping.slots);
  if (transaction.session.tracker.client != 0) transaction.grouping.kind = Grouping::Kind::kAlone;
  lines_.Add(std::move(transaction));
}

bool TransactionRunner::MayRunInPlace() const {
  return context_.options.loop_count == 1 && context_.view->members.size() == 1 && router_.IsSteady();
}

void TransactionRunner::RunInPlace() {
  for (Arrival& arrival : std::exchange(waiting_, {})) {
    WaitingTransaction& one = arrival.transaction;
    InPlaceAttempt attempt(&coordinator_, context_.clock->WallMs());
    if (!MayRunInPlace() || !attempt.Run(one.session, one.make_body, &one.done))
      AddToLines(std::move(arrival));
  }
}

void TransactionRunner::OnRolesChanged() {
  for (WaitingTransaction& one : std::exchange(paused_, {})) RunWithHolds(std::move(one));
  StartAdmitted();
}

void TransactionRunner::RunWithHolds(WaitingTransaction transaction) {
  if (is_paused()) return paused_.push_back(std::move(transaction));
  const TransactionId id{transaction.begun, context_.random->Next64()};
  Running& running = running_[id];
  running.options = {
      {id, 0}, transaction.session, kLeaseMs, context_.options.event_bytes_max, context_.clock};
  running.options.pace = &pace_;
  if (context_.options.takes_guesses) running.options.guesses = &guesses_;
  running.options.is_urgent = transaction.member_width || running_.size() <= kUrgentTransactionsMax ||
                              ORRERY_MUTATION("crowds-of-scripts-are-urgent");
  running.options.calls_per_bundled_step = context_.options.calls_per_bundled_step;
  if (context_.view->Supports(kHoldStampLevel))
    running.options.calls_before_stamp = context_.options.calls_before_stamp;
  running.options.part_bytes_at_once = context_.options.part_bytes_at_once;
  running.options.room_bytes = context_.room.ForTransaction();
  if (context_.view->Supports(kRecordPiecesLevel))
    running.options.record_piece_bytes = context_.options.record_piece_bytes;
  guesses_.OnTransaction();
  running.make_body = std::move(transaction.make_body);
  running.done = std::move(transaction.done);
  running.on_stuck = std::move(transaction.on_stuck);
  running.member_width = transaction.member_width;
  running.grouping = std::move(transaction.grouping);
  running.footprint = Footprint::Of(running.grouping.slots, context_.options.wide_slots_min);
  if (!running.footprint.is_wide()) return StartAttempt(&running);
  if (running.grouping.ends_if_delayed && load_.waiting() >= kCrowd &&
      !ORRERY_MUTATION("convoys-wait-in-crowds"))
    return Finish(&running, {Outcome::kReply, std::string(kLostConflict)});
  AwaitTurn(&running);
}

void TransactionRunner::ScheduleCheck() {
  constexpr uint64_t kChecksPerSlowStep = 3;
  if (check_timer_ != runtime::kNoTimer) return;
  check_timer_ = context_.timers->After(context_.options.slow_step_us_min / kChecksPerSlowStep, [this] {
    check_timer_ = runtime::kNoTimer;
    CheckDelays();
    if (!running_.empty()) ScheduleCheck();
  });
}

// An attempt that waits keeps its other slots from their clients.
void TransactionRunner::CheckDelays() {
  const uint64_t now_us = context_.clock->MonotonicUs();
  std::vector<std::shared_ptr<AttemptLeader>> too_slow;
  for (auto& [id, running] : running_) {
    if (running.attempt == nullptr) continue;
    const bool is_late = now_us >= running.attempt->begun_us() + running.patience_us;
    if (running.grouping.ends_if_delayed && is_late) {
      running.is_out_of_patience = true;
      too_slow.push_back(running.attempt);
    } else if (MayWithdraw(running)) {
      running.attempt->OfferToWithdraw();
    } else if (running.withdrawals > 0 && running.attempt->is_awaiting() && is_late &&
               !ORRERY_MUTATION("withdrawn-transactions-keep-their-turn")) {
      load_.OnEnded(id);  // more long work has probably followed
    }
  }
  for (const auto& attempt : too_slow) attempt->Restart();  // unless it is committing
  StartAdmitted();
}

// An attempt that holds nothing withdraws only to make room in its lane and its line. Once is enough for
// that.
bool TransactionRunner::MayWithdraw(const Running& running) {
  return running.attempt->may_withdraw() && !(running.attempt->is_awaiting() && running.withdrawals > 0);
}

bool TransactionRunner::HasWithdrawalsLeft(const Running& running) const {
  if (!context_.view->Supports(kWithdrawLevel) || ORRERY_MUTATION("steps-never-withdrawn")) return false;
  return running.withdrawals < context_.options.withdrawals_max ||
         ORRERY_MUTATION("withdrawals-have-no-limit");
}

// May end the transaction.
void TransactionRunner::AwaitTurn(Running* running) {
  running->attempt = nullptr;
  if (load_.Add(running->options.id.transaction, running->footprint.width, running->member_width))
    running->has_rivals = true;
  StartAdmitted();
}

// A transaction that is going to yield again should do so before it has sent all its commands.
void TransactionRunner::StartAdmitted() {
  if (is_paused() || std::exchange(is_admitting_, true)) return;
  while (const std::optional<TransactionId> id = load_.Admit()) {
    Running& running = running_.at(*id);
    running.turn_ticks = 0;
    std::vector<SlotId> first;
    if (running.contended) first.push_back(*running.contended);
    if (running.has_rivals && !ORRERY_MUTATION("wide-transactions-do-not-probe"))
      AddNew(running.footprint.probes, &first);
    StartAttempt(&running, std::move(first));
  }
  is_admitting_ = false;
}

void TransactionRunner::StartAttempt(Running* running, std::vector<SlotId> first) {
  if (HasWithdrawalsLeft(*running) && !ORRERY_MUTATION("each-transaction-finds-long-work-anew")) {
    if (const auto busy = long_waits_.FindBusy(running->grouping.slots)) return AwaitLongWork(running, *busy);
  }
  LeadAttempt(running, std::move(first));
}

void TransactionRunner::LeadAttempt(Running* running, std::vector<SlotId> first) {
  ++running->options.id.number;
  running->options.long_waits = HasWithdrawalsLeft(*running) ? &long_waits_ : nullptr;
  const auto attempt = std::make_shared<AttemptLeader>(
      running->options, &router_, context_.pending_parts,
      [this, running](AttemptLeader::Ending ending) { OnAttemptEnded(running, std::move(ending)); });
  running->attempt = attempt;
  running->patience_us = pace_.patience_us();
  ScheduleCheck();
  AddNew(running->late_slots, &first);
  attempt->Start(running->make_body(attempt.get()), std::move(first));
}

void TransactionRunner::OnAttemptEnded(Running* running, AttemptLeader::Ending ending) {
  // The body may not need the slot, or may need no read quorum there.
  if (ending.is_refused_before_body && running->DropOptionalSlots() &&
      !ORRERY_MUTATION("refused-probes-end-the-transaction"))
    return StartAttempt(running);
  if (ending.commit_us) pace_.OnCommit(*ending.commit_us);
  if (ending.response) return Finish(running, std::move(*ending.response));
  ++context_.stats.transaction_restarts;
  if (running->is_out_of_patience && ending.is_restart) pace_.OnTimeout(running->patience_us);
  if (running->is_out_of_patience) return Finish(running, {Outcome::kReply, std::string(kOutOfPatience)});
  if (ending.contended && running->grouping.ends_at_conflict)
    return Finish(running, {Outcome::kReply, std::string(kLostConflict)});
  if (ending.contended) return OnYield(running, *ending.contended, ending.slots);
  if (ending.withdrawn) return AwaitLongWork(running, *ending.withdrawn);
  if (ending.is_restart) return StartAttempt(running);
  if (ending.misguessed) return OnWrongGuess(running, *ending.misguessed);
  if (ending.late) return OnLate(running, *ending.late, ending.late_clock_ms);
  ORRERY_MARK("transaction lost a hold");
  const uint64_t now_us = context_.PatientNowUs();
  if (running->deadline_us == 0) {
    running->deadline_us = now_us + context_.options.request_timeout_us;
    return StartAttempt(running);
  }
  if (now_us >= running->deadline_us) {
    return Finish(running, {Outcome::kClusterDown, "the transaction keeps losing its slots"});
  }
  running->attempt = nullptr;
  running->is_resting = true;
}

// The transaction keeps its age. Sooner or later it is the oldest one, and then it never yields.
void TransactionRunner::OnYield(Running* running, SlotId contended, const std::vector<SlotId>& slots) {
  const Grouping& grouping = running->grouping;
  if (grouping.slots.empty() && grouping.kind != Grouping::Kind::kAlone &&
      !ORRERY_MUTATION("undeclared-slots-get-no-line"))
    return MoveToLine(running, contended);
  if (running->contended) load_.OnLostAgain(running->options.id.transaction);
  running->contended = contended;
  running->follows_long_work = false;
  running->has_rivals = true;
  if (slots.size() > running->footprint.width)
    running->footprint = Footprint::Of(slots, context_.options.wide_slots_min);
  AwaitTurn(running);
}

// It must not delay the other transactions of its lane, its line or its group.
void TransactionRunner::AwaitLongWork(Running* running, SlotId slot) {
  ORRERY_MARK("transaction withdraws from long work");
  long_waits_.NoteBusy(slot);
  const bool has_dissolved =
      running->on_stuck && !ORRERY_MUTATION("withdrawn-groups-stay-together") && running->on_stuck();
  if (has_dissolved || running->grouping.ends_at_conflict)
    return Finish(running, {Outcome::kReply, std::string(kOutOfPatience)});
  const TransactionId id = running->options.id.transaction;
  ++running->withdrawals;
  if (running->grouping.on_withdrawn) running->grouping.on_withdrawn(slot);
  running->follows_long_work = !ORRERY_MUTATION("blind-writes-need-a-quorum-after-long-work");
  running->contended = slot;
  if (!ORRERY_MUTATION("withdrawn-transactions-keep-their-turn")) load_.OnEnded(id);
  running->attempt = nullptr;
  if (!long_waits_.TryAdd(slot, id)) LeadAttempt(running, {slot});
  StartAdmitted();
}

// More long work may follow. So the next attempt takes that slot first.
void TransactionRunner::OnLongWorkEnded(const TransactionId& id) {
  AwaitTurn(&running_.at(id));
}

void TransactionRunner::MoveToLine(Running* running, SlotId slot) {
  const auto entry = running_.extract(running->options.id.transaction);
  load_.OnEnded(entry.key());
  Running& moved = entry.mapped();
  lines_.Add({moved.options.session,
              std::move(moved.make_body),
              std::move(moved.done),
              entry.key().begun,
              {{slot}, moved.grouping.kind}});
  StartAdmitted();
}

void TransactionRunner::OnWrongGuess(Running* running, SlotId slot) {
  guesses_.OnWrongGuess(slot);
  if (++running->wrong_guesses == kWrongGuessesMax) running->options.guesses = nullptr;
  StartAttempt(running);
}

// The next instant must not be behind the clock of the slot's coordinator, which may be ahead of ours.
void TransactionRunner::OnLate(Running* running, SlotId slot, uint64_t clock_ms) {
  AttemptLeader::Options& options = running->options;
  options.lead_ms = std::max(options.lead_ms, clock_ms - std::min(clock_ms, context_.clock->WallMs()));
  options.is_strict = ++running->late_attempts < kLateAttemptsMax;
  running->late_slots.insert(slot);
  StartAttempt(running);
}

void TransactionRunner::Finish(Running* running, Response response) {
  const auto finished = running_.extract(running->options.id.transaction);
  load_.OnEnded(finished.key());
  finished.mapped().done(std::move(response));
  StartAdmitted();
}

void TransactionRunner::Tick() {
  guesses_.Tick();
  if (!is_paused()) load_.Tick(pace_.turn_ticks());
  const uint64_t stuck_ticks = std::max(pace_.turn_ticks(), kStuckTicksMin);
  work_ticks_ = 0;
  std::vector<Running*> resting;
  std::vector<std::function<bool()>> stuck;
  for (auto& [id, running] : running_) {
    if (std::exchange(running.is_resting, false)) resting.push_back(&running);
    if (running.attempt == nullptr) continue;
    if (++running.ticks % kTicksPerRenewal == 0) running.attempt->Renew();
    if (running.attempt->Tick() && running.ticks < kWorkTicksMax &&
        !ORRERY_MUTATION("long-scripts-not-reported"))
      work_ticks_ = std::max(work_ticks_, running.ticks);
    if (++running.turn_ticks >= stuck_ticks && running.on_stuck) stuck.push_back(running.on_stuck);
  }
  for (Running* running : resting) StartAttempt(running);
  for (const auto& on_stuck : stuck) on_stuck();
  StartAdmitted();
}

void TransactionRunner::Stop() {
  waiting_.clear();
  paused_.clear();
  lines_.Clear();
  load_.Clear();
  long_waits_.Clear();
  context_.timers->Cancel(std::exchange(check_timer_, runtime::kNoTimer));
  for (auto& [id, running] : std::exchange(running_, {})) {
    if (running.attempt != nullptr) running.attempt->Drop();
  }
}

}  // namespace orrery::replication
