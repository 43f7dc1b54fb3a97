#include "commands/across_slots/blocking_operation.h"

#include <algorithm>
#include <utility>

#include "commands/across_slots/gather_operation.h"
#include "commands/across_slots/internal_requests.h"
#include "commands/across_slots/request_builder.h"
#include "commands/across_slots/slot_split.h"
#include "commands/across_slots/transaction_scope.h"
#include "orrery/base/marks.h"

namespace orrery::commands {

void BlockingOperation::Start(const CommandSpec& spec, Args args, std::shared_ptr<BlockedCall> blocked) {
  spec_ = &spec;
  plan_ = PlanOf(spec, args);
  SplitKeys();
  std::vector<SlotId> slots;
  for (const Part& part : parts_) slots.push_back(part.slot);
  Enqueue(std::move(slots), plan_.timeout_ms, std::move(blocked));
  Try(parts_);
}

void BlockingOperation::SplitKeys() {
  for (const std::string& key : plan_.keys) {
    const SlotId slot = SlotOf(key);
    auto part = std::find_if(parts_.begin(), parts_.end(), [slot](const Part& p) { return p.slot == slot; });
    if (part == parts_.end()) part = parts_.insert(parts_.end(), Part{slot, {}});
    part->keys.push_back(key);
  }
}

void BlockingOperation::Try(std::vector<Part> parts) {
  to_try_ = std::move(parts);
  std::reverse(to_try_.begin(), to_try_.end());
  TryNext();
}

void BlockingOperation::TryNext() {
  if (is_abandoned()) return Conclude(NullReply());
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
  if (IsNothing(reply)) return TryNext();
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
  const auto part =
      std::find_if(parts_.begin(), parts_.end(), [&](const Part& p) { return p.slot == request->slot; });
  BuildReady(plan_.type, part->keys, request);
}

}  // namespace orrery::commands
