#include "replication/coordinator/guesser.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "replication/coordinator/request_rows.h"

namespace orrery::replication {
namespace {

// Enough for a million small changes. Without its shadow, a script takes ten times as long for each call.
constexpr size_t kAllShadowsBytesMax = size_t{256} << 20;
constexpr size_t kKeptWritesBytesMax = size_t{16} << 20;
// With larger shadows, none keeps its writes for a stamp. A script on thousands of slots would never get one.
constexpr size_t kStampAwaitingBytesMax = size_t{8} << 20;
constexpr size_t kGuessesPerTurn = 64;
constexpr int kSilentTicksMax = 3;

bool IsHeld(const Request& request) {
  return request.step->token != 0;
}

}  // namespace

void Guesser::Shadow::KeepWrite(Request&& request, bool has_run) {
  writes_bytes += sizeof(Request) + RequestBytes(request);
  writes.push_back(std::move(request));
  if (has_run) ++writes_run;
}

void Guesser::Shadow::DropWrites() {
  writes.clear();
  writes_run = writes_bytes = 0;
  has_all_writes = !changes->changed();
}

// A script of this loop submits its next call from the callback. Its real steps then leave together.
void Guesser::Run() {
  if (!silent_.empty()) ForgetSomeSilent();
  rows_in_turn_ = 0;
  for (size_t left = kGuessesPerTurn;
       left > 0 && !arrived_.empty() && rows_in_turn_ < context_.options.guess_rows_max; --left) {
    PendingPtr pending = arrived_.pop_front();
    Request& request = pending->request;
    request.reply_share = kBytesMax;
    const size_t loop = context_.options.LoopOf(request.slot);
    auto guess =
        context_.options.Owns(request.slot) ? Guess(std::move(request)) : TryGuessAsVisitor(&request);
    guess ? Deliver(std::move(pending), {Outcome::kReply, EncodeStepReply(std::move(*guess))})
          : context_.messenger->PostRequest(loop, std::move(pending));
  }
}

// Waking the slot's loop, and being woken by it, takes ten times as long as most calls. Takes the request
// only if it returns a reply.
std::optional<StepReply> Guesser::TryGuessAsVisitor(Request* request) {
  std::optional<StepReply> guess;
  if (ORRERY_MUTATION("guesses-always-wake-their-loop")) return guess;
  context_.messenger->TryVisit(context_.options.LoopOf(request->slot), [&](Guesser* host) {
    if (!host->HasEarlierSteps(*request) && !ORRERY_MUTATION("visits-overtake-posted-guesses")) {
      ORRERY_MARK("guess follows the posted ones");
      return;
    }
    ORRERY_MARK("guess has visited another loop");
    host->rows_in_turn_ = rows_in_turn_;
    guess = host->Guess(std::move(*request));
    rows_in_turn_ = host->rows_in_turn_;
  });
  return guess;
}

void Guesser::Forget(SlotId slot) {
  if (const Shadow* const shadow = shadows_.Find(slot)) shadow_bytes_ -= shadow->bytes;
  shadows_.Erase(slot);
}

bool Guesser::HasEarlierSteps(const Request& request) const {
  const Step& step = *request.step;
  const Shadow* const shadow = shadows_.Find(request.slot);
  return step.sequence == 0 ||
         (shadow != nullptr && shadow->attempt == step.attempt && shadow->steps == step.sequence);
}

// Returns null if an earlier step is missing.
Guesser::Shadow* Guesser::ShadowFor(const Request& request) {
  if (!context_.InService(request.slot) || !HasEarlierSteps(request)) return nullptr;
  if (request.step->sequence == 0) {
    Forget(request.slot);
    shadows_.Emplace(request.slot)->attempt = request.step->attempt;
  }
  return shadows_.Find(request.slot);
}

StepReply Guesser::Guess(Request&& request) {
  const SlotId slot = request.slot;
  const TransactionId& transaction = request.step->attempt.transaction;
  if (heard_.empty() || heard_.back() != transaction) heard_.push_back(transaction);
  Shadow* const shadow = ShadowFor(request);
  if (shadow == nullptr) return {StepReply::Verdict::kLost};
  ++shadow->steps;
  StepReply reply;
  Progress progress = CatchUp(request, shadow);
  if (progress == Progress::kDone) progress = RunIn(shadow, request, &reply.body);
  if (progress == Progress::kDone && IsHeld(request) &&
      (!shadow->awaits_stamp() || shadow_bytes_ > kStampAwaitingBytesMax)) {
    shadow->DropWrites();
  } else if (request.traits.writes) {
    shadow->KeepWrite(std::move(request), /*has_run=*/progress == Progress::kDone);
  }
  if (progress == Progress::kShadowLost || !Recount(shadow)) {
    Forget(slot);
    return {StepReply::Verdict::kLost};
  }
  if (shadow->is_stuck_without_stamp)
    return {.verdict = StepReply::Verdict::kYield, .body = std::string(kStampNeeded)};
  if (progress != Progress::kDone || reply.body.size() > kBytesMax || LimitOfTooLargeReply(reply.body))
    return {StepReply::Verdict::kYield};
  ORRERY_MARK("reply of a step guessed");
  if (shadow->changes->changed()) reply.verdict = StepReply::Verdict::kChanged;
  return reply;
}

// Brings the shadow to the state in which the request runs. A long script would otherwise wait for all its
// further calls, just because one has come at a bad time.
Guesser::Progress Guesser::CatchUp(const Request& request, Shadow* shadow) {
  const SlotReplica& replica = context_.slots->At(request.slot);
  if (replica.is_aside() || replica.is_unfinished()) return Progress::kSkipped;
  const HoldStamp* stamp = request.step->stamp.get();
  if (stamp != nullptr && (!stamp->Follows(replica.clock()) || ORRERY_MUTATION("stamps-ignored")))
    stamp = nullptr;
  if (!shadow->changes || shadow->clock != replica.clock() || (stamp != nullptr && shadow->awaits_stamp())) {
    if (!shadow->has_all_writes) return Progress::kShadowLost;
    // Others change the slot, so a guess would probably be wrong until it is held.
    if (request.step->sequence > 0 && !IsHeld(request)) return Progress::kSkipped;
    Begin(request.slot, stamp, shadow);
  }
  if (shadow->is_stuck_without_stamp) return Progress::kSkipped;
  for (; shadow->writes_run < shadow->writes.size(); ++shadow->writes_run) {
    if (ORRERY_MUTATION("shadows-never-catch-up")) return Progress::kShadowLost;
    if (rows_in_turn_ >= context_.options.guess_rows_max) return Progress::kSkipped;
    std::string reply;
    const Progress progress = RunIn(shadow, shadow->writes[shadow->writes_run], &reply);
    if (progress != Progress::kDone) return progress;
    ORRERY_MARK("shadow has caught up with a write");
  }
  return Progress::kDone;
}

void Guesser::Begin(SlotId slot, const HoldStamp* stamp, Shadow* shadow) {
  const SlotReplica& replica = context_.slots->At(slot);
  auto before = NextEventIn(context_, replica, slot, context_.self, context_.clock->WallMs());
  before.breaks = &budget_;
  before.has_made_up_dot = true;
  if (stamp != nullptr) stamp->ApplyTo(&before);
  shadow->changes.emplace(*context_.store, before);
  shadow->clock = replica.clock();
  shadow->writes_run = 0;
  if (stamp != nullptr) shadow->is_stuck_without_stamp = false;
}

Guesser::Progress Guesser::RunIn(Shadow* shadow, const Request& request, std::string* reply) {
  if (loader_.Ask(request) != 0) return Progress::kSkipped;
  storage::Transaction& changes = *shadow->changes;
  const Status ending = RunWithinBudget(request, &changes, reply);
  const bool has_ended = ending.ok();
  // Later commands may name the cells that the real reply shows.
  if (ending.message() == storage::kMadeUpDot && shadow->awaits_stamp() &&
      !ORRERY_MUTATION("guesses-go-on-without-a-stamp"))
    shadow->is_stuck_without_stamp = true;
  // The next command may stage a trim, and would then read all its rows.
  const bool is_of_use = changes.status().ok() &&
                         changes.RowsRemovedUnder({}) <= context_.options.guess_rows_max &&
                         (has_ended || !request.traits.writes);
  if (!is_of_use) return Progress::kShadowLost;
  return has_ended ? Progress::kDone : Progress::kSkipped;
}

// Returns whether the shadow is within the limits.
bool Guesser::Recount(Shadow* shadow) {
  const size_t changed_bytes = shadow->changes ? shadow->changes->ChangedBytes() : 0;
  shadow_bytes_ -= std::exchange(shadow->bytes, changed_bytes + shadow->writes_bytes);
  shadow_bytes_ += shadow->bytes;
  if (shadow->bytes > kKeptWritesBytesMax && ORRERY_MUTATION("shadows-stay-small")) return false;
  return shadow->writes_bytes <= kKeptWritesBytesMax && shadow_bytes_ <= kAllShadowsBytesMax;
}

// Fails unless the command has run to its end. After a read that has not, the shadow is as before.
Status Guesser::RunWithinBudget(const Request& request, storage::Transaction* changes, std::string* reply) {
  changes->NextCommand();  // the budget must not cut the staging of earlier changes short
  if (!changes->status().ok()) return changes->status();
  if (!ORRERY_MUTATION("guesses-draw-by-themselves"))
    changes->SetSeed(SeedOfCommand(request, request.step->sequence));
  const size_t rows = ORRERY_MUTATION("guesses-have-no-budget") ? SIZE_MAX : context_.options.guess_rows_max;
  bool is_valid = false;
  rows_in_turn_ += budget_.Run(request, changes, rows, [&] {
    is_valid = RunNextCommand(context_, request, request.instant.ms, changes, reply);
  });
  Status status = changes->status();
  if (status.ok()) return is_valid ? status : Status::Invalid("malformed rows of another slot");
  ORRERY_MARK("guess given up");
  changes->ForgetFailure();
  return status;
}

// A long script comes back to a slot after seconds.
void Guesser::Tick() {
  std::ranges::sort(heard_);
  for (const SlotId slot : shadows_.slots()) {
    Shadow& shadow = *shadows_.Find(slot);
    if (std::ranges::binary_search(heard_, shadow.attempt.transaction)) {
      shadow.silent_ticks = 0;
    } else if (++shadow.silent_ticks == kSilentTicksMax) {
      silent_.push_back(slot);
    }
  }
  heard_.clear();
}

// One script may leave a shadow in every slot.
void Guesser::ForgetSomeSilent() {
  constexpr size_t kBytesPerTurn = size_t{1} << 20, kBytesPerShadow = 4096;
  for (size_t bytes = 0; !silent_.empty(); silent_.pop_back()) {
    if (bytes >= kBytesPerTurn) {
      ORRERY_MARK("silent shadows left for a later turn");
      return;
    }
    const Shadow* const shadow = shadows_.Find(silent_.back());
    if (shadow == nullptr || shadow->silent_ticks < kSilentTicksMax) continue;
    bytes += kBytesPerShadow + shadow->bytes;
    Forget(silent_.back());
  }
}

}  // namespace orrery::replication
