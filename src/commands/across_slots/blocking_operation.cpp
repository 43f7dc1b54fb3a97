#include "commands/across_slots/blocking_operation.h"

#include <algorithm>
#include <utility>

#include "commands/across_slots/gather_operation.h"
#include "commands/across_slots/internal_requests.h"
#include "commands/across_slots/request_builder.h"
#include "commands/across_slots/slot_split.h"
#include "commands/across_slots/transaction_scope.h"
#include "orrery/base/marks.h"
#include "orrery/resp/reply_writer.h"

namespace orrery::commands {
namespace {

/// A blocked client renews its request at this interval, which bounds the delay from a lost wake-up.
constexpr uint32_t kRenewMs = 6'000;
/// The delay after a transient error.
constexpr uint64_t kRetryMs = 250;

bool IsNothing(std::string_view reply) {
  return reply == "*-1\r\n" || reply == "$-1\r\n" || reply == "_\r\n";
}

void AppendBigEndian(uint64_t value, std::string* out) {
  for (int shift = 56; shift >= 0; shift -= 8) out->push_back(static_cast<char>(value >> shift));
}

}  // namespace

void BlockingOperation::Start(const CommandSpec& spec, Args args, std::shared_ptr<BlockedCall> blocked) {
  spec_ = &spec;
  blocked_ = std::move(blocked);
  plan_ = PlanOf(spec, args);
  TakePlace();
  SplitKeys();
  if (plan_.timeout_ms != 0) {
    timeout_timer_ = environment().cluster.StartTimer(plan_.timeout_ms, [weak = std::weak_ptr(self())] {
      if (const auto operation = weak.lock()) operation->End(BlockedCall::End::kTimeout);
    });
  }
  Try(parts_);
}

/// Places sort by wall clock, which nodes can compare, then by arrival on this loop, then randomly.
void BlockingOperation::TakePlace() {
  AppendBigEndian(environment().cluster.WallMs(), &place_);
  AppendBigEndian(environment().blocking_calls++, &place_);
  AppendBigEndian(environment().NextRandom(), &place_);
}

void BlockingOperation::SplitKeys() {
  for (const std::string& key : plan_.keys) {
    const SlotId slot = SlotOf(key);
    auto part = std::find_if(parts_.begin(), parts_.end(), [slot](const Part& p) { return p.slot == slot; });
    if (part == parts_.end()) part = parts_.insert(parts_.end(), Part{slot, {}});
    part->keys.push_back(key);
  }
}

// ---- taking ----

void BlockingOperation::Try(std::vector<Part> parts) {
  ++round_;
  waiting_ = false;
  if (blocked_ != nullptr) blocked_->OnUnblock(nullptr);
  to_try_ = std::move(parts);
  std::reverse(to_try_.begin(), to_try_.end());
  TryNext();
}

void BlockingOperation::TryNext() {
  const bool gone = blocked_ != nullptr && blocked_->abandoned();
  if (gone || (timed_out_ && to_try_.empty())) {
    StopTimers();
    return Finish(NullReply());
  }
  if (to_try_.empty()) return Wait();
  const Part part = std::move(to_try_.back());
  to_try_.pop_back();
  Take(part);
}

void BlockingOperation::Take(const Part& part) {
  const std::vector<std::string> words = plan_.ArgumentsFor(part.keys);
  const std::vector<std::string_view> args(words.begin(), words.end());
  if (plan_.may_wait && !CommonSlot(*spec_, args)) return Move(args);
  replication::Request request = WholeRequest(*spec_, session(), part.slot, args);
  request.place = place_;
  Submit(std::move(request),
         [this](replication::Response response) { OnTried(TakeReply(std::move(response))); });
}

// Moves an element between two slots. A woken client keeps the source reserved through all three steps, so
// that no other blocked client gets the same element.
void BlockingOperation::Move(Args args) {
  const auto start = [spec = spec_, options = session(), place = has_waited_ ? std::string() : place_](
                         DispatchEnvironment* inside, Args words, Dispatcher::Done done) {
    std::make_shared<GatherOperation>(inside, options, std::move(done))
        ->Start(*spec, words, SplitBySlot(*spec, words), place);
  };
  RunAcrossSlots(&environment(), *spec_, session(), args, start, [self = self()](std::string reply) {
    if (self->finished()) return;
    if (self->has_waited_ && !IsNothing(reply)) self->Leave(kSlotCount);
    self->OnTried(std::move(reply));
  });
}

void BlockingOperation::OnTried(std::string reply) {
  if (IsNothing(reply)) return TryNext();
  if (has_waited_ && !timed_out_ && KeepsWaitingAfter(reply)) return WaitLater();
  StopTimers();
  Finish(std::move(reply));
}

/// True for transient errors that applied nothing. A client that is already blocked also ignores a key whose
/// type has changed.
bool BlockingOperation::KeepsWaitingAfter(std::string_view error) const {
  if (ORRERY_MUTATION("keeps-waiting-after-an-unknown-outcome") && error.starts_with("-UNKNOWN")) return true;
  return error.starts_with("-CLUSTERDOWN") || error.starts_with("-NOREPLICAS") ||
         error.starts_with("-MISCONF") || (error.starts_with("-WRONGTYPE") && !plan_.moves);
}

// ---- waiting ----

void BlockingOperation::Wait() {
  if (!BeginWaiting()) return;
  for (const Part& part : parts_) Block(part);
}

void BlockingOperation::Block(const Part& part) {
  replication::Request request = NewRequest(part.slot);
  BuildReady(plan_.type, part.keys, &request);
  request.place = place_;
  request.timeout_ms = kRenewMs;
  Submit(std::move(request),
         [this, round = round_](const replication::Response& response) { OnWoken(round, response); });
}

void BlockingOperation::OnWoken(uint64_t round, const replication::Response& response) {
  if (round != round_) return;
  if (response.outcome != replication::Outcome::kReply) return WaitLater();
  // The request is due for renewal, or the slot has a new coordinator.
  if (response.reply.empty()) return Wait();
  const auto ready = ParseReadyReply(response.reply);
  if (!ready) return WaitLater();
  const SlotId slot = SlotOf(*ready);
  // Other slots must not reserve keys for this client in the meantime.
  Leave(slot);
  Try({{slot, {*ready}}});
}

/// No request is in flight, so the timer keeps the operation alive.
void BlockingOperation::WaitLater() {
  if (!BeginWaiting()) return;
  retry_timer_ = environment().cluster.StartTimer(kRetryMs, [self = self()] {
    self->retry_timer_ = 0;
    self->Wait();
  });
}

void BlockingOperation::Leave(SlotId except) {
  for (const Part& part : parts_) {
    if (part.slot == except) continue;
    replication::Request request = NewRequest(part.slot);
    BuildLeave(&request);
    request.place = place_;
    Submit(std::move(request), [](const replication::Response&) {});
  }
}

// ---- the end ----

/// Starts a round of waiting, which a disconnect or timeout can interrupt. Returns false if the operation
/// finished instead.
bool BlockingOperation::BeginWaiting() {
  ++round_;
  has_waited_ = waiting_ = true;
  if (blocked_ == nullptr) return true;
  if (blocked_->has_failed()) return End(BlockedCall::End::kError), false;
  if (!blocked_->MayWait()) return End(BlockedCall::End::kGone), false;
  blocked_->OnUnblock([weak = std::weak_ptr(self())](BlockedCall::End end) {
    if (const auto operation = weak.lock()) operation->End(end);
  });
  return true;
}

void BlockingOperation::End(BlockedCall::End end) {
  if (finished()) return;
  if (!waiting_) {
    timed_out_ = true;
    return;
  }
  ++round_;
  StopTimers();
  if (blocked_ != nullptr) blocked_->OnUnblock(nullptr);
  Leave(kSlotCount);
  if (end == BlockedCall::End::kError) {
    return FinishWithError(blocked_->error());
  }
  Finish(NullReply());
}

void BlockingOperation::StopTimers() {
  for (uint64_t* timer : {&timeout_timer_, &retry_timer_}) {
    if (*timer != 0) environment().cluster.StopTimer(std::exchange(*timer, 0));
  }
}

std::string BlockingOperation::NullReply() const {
  std::string reply;
  resp::ReplyWriter(&reply, protocol()).NullArray();
  return reply;
}

}  // namespace orrery::commands
