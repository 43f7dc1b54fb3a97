#include "commands/across_slots/waiting_operation.h"

#include <algorithm>
#include <utility>

#include "commands/across_slots/internal_requests.h"

namespace orrery::commands {
namespace {

/// A blocked client renews its request at this interval, which bounds the delay from a lost wake-up.
constexpr uint32_t kRenewMs = 6'000;
/// With more slots than this, the interval grows in proportion. Otherwise idle clients could overload a node.
constexpr size_t kSlotsPerRenewal = 32;
constexpr size_t kRenewMsMax = 120'000;
constexpr size_t kSlotsAtOnce = 32;
/// The delay after a transient error.
constexpr uint64_t kRetryMs = 250;

}  // namespace

void WaitingOperation::Enqueue(std::vector<SlotId> slots, uint64_t timeout_ms,
                               std::shared_ptr<BlockedCall> blocked, uint64_t demand) {
  slots_ = std::move(slots);
  blocked_ = std::move(blocked);
  DispatchEnvironment& here = environment();
  place_ = replication::QueuePlace{here.cluster.WallMs(), here.blocking_calls++, here.NextRandom(), demand}
               .ToBytes();
  if (timeout_ms == 0) return;
  timeout_timer_ = environment().cluster.StartTimer(timeout_ms, [weak = std::weak_ptr(self())] {
    if (const auto operation = weak.lock()) operation->End(BlockedCall::End::kTimeout);
  });
}

void WaitingOperation::PollEvery(uint64_t interval_ms, std::function<void()> retry) {
  poll_ms_ = interval_ms;
  poll_ = std::move(retry);
  SchedulePoll();
}

void WaitingOperation::SchedulePoll() {
  poll_timer_ = environment().cluster.StartTimer(poll_ms_, [weak = std::weak_ptr(self())] {
    const auto operation = weak.lock();
    if (operation == nullptr) return;
    operation->SchedulePoll();
    if (!operation->waiting_ || operation->retry_timer_ != 0) return;
    operation->StopWaiting();
    operation->Leave();
    operation->poll_();
  });
}

void WaitingOperation::Wait() {
  if (BeginWaiting()) BeginPass({slots_.size()});
}

void WaitingOperation::Leave(SlotId except) {
  BeginPass({slots_.size(), /*leaves=*/true, except});
}

// The new requests replace those that the last pass has sent, and those that it has not.
void WaitingOperation::BeginPass(Pass pass) {
  pass_ = pass;
  GoOnWithPass(kSlotsAtOnce);
}

// A request that withdraws the client is followed by the next one when it is answered. Blocked requests get
// no such answer, so the next ones follow in the next turn.
void WaitingOperation::GoOnWithPass(size_t slots_max) {
  for (size_t count = 0; count < slots_max && pass_.slots_left > 0; ++count) {
    const SlotId slot = slots_[next_slot_];
    next_slot_ = (next_slot_ + 1) % slots_.size();
    --pass_.slots_left;
    if (slot != pass_.except) pass_.leaves ? SubmitLeave(slot) : SubmitBlocked(slot);
  }
  if (pass_.leaves || pass_.slots_left == 0 || std::exchange(is_pass_posted_, true)) return;
  InNextTurn([this] {
    is_pass_posted_ = false;
    if (!pass_.leaves) GoOnWithPass(kSlotsAtOnce);
  });
}

void WaitingOperation::SubmitBlocked(SlotId slot) {
  replication::Request request = NewRequest(slot);
  BuildBlocked(&request);
  request.place = place_;
  const size_t renew_ms = kRenewMs * slots_.size() / kSlotsPerRenewal;
  request.timeout_ms = static_cast<uint32_t>(std::clamp<size_t>(renew_ms, kRenewMs, kRenewMsMax));
  Submit(std::move(request), [this, round = round_, slot](const replication::Response& response) {
    OnWoken(round, slot, response);
  });
}

void WaitingOperation::SubmitLeave(SlotId slot) {
  replication::Request request = NewRequest(slot);
  BuildLeave(&request);
  request.place = place_;
  // Unlike Operation::Submit, this goes on after the client's reply.
  environment().router.Submit(std::move(request), [self = self()](const replication::Response&) {
    if (self->pass_.leaves) self->GoOnWithPass(1);
  });
}

void WaitingOperation::OnWoken(uint64_t round, SlotId slot, const replication::Response& response) {
  if (round != round_) return;
  if (response.outcome != replication::Outcome::kReply) return WaitLater();
  // The request is due for renewal, or the slot has a new coordinator.
  if (response.reply.empty()) return Wait();
  const auto news = ParseReadyReply(response.reply);
  // The coordinator has run the request (Request::kRunUnblocked).
  const bool is_answer = response.reply.starts_with('*') || response.reply.starts_with('%');
  if (!news && !is_answer) return WaitLater();
  // Other slots must not reserve keys for this client in the meantime.
  Leave(slot);
  StopWaiting();
  is_answer ? Conclude(response.reply) : OnReady(slot, *news);
}

/// No request is in flight, so the timer keeps the operation alive.
void WaitingOperation::WaitLater() {
  if (!pass_.leaves) pass_ = {};
  if (!BeginWaiting()) return;
  retry_timer_ = environment().cluster.StartTimer(kRetryMs, [self = self()] {
    self->retry_timer_ = 0;
    self->Wait();
  });
}

/// Starts a round of waiting, which a disconnect or timeout can interrupt. Returns false if the operation
/// finished instead.
bool WaitingOperation::BeginWaiting() {
  if (timed_out_) return Conclude(NullReply()), false;
  ++round_;
  has_waited_ = waiting_ = true;
  if (blocked_ == nullptr) return true;
  if (blocked_->has_failed()) return End(BlockedCall::End::kError), false;
  if (!blocked_->MayWait()) return End(BlockedCall::End::kGone), false;
  blocked_->OnUnblock([weak = std::weak_ptr(self())](BlockedCall::End end) {
    if (const auto operation = weak.lock()) operation->End(end);
  });
  return !finished();
}

void WaitingOperation::StopWaiting() {
  ++round_;
  waiting_ = false;
  if (blocked_ != nullptr) blocked_->OnUnblock(nullptr);
}

void WaitingOperation::End(BlockedCall::End end) {
  if (finished()) return;
  if (!waiting_) {
    timed_out_ = true;
    return;
  }
  StopWaiting();
  Leave();
  if (end != BlockedCall::End::kError) return Conclude(NullReply());
  std::string error;
  resp::ReplyWriter(&error).Error(blocked_->error());
  Conclude(std::move(error));
}

void WaitingOperation::Conclude(std::string reply) {
  for (uint64_t* timer : {&timeout_timer_, &retry_timer_, &poll_timer_}) {
    if (*timer != 0) environment().cluster.StopTimer(std::exchange(*timer, 0));
  }
  Finish(std::move(reply));
}

std::string WaitingOperation::NullReply() const {
  std::string reply;
  resp::ReplyWriter(&reply, protocol()).NullArray();
  return reply;
}

bool WaitingOperation::IsTransient(std::string_view error) {
  return error.starts_with("-CLUSTERDOWN") || error.starts_with("-NOREPLICAS") ||
         error.starts_with("-MISCONF");
}

}  // namespace orrery::commands
