#include "replication/coordinator/guesser.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "replication/coordinator/request_rows.h"

namespace orrery::replication {
namespace {

constexpr size_t kShadowBytesMax = size_t{16} << 20;
constexpr size_t kGuessesPerTurn = 64;
constexpr int kSilentTicksMax = 3;

}  // namespace

// A script of this loop submits its next call from the callback. Its real steps then leave together.
void Guesser::Run() {
  for (size_t left = kGuessesPerTurn; left > 0 && !arrived_.empty(); --left) {
    PendingPtr pending = arrived_.pop_front();
    pending->request.reply_share = kBytesMax;
    std::string reply = EncodeStepReply(Guess(pending->request));
    Deliver(std::move(pending), {Outcome::kReply, std::move(reply)});
  }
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
  const auto before = NextEventIn(context_, replica, slot, context_.self, context_.clock->WallMs());
  shadows_.Erase(slot);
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
  const bool is_valid = RunNextCommand(context_, request, request.instant.ms, &changes, &reply.body);
  if (!is_valid || !changes.status().ok() || changes.ChangedBytes() > kShadowBytesMax) {
    shadows_.Erase(request.slot);
    return {StepReply::Verdict::kLost};
  }
  if (reply.body.size() > kBytesMax || LimitOfTooLargeReply(reply.body)) return {StepReply::Verdict::kLost};
  ORRERY_MARK("reply of a step guessed");
  if (changes.changed()) reply.verdict = StepReply::Verdict::kChanged;
  return reply;
}

// A long script comes back to a slot after seconds.
void Guesser::Tick() {
  std::ranges::sort(heard_);
  for (const SlotId slot : std::vector(shadows_.slots())) {
    Shadow& shadow = *shadows_.Find(slot);
    if (std::ranges::binary_search(heard_, shadow.attempt.transaction)) {
      shadow.silent_ticks = 0;
    } else if (++shadow.silent_ticks == kSilentTicksMax) {
      shadows_.Erase(slot);
    }
  }
  heard_.clear();
}

}  // namespace orrery::replication
