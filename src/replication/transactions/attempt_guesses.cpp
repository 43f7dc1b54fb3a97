// Lets the body of an attempt go on with guessed replies, and checks them against the real ones.

#include <utility>

#include "orrery/base/marks.h"
#include "replication/coordinator/guesser.h"
#include "replication/transactions/attempt_leader.h"

namespace orrery::replication {
namespace {

// How far the body may run ahead.
constexpr size_t kUnprovenMax = 2048;
constexpr size_t kBundleMax = 256;

}  // namespace

// A step that travels alone costs each node on its way a turn and some system calls.
size_t AttemptLeader::BundleSize() const {
  return std::min<size_t>(requests_ / options_.calls_per_bundled_step, kBundleMax);
}

GuessPolicy::Trust AttemptLeader::TrustIn(const Request& request, const Held& held) const {
  const bool may_guess = takes_guesses_ && RequestBytes(request) <= Guesser::kBytesMax &&
                         (held.gets_guesses || ORRERY_MUTATION("lost-shadows-are-asked-again"));
  if (!may_guess) return GuessPolicy::Trust::kNever;
  return options_.guesses->TrustIn(request.slot, options_.is_urgent || BundleSize() > 1);
}

// While a guess would come too early, our copy runs the command after the real reply, to be ready for the
// next.
void AttemptLeader::SendWithGuess(PendingPtr command, const Held& held, GuessPolicy::Trust trust,
                                  bool writes) {
  Request request = std::move(command->request);
  Request copy = request;
  copy.is_guess = true;
  SetStep({Step::Kind::kRun, options_.id, held.commands - 1, held.token, /*lease_ms=*/0, held.stamp}, &copy);
  copy.traits.writes = writes;
  const auto race = std::make_shared<Race>(Race{std::move(command), request.slot});
  PendingPtr guess = MakePending(std::move(copy), [self = shared_from_this(), race](Response&& response) {
    self->OnGuess(race.get(), std::move(response));
  });
  const bool is_guessed_now = trust == GuessPolicy::Trust::kAtOnce || held.token != 0;
  if (is_guessed_now) router_.Route(std::exchange(guess, nullptr));
  Bundle(std::move(request), [this, race, later = std::move(guess)](StepReply&& reply) mutable {
    if (later) router_.Route(std::move(later));
    OnRealReply(race.get(), std::move(reply));
  });
  if (!is_guessed_now || bundled_ >= BundleSize()) return SendBundle();
  ORRERY_MARK("real step waits in a bundle");
}

// No step may follow a last one, and that ends the guesses.
void AttemptLeader::AskForStamp(SlotId slot, Held* held) {
  if (!takes_guesses_ || std::exchange(held->has_asked_for_stamp, true)) return;
  Request request = StepRequest(options_.session, slot, StepIn(*held, Step::Kind::kRun));
  ++held->steps;
  Bundle(std::move(request), [this, slot](const StepReply& reply) { KeepStamp(slot, reply); });
}

// An older node sends none.
void AttemptLeader::KeepStamp(SlotId slot, const StepReply& reply) {
  if (const auto stamp = DecodeHoldStamp(reply.body))
    held_.at(slot).stamp = std::make_shared<HoldStamp>(*stamp);
}

void AttemptLeader::OnGuess(Race* race, Response&& response) {
  if (phase_ != Phase::kRunning || finish_ != nullptr) return;
  const auto guess = TakeStepReply(&response);
  if (guess && guess->verdict == StepReply::Verdict::kLost) {
    ORRERY_MARK("slot gets no more guesses");
    held_.at(race->slot).gets_guesses = false;
  }
  if (guess && !guess->ok() && guess->body == Guesser::kStampNeeded) {
    AskForStamp(race->slot, &held_.at(race->slot));
    SendBundle();
  }
  if (!race->command) return;
  if (!guess || !guess->ok() || unproven_ >= kUnprovenMax) return SendBundle();
  ++unproven_;
  race->guess = *guess;
  if (guess->verdict == StepReply::Verdict::kChanged) held_.at(race->slot).is_guessed_to_change = true;
  const auto body = body_;  // the answer may end the attempt
  Answer(std::move(race->command), guess->body);
}

void AttemptLeader::OnRealReply(Race* race, StepReply&& reply) {
  if (race->command) return Answer(std::move(race->command), std::move(reply.body));
  const bool was_right = race->guess.verdict == reply.verdict && race->guess.body == reply.body;
  if (!was_right && !ORRERY_MUTATION("guesses-not-compared")) {
    ORRERY_MARK("guess was wrong");
    return ReleaseAndEnd({.misguessed = race->slot});
  }
  if (--unproven_ == 0 && finish_ != nullptr) (this->*finish_)(std::move(reply_));
}

// Even the reply of an abort may depend on a guess.
bool AttemptLeader::WaitsForProof(void (AttemptLeader::*finish)(std::string), std::string* reply) {
  if (!ORRERY_MUTATION("last-bundle-not-sent")) SendBundle();
  if (unproven_ == 0 || ORRERY_MUTATION("finished-on-unproven-guesses")) return false;
  finish_ = finish;
  reply_ = std::move(*reply);
  return true;
}

}  // namespace orrery::replication
