#include "replication/transactions/attempt_leader.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "replication/context/shard_context.h"

namespace orrery::replication {
namespace {

// An attempt with more slots takes longer leases. Renewing them would otherwise cost more than its commands.
constexpr size_t kRenewalsAtOnce = 512;

}  // namespace

void AttemptLeader::Start(std::shared_ptr<TransactionBody> body, std::vector<SlotId> first) {
  body_ = std::move(body);
  takes_guesses_ = options_.guesses != nullptr && body_->TakesGuesses();
  may_read_ = !body_->IsBlind() || ORRERY_MUTATION("blind-rounds-need-a-read-quorum");
  first_ = std::move(first);
  begun_us_ = working_us_ = asked_us_ = options_.clock->MonotonicUs();
  first_.empty() ? StartBody() : Acquire(first_.front(), Step::Kind::kAwait);
}

void AttemptLeader::Acquire(SlotId slot, Step::Kind kind) {
  Held& held = held_[slot];
  Request request = StepRequest(options_.session, slot, StepIn(held, kind));
  CountStep(&held);
  held.has_asked_for_stamp = true;
  Send(std::move(request), [this, slot](const StepReply& reply) {
    if (takes_guesses_) KeepStamp(slot, reply);
    OnAcquired();
  });
}

void AttemptLeader::OnAcquired() {
  if (is_awaiting()) working_us_ = asked_us_ = options_.clock->MonotonicUs();
  if (++acquired_ == first_.size()) return StartBody();
  if (acquired_ > 1) return;
  for (size_t i = 1; i < first_.size(); ++i) Acquire(first_[i], Step::Kind::kRun);
}

// The instant comes last, so that nothing can expire in the first slots after it.
void AttemptLeader::StartBody() {
  if (body_->NeedsOneInstant()) instant_ = {options_.clock->WallMs() + options_.lead_ms, options_.is_strict};
  std::shared_ptr(body_)->Start();
}

// ---- steps ----

void AttemptLeader::CountStep(Held* held) {
  if (held->steps++ == 0) asked_us_ = options_.clock->MonotonicUs();
}

Step AttemptLeader::StepIn(const Held& held, Step::Kind kind) const {
  const uint64_t lease_ms = options_.lease_ms + spared_renewals_ * kRenewalMs +
                            ShardContext::TransportUs(written_bytes_ + largest_message_bytes_) / 1000;
  return {kind, options_.id, held.steps, held.token, lease_ms};
}

void AttemptLeader::SendBundle() {
  for (; !bundle_.empty(); --bundled_) router_.Route(bundle_.pop_front());
}

void AttemptLeader::Notify(SlotId slot, const Step& step, std::string_view payload) {
  router_.Submit(StepRequest(options_.session, slot, step, payload), [](const Response&) {});
}

// Ends the attempt if the step has failed. Nothing is committed yet, so even an unknown outcome is harmless.
std::optional<StepReply> AttemptLeader::Accept(SlotId slot, Response&& response) {
  const auto entry = held_.find(slot);
  if (entry == held_.end()) return std::nullopt;
  Held& held = entry->second;
  const bool is_late = phase_ >= Phase::kCommitting;
  if (is_late && held.token != 0) return std::nullopt;
  auto reply = TakeStepReply(&response);
  if (is_late) {
    if (reply && reply->ok()) {
      held.token = reply->token;
      ReleaseAgainIfOvertaken(slot);
    }
    return std::nullopt;
  }
  if (reply && reply->ok() && (held.token == 0 || held.token == reply->token)) {
    has_progressed_ = true;
    held.token = reply->token;
    if (phase_ == Phase::kRunning)
      written_bytes_ += reply->changed_bytes - std::exchange(held.bytes, reply->changed_bytes);
    if (reply->verdict == StepReply::Verdict::kChanged) held.changed = has_changes_ = true;
    largest_message_bytes_ = std::max(largest_message_bytes_, reply->body.size() + reply->part.size());
    if (!reply->part.empty()) {
      if (!held.pending_part) held.pending_part.emplace(&pending_, IdOfPart(reply->part));
      held.part = std::move(reply->part);
    }
    // The bytes of a reader are notifications, which need no room on the disk.
    if (written_bytes_ <= options_.bytes_max && (written_bytes_ <= options_.room_bytes || !has_changes_))
      return reply;
    ReleaseAndEnd({written_bytes_ > options_.bytes_max ? TransactionTooLarge(options_.bytes_max)
                                                       : NoRoomFor(options_.room_bytes)});
    return std::nullopt;
  }
  Ending ending;
  if (reply && reply->verdict == StepReply::Verdict::kYield) {
    ending.contended = slot;
    for (const auto& each : held_) ending.slots.push_back(each.first);
  }
  if (reply && reply->verdict == StepReply::Verdict::kWithdrawn) ending.withdrawn = slot;
  if (const auto clock_ms = reply ? std::nullopt : ClockOfLateReply(response.reply)) {
    ending.late = slot;
    ending.late_clock_ms = *clock_ms;
  } else if (!reply && response.outcome != Outcome::kUnknown) {
    ending.is_refused_before_body = acquired_ < first_.size() && response.outcome != Outcome::kReply;
    ending.response = std::move(response);
  }
  ReleaseAndEnd(std::move(ending));
  return std::nullopt;
}

// ---- running ----

void AttemptLeader::Route(PendingPtr command) {
  if (phase_ != Phase::kRunning) return;
  Held* const held = &held_[command->request.slot];
  if (last_) {
    last_->emplace_back(held, std::move(command));
  } else {
    SendCommand(Step::Kind::kRun, held, std::move(command));
  }
}

// The first slot to be written stays unprepared, because it will probably be the anchor.
void AttemptLeader::SubmitLast(const std::function<void()>& submit) {
  constexpr size_t kUsualRequests = 16;
  const Held* first_written = has_changes_ ? &held_.at(ChooseAnchor()) : nullptr;
  takes_guesses_ = false;  // nothing follows that could start sooner
  last_.emplace().reserve(kUsualRequests);
  submit();
  std::vector<Submitted> all = *std::exchange(last_, std::nullopt);
  for (const auto& [held, command] : all) {
    const Request& request = command->request;
    if (!request.traits.writes && held->prepared_by == nullptr) continue;
    if (first_written == nullptr) first_written = held;
    if (held != first_written) held->prepared_by = &request;
  }
  may_read_ =
      std::ranges::any_of(all, [](const Submitted& one) { return !one.command->request.traits.blind; });
  for (auto& [held, command] : all) {
    const bool prepares = held->prepared_by == &command->request;
    if (prepares) held->prepared_by = nullptr;
    SendCommand(prepares ? Step::Kind::kLastRun : Step::Kind::kRun, held, std::move(command));
  }
}

void AttemptLeader::SendCommand(Step::Kind kind, Held* held, PendingPtr command) {
  Request& request = command->request;
  const SlotId slot = request.slot;
  ++requests_;
  if (held->order == 0) held->order = requests_;
  largest_message_bytes_ = std::max(largest_message_bytes_, RequestBytes(request));
  const bool writes = request.traits.writes;
  const GuessPolicy::Trust trust = TrustIn(request, *held);
  if (trust != GuessPolicy::Trust::kNever && held->commands == options_.calls_before_stamp)
    AskForStamp(slot, held);
  SetStep(StepIn(*held, kind), &request);
  request.traits.reads = request.traits.reads && may_read_;
  request.instant = instant_;
  CountStep(held);
  ++held->commands;
  if (trust != GuessPolicy::Trust::kNever) {
    SendWithGuess(std::move(command), *held, trust, writes);
  } else {
    held->gets_guesses = false;
    Send(std::move(request), [this, command = std::move(command)](StepReply&& reply) mutable {
      Answer(std::move(command), std::move(reply.body));
    });
  }
  if (held->steps == 1) OfferIfBusy(slot);
}

void AttemptLeader::Answer(PendingPtr command, std::string reply) {
  if (finish_ == nullptr) Deliver(std::move(command), {Outcome::kReply, std::move(reply)});
}

// Not during the commit: if that takes long, something has failed, and the other slots must serve again.
// But we renew while we keep parts back ourselves.
void AttemptLeader::Renew() {
  const auto delivery = delivery_.lock();
  const bool keeps_parts_back = delivery != nullptr && delivery->has_unsent_parts() &&
                                !ORRERY_MUTATION("holds-lapse-during-a-delivery");
  if (phase_ >= Phase::kCommitting && !keeps_parts_back) return;
  SendBundle();
  was_renewed_ = true;
  spared_renewals_ = std::max<uint64_t>(spared_renewals_, held_.size() / kRenewalsAtOnce);
  for (auto& [slot, held] : held_) {
    if (held.spared_renewals > 0) {
      --held.spared_renewals;
      continue;
    }
    Notify(slot, StepIn(held, Step::Kind::kRenew), waiter_error_);
    // A step that still waits for the slot will take it with an earlier, shorter lease.
    if (held.token != 0) held.spared_renewals = spared_renewals_;
  }
}

// The attempt would lose its work, so it waits at least as long as that has taken. It asks the slots in
// turns, each time the wait has grown by a third.
void AttemptLeader::OfferToWithdraw() {
  if (phase_ != Phase::kRunning) return;
  const uint64_t work_us =
      ORRERY_MUTATION("long-transactions-withdraw-at-once") ? 0 : asked_us_ - working_us_;
  const uint64_t last_wait_us = offered_us_ - std::min(offered_us_, asked_us_);
  const uint64_t now_us = options_.clock->MonotonicUs();
  if (now_us <
      asked_us_ + std::max({options_.pace->slow_step_us(), work_us, last_wait_us + last_wait_us / 3}))
    return;
  offered_us_ = now_us;
  const auto is_missing = [](const auto& each) { return each.second.token == 0; };
  auto missing = std::find_if(held_.upper_bound(offered_slot_), held_.end(), is_missing);
  if (missing == held_.end()) missing = std::ranges::find_if(held_, is_missing);
  if (missing != held_.end()) OfferIn(offered_slot_ = missing->first);
}

// Many scripts may use the slot without declaring it. Each of them would keep its other slots while it waits.
void AttemptLeader::OfferIfBusy(SlotId slot) {
  if (!may_withdraw() || !options_.long_waits->IsBusy(slot)) return;
  const bool has_worked_long = asked_us_ - working_us_ >= options_.pace->long_hold_us();
  if (!has_worked_long && !ORRERY_MUTATION("each-script-waits-at-a-busy-slot")) OfferIn(slot);
}

void AttemptLeader::OfferIn(SlotId slot) {
  SendBundle();
  Notify(slot, StepIn(held_.at(slot), Step::Kind::kWithdraw), EncodeLongHold(options_.pace->long_hold_us()));
}

bool AttemptLeader::Tick() {
  constexpr uint64_t kManyRequests = 256;
  constexpr size_t kManyBytes = size_t{4} << 20;
  if (const auto delivery = delivery_.lock(); delivery != nullptr && delivery->Tick()) has_progressed_ = true;
  const bool has_progressed = std::exchange(has_progressed_, false);
  if (!waiter_error_.empty()) return false;
  if (requests_ >= kManyRequests) return has_progressed || phase_ == Phase::kCommitting;
  return has_progressed && written_bytes_ >= kManyBytes;
}

void AttemptLeader::RefuseWaiters(std::string error) {
  waiter_error_ = std::move(error);
  for (auto& [slot, held] : held_) held.spared_renewals = 0;
  Renew();
}

std::vector<SlotId> AttemptLeader::ChangedSlots() const {
  std::vector<SlotId> slots;
  for (const auto& [slot, held] : held_) {
    if (held.changed || held.is_guessed_to_change) slots.push_back(slot);
  }
  return slots;
}

void AttemptLeader::Abort(std::string reply) {
  if (WaitsForProof(&AttemptLeader::Abort, &reply)) return;
  ReleaseAndEnd({Response{Outcome::kReply, std::move(reply)}});
}

void AttemptLeader::RollBack(std::string reply) {
  if (WaitsForProof(&AttemptLeader::RollBack, &reply)) return;
  counts_as_run_ = true;
  Abort(std::move(reply));
}

// ---- committing ----

void AttemptLeader::Commit(std::string reply) {
  if (WaitsForProof(&AttemptLeader::Commit, &reply)) return;
  if (!has_changes_) return RollBack(std::move(reply));
  phase_ = Phase::kPreparing;
  reply_ = std::move(reply);
  anchor_ = ChooseAnchor();
  for (const auto& [slot, held] : held_) {
    if (slot == anchor_) continue;
    // If the attempt has had to wait, a slot that prepared early may have lost its hold since. Ask it again.
    if (!held.part.empty() && (!was_renewed_ || ORRERY_MUTATION("early-parts-never-confirmed"))) continue;
    to_prepare_.push_back(slot);
  }
  std::ranges::reverse(to_prepare_);
  unprepared_ = to_prepare_.size();
  unprepared_ == 0 ? BuildRecord() : SendPrepares();
}

// The attempt takes no more holds, so it may release a slot that it has only read (two-phase locking). The
// reply proves that the hold has lasted until now.
void AttemptLeader::SendPrepares() {
  constexpr size_t kHeldBytesPerPartByte = 4;
  while (!to_prepare_.empty() && preparing_bytes_ / kHeldBytesPerPartByte < options_.part_bytes_at_once) {
    const SlotId slot = to_prepare_.back();
    to_prepare_.pop_back();
    const Held& held = held_.at(slot);
    preparing_bytes_ += held.bytes;
    const Step step = StepIn(held, held.changed ? Step::Kind::kPrepare : Step::Kind::kRelease);
    Send(StepRequest(options_.session, slot, step), [this, slot](const StepReply&) { OnPrepared(slot); });
  }
}

// The anchor's changes are not copied into the record, so a large part makes the best anchor. Otherwise it is
// the slot that was used first. For a move, that is the source: if a failure delays the other part, the
// element arrives late, but no client can take it from the source again. A prepared slot cannot add a
// record to its event.
SlotId AttemptLeader::ChooseAnchor() const {
  const auto is_better = [](const auto& a, const auto& b) {
    if (a.second.part.empty() != b.second.part.empty()) return a.second.part.empty();
    if (a.second.changed != b.second.changed) return a.second.changed;
    const size_t a_size = a.second.bytes / kLargePartBytes;
    const size_t b_size = b.second.bytes / kLargePartBytes;
    return a_size != b_size ? a_size > b_size : a.second.order < b.second.order;
  };
  return std::min_element(held_.begin(), held_.end(), is_better)->first;
}

void AttemptLeader::OnPrepared(SlotId slot) {
  const Held& held = held_.at(slot);
  preparing_bytes_ -= held.bytes;
  if (!held.changed) held_.erase(slot);
  --unprepared_ == 0 ? BuildRecord() : SendPrepares();
}

void AttemptLeader::BuildRecord() {
  constexpr size_t kPiecesMin = 4;
  size_t bytes = 0;
  for (const auto& [slot, held] : held_) bytes += slot != anchor_ ? kVarintBytesMax + held.part.size() : 0;
  if (bytes / kPiecesMin <= options_.record_piece_bytes || ORRERY_MUTATION("large-records-in-one-value")) {
    record_.reserve(bytes);
    for (auto& [slot, held] : held_) {
      if (slot != anchor_) AppendPart(std::exchange(held.part, {}), &record_);
    }
    return SendCommit();
  }
  ORRERY_MARK("commit record in pieces");
  std::vector<std::string> parts;
  for (auto& [slot, held] : held_) {
    if (slot != anchor_) parts.push_back(std::move(held.part));
  }
  cutter_.emplace(std::move(parts), bytes);
  SendPieces();
}

// Until the commit, the pieces are changes of the anchor's hold like any others.
void AttemptLeader::SendPieces() {
  constexpr size_t kPiecesAtOnce = 4;
  Held& anchor = held_.at(anchor_);
  while (pieces_under_way_ < kPiecesAtOnce) {
    const std::string_view piece = cutter_->NextPiece(options_.record_piece_bytes);
    if (piece.empty()) break;
    Request request = StepRequest(options_.session, anchor_, StepIn(anchor, Step::Kind::kAddPiece), piece);
    ++anchor.steps;
    ++pieces_under_way_;
    Send(std::move(request), [this](const StepReply&) {
      --pieces_under_way_;
      SendPieces();
    });
  }
  if (pieces_under_way_ > 0) return;
  record_ = cutter_->TakeRecord();
  SendCommit();
}

void AttemptLeader::SendCommit() {
  phase_ = Phase::kCommitting;
  commit_sent_us_ = options_.clock->MonotonicUs();
  Request request = StepRequest(options_.session, anchor_, StepIn(held_.at(anchor_), Step::Kind::kCommit),
                                cutter_ ? cutter_->outline() : record_);
  if (!ORRERY_MUTATION("pieces-get-no-time")) request.implied_bytes = written_bytes_;
  router_.Submit(std::move(request),
                 [self = shared_from_this()](Response response) { self->OnCommitted(std::move(response)); });
  if (ORRERY_MUTATION("transaction-answered-before-its-commit")) End({Response{Outcome::kReply, reply_}});
}

void AttemptLeader::OnCommitted(Response response) {
  if (response.outcome == Outcome::kUnknown && !ORRERY_MUTATION("transaction-in-doubt-released")) {
    // If the record exists, recovery delivers the parts. Their dots must not be used again.
    ORRERY_MARK("transaction in doubt");
    for (const auto& [slot, held] : held_) {
      Step step = StepIn(held, Step::Kind::kRenew);
      step.lease_ms = kInDoubtLeaseMs;
      Notify(slot, step);
    }
    return End({std::move(response)});
  }
  const auto reply = TakeStepReply(&response);
  if (!reply) return ReleaseAndEnd({std::move(response)});
  if (!reply->ok()) return ReleaseAndEnd({});
  if (record_.empty()) return OnDelivered();
  Decoder dot(reply->body);
  const auto delivery = std::make_shared<PartDelivery>(
      &router_, options_.session, CommitRecord{anchor_, causality::DecodeDot(&dot), std::move(record_)},
      options_.part_bytes_at_once);
  delivery_ = delivery;
  delivery->Start([self = shared_from_this()] { self->OnDelivered(); });
}

void AttemptLeader::OnDelivered() {
  End({.response = Response{Outcome::kReply, std::move(reply_)},
       .commit_us = options_.clock->MonotonicUs() - commit_sent_us_});
}

// ---- ending ----

void AttemptLeader::ReleaseAndEnd(Ending ending) {
  for (const auto& [slot, held] : held_) Release(slot, held);
  End(std::move(ending));
}

void AttemptLeader::Release(SlotId slot, const Held& held) {
  const Step step = StepIn(held, Step::Kind::kRelease);
  const std::string_view payload = counts_as_run_ ? std::string_view() : kDroppedAttempt;
  if (held.token != 0) return Notify(slot, step, payload);
  router_.Submit(StepRequest(options_.session, slot, step, payload),
                 [self = shared_from_this(), slot](Response response) {
                   const auto reply = TakeStepReply(&response);
                   self->held_.at(slot).was_missed_by_release = reply && reply->token == 0;
                   self->ReleaseAgainIfOvertaken(slot);
                 });
}

// While a slot gets a new coordinator, the old one passes steps on. A release that goes straight to the new
// one can then overtake the step that takes the hold. That hold would block the slot until its lease ends.
void AttemptLeader::ReleaseAgainIfOvertaken(SlotId slot) {
  const Held& held = held_.at(slot);
  if (held.token == 0 || !held.was_missed_by_release || ORRERY_MUTATION("overtaken-steps-keep-their-hold"))
    return;
  ORRERY_MARK("release overtook the step that took the hold");
  Release(slot, held);
}

void AttemptLeader::End(Ending ending) {
  const auto on_end = std::move(on_end_);
  Drop();
  if (on_end) on_end(std::move(ending));  // may destroy this object
}

void AttemptLeader::Drop() {
  phase_ = Phase::kEnded;
  on_end_ = nullptr;
  body_.reset();
  for (auto& [slot, held] : held_) held.pending_part.reset();
  bundle_.TakeAll();  // its callbacks would keep this object alive
}

}  // namespace orrery::replication
