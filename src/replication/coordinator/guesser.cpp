#include "replication/coordinator/guesser.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "replication/coordinator/request_rows.h"

namespace orrery::replication {
namespace {

constexpr size_t kShadowBytesMax = size_t{16} << 20;
constexpr size_t kAllShadowsBytesMax = size_t{64} << 20;
constexpr size_t kGuessesPerTurn = 64;
constexpr int kSilentTicksMax = 3;

}  // namespace

// A script of this loop submits its next call from the callback. Its real steps then leave together.
void Guesser::Run() {
  rows_in_turn_ = 0;
  for (size_t left = kGuessesPerTurn;
       left > 0 && !arrived_.empty() && rows_in_turn_ < context_.options.guess_rows_max; --left) {
    PendingPtr pending = arrived_.pop_front();
    pending->request.reply_share = kBytesMax;
    std::string reply = EncodeStepReply(Guess(pending->request));
    Deliver(std::move(pending), {Outcome::kReply, std::move(reply)});
  }
}

void Guesser::Forget(SlotId slot) {
  if (const Shadow* const shadow = shadows_.Find(slot)) shadow_bytes_ -= shadow->bytes;
  shadows_.Erase(slot);
}

// Returns null if the slot has changed since the attempt's first step, or if an earlier step is missing.
Guesser::Shadow* Guesser::ShadowFor(const Request& request) {
  const SlotId slot = request.slot;
  const Step& step = *request.step;
  if (!context_.InService(slot)) return nullptr;
  const SlotReplica& replica = context_.slots->At(slot);
  if (replica.is_aside() || replica.is_unfinished()) return nullptr;
  const causality::SlotClock& clock = replica.clock();
  if (step.sequence != 0) {
    Shadow* const shadow = shadows_.Find(slot);
    const bool fits = shadow != nullptr && shadow->attempt == step.attempt && shadow->steps == step.sequence;
    return fits && shadow->clock == clock ? shadow : nullptr;
  }
  auto before = NextEventIn(context_, replica, slot, context_.self, context_.clock->WallMs());
  before.breaks = this;
  Forget(slot);
  return shadows_.Emplace(slot, storage::Transaction(*context_.store, before), step.attempt, clock);
}

StepReply Guesser::Guess(const Request& request) {
  const TransactionId& transaction = request.step->attempt.transaction;
  if (heard_.empty() || heard_.back() != transaction) heard_.push_back(transaction);
  Shadow* const shadow = loader_.Ask(request) == 0 ? ShadowFor(request) : nullptr;
  if (shadow == nullptr) return {StepReply::Verdict::kLost};
  ++shadow->steps;
  storage::Transaction& changes = shadow->changes;
  StepReply reply;
  const bool has_ended = RunWithinBudget(request, shadow, &reply.body);
  shadow_bytes_ -= std::exchange(shadow->bytes, changes.ChangedBytes());
  shadow_bytes_ += shadow->bytes;
  // The next command may stage a trim, and would then read all its rows.
  const bool is_of_use = changes.status().ok() &&
                         changes.RowsRemovedUnder({}) <= context_.options.guess_rows_max &&
                         (has_ended || !request.traits.writes) && shadow->bytes <= kShadowBytesMax &&
                         shadow_bytes_ <= kAllShadowsBytesMax;
  if (!is_of_use) Forget(request.slot);
  if (!is_of_use || !has_ended) return {StepReply::Verdict::kLost};
  if (reply.body.size() > kBytesMax || LimitOfTooLargeReply(reply.body)) return {StepReply::Verdict::kLost};
  ORRERY_MARK("reply of a step guessed");
  if (changes.changed()) reply.verdict = StepReply::Verdict::kChanged;
  return reply;
}

// Returns whether the command has run to its end. After a read that has not, the shadow is as before.
bool Guesser::RunWithinBudget(const Request& request, Shadow* shadow, std::string* reply) {
  running_ = &shadow->changes;
  running_->NextCommand();  // the budget must not cut the staging of earlier changes short
  if (!running_->status().ok()) return false;
  running_request_ = &request;
  const size_t budget = ORRERY_MUTATION("guesses-have-no-budget") ? kNever : context_.options.guess_rows_max;
  rows_left_ = budget;
  const bool is_valid = RunNextCommand(context_, request, request.instant.ms, running_, reply);
  rows_in_turn_ += budget - std::exchange(rows_left_, kNever);
  if (running_->status().ok()) return is_valid;
  ORRERY_MARK("guess given up");
  running_->ForgetFailure();
  return false;
}

bool Guesser::AdmitLargeString() {
  if (context_.executor->IsFast(*running_request_) || ORRERY_MUTATION("guesses-read-large-strings"))
    return true;
  Take();
  return false;
}

// A long script comes back to a slot after seconds.
void Guesser::Tick() {
  std::ranges::sort(heard_);
  for (const SlotId slot : std::vector(shadows_.slots())) {
    Shadow& shadow = *shadows_.Find(slot);
    if (std::ranges::binary_search(heard_, shadow.attempt.transaction)) {
      shadow.silent_ticks = 0;
    } else if (++shadow.silent_ticks == kSilentTicksMax) {
      Forget(slot);
    }
  }
  heard_.clear();
}

}  // namespace orrery::replication
