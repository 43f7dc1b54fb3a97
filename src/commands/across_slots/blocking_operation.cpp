#include "commands/across_slots/blocking_operation.h"

#include <algorithm>
#include <utility>

#include "commands/across_slots/gather_operation.h"
#include "commands/across_slots/internal_requests.h"
#include "commands/across_slots/request_builder.h"
#include "commands/across_slots/slot_split.h"
#include "commands/across_slots/transaction_scope.h"
#include "orrery/base/feature_level.h"
#include "orrery/base/marks.h"

namespace orrery::commands {

void BlockingOperation::Start(const CommandSpec& spec, Args args, std::shared_ptr<BlockedCall> blocked) {
  spec_ = &spec;
  plan_ = PlanOf(spec, args);
  for (const std::string& key : plan_.keys) {
    const SlotId slot = SlotOf(key);
    Keys& keys = keys_[slot];
    if (keys.empty()) to_try_.push_back(slot);
    keys.push_back(key);
  }
  Enqueue(to_try_, plan_.timeout_ms, std::move(blocked));
  std::ranges::reverse(to_try_);
  TryNext();
}

void BlockingOperation::TryNext() {
  if (is_abandoned()) return Conclude(NullReply());
  for (; !to_try_.empty(); to_try_.pop_back()) {
    const SlotId slot = to_try_.back();
    const Probe probe = probes_.empty() ? Probe::kWorthATry : probes_.at(slot);
    awaits_probe_ = probe == Probe::kUnanswered;
    if (awaits_probe_) return;
    if (probe == Probe::kEmpty) continue;
    to_try_.pop_back();
    return Take(slot, keys_.at(slot));
  }
  Wait();
}

// A worker with many queues would otherwise pay a round trip for each empty one.
void BlockingOperation::ProbeTheRest() {
  constexpr size_t kSlotsMin = 3;
  // A transaction must not go on while it has steps under way.
  if (to_try_.size() < kSlotsMin || !probes_.empty() || environment().is_in_transaction ||
      environment().cluster.FeatureLevel() < kLookupsLevel)
    return;
  for (const SlotId slot : to_try_) {
    probes_[slot] = Probe::kUnanswered;
    const Keys& keys = keys_.at(slot);
    replication::Request request = NewRequest(slot);
    BuildCount({keys.begin(), keys.end()}, &request);
    Submit(std::move(request), [this, slot](replication::Response response) {
      const std::vector<uint64_t> counts = ParseCountReply(TakeReply(std::move(response)));
      const bool is_empty = !counts.empty() && std::ranges::max(counts) == 0;
      probes_[slot] = is_empty ? Probe::kEmpty : Probe::kWorthATry;
      if (awaits_probe_) TryNext();
    });
  }
}

void BlockingOperation::OnReady(SlotId slot, const std::string& key) {
  to_try_.clear();
  is_abandoned() ? Conclude(NullReply()) : Take(slot, {key});
}

void BlockingOperation::Take(SlotId slot, const Keys& keys) {
  const std::vector<std::string> words = plan_.ArgumentsFor(keys);
  const std::vector<std::string_view> args(words.begin(), words.end());
  if (plan_.may_wait && !CommonSlot(*spec_, args)) return Move(args);
  replication::Request request = WholeRequest(*spec_, session(), slot, args);
  request.place = place();
  Submit(std::move(request),
         [this](replication::Response response) { OnTried(TakeReply(std::move(response))); });
}

// Moves an element between two slots. A woken client keeps the source reserved through all three steps, so
// that no other blocked client gets the same element.
void BlockingOperation::Move(Args args) {
  const auto start = [own_place = has_waited() ? std::string() : place()](
                         DispatchEnvironment* inside, const CommandCall& call, const SessionOptions& options,
                         Dispatcher::Done done) {
    std::make_shared<GatherOperation>(inside, options, std::move(done))
        ->Start(*call.spec, call.args, SplitBySlot(*call.spec, call.args), own_place);
  };
  RunAcrossSlots(&environment(), {spec_, args}, session(), start,
                 [this, alive = shared_from_this()](std::string reply) {
                   if (finished()) return;
                   if (has_waited() && !IsNothing(reply)) Leave();
                   OnTried(std::move(reply));
                 });
}

void BlockingOperation::OnTried(std::string reply) {
  if (IsNothing(reply)) {
    ProbeTheRest();
    return TryNext();
  }
  if (has_waited() && !timed_out() && KeepsWaitingAfter(reply)) return WaitLater();
  Conclude(std::move(reply));
}

/// True for transient errors that applied nothing. A client that is already blocked also ignores a key whose
/// type has changed.
bool BlockingOperation::KeepsWaitingAfter(std::string_view error) const {
  if (ORRERY_MUTATION("keeps-waiting-after-an-unknown-outcome") && error.starts_with("-UNKNOWN")) return true;
  return IsTransient(error) || (error.starts_with("-WRONGTYPE") && !plan_.moves);
}

void BlockingOperation::BuildBlocked(replication::Request* request) const {
  BuildReady(plan_.type, keys_.at(request->slot), request);
}

}  // namespace orrery::commands
