#include "commands/across_slots/blocking_operation.h"

#include <utility>

#include "commands/across_slots/first_of_operation.h"
#include "commands/across_slots/gather_operation.h"
#include "commands/across_slots/internal_requests.h"
#include "commands/across_slots/partial_write.h"
#include "commands/across_slots/slot_split.h"
#include "commands/across_slots/transaction_scope.h"
#include "commands/handlers/blocking_timeout.h"
#include "orrery/base/marks.h"

namespace orrery::commands {

void BlockingOperation::Start(const CommandSpec& spec, Args args, std::shared_ptr<BlockedCall> blocked) {
  call_ = std::make_shared<PopCall>(spec, args);
  const BlockingTimeout timeout =
      ParseBlockingTimeout(args[spec.timeout_arg != 0 ? spec.timeout_arg : args.size() - 1]);
  may_wait_ = timeout.error.empty();
  std::vector<SlotId> slots;
  SlotFinder finder;
  for (const std::string_view key : call_->keys()) {
    const SlotId slot = finder.Of(key);
    ArgViews& keys = keys_[slot];
    if (keys.empty()) slots.push_back(slot);
    keys.push_back(key);
  }
  is_atomic_ = RunsAsTransaction(environment(), spec, args);
  Enqueue(std::move(slots), timeout.ms, blocked, Demand());
  if (is_abandoned()) return Conclude(NullReply());
  if (keys_.size() == 1) return Take(keys_.begin()->first, call_->keys());
  const auto on_tried = [this, alive = shared_from_this()](std::string reply) { OnTried(std::move(reply)); };
  std::make_shared<FirstOfOperation>(&environment(), session(), on_tried)
      ->Start(call_, place(), std::move(blocked));
}

// Without a transaction, two moves between slots could get the same element.
uint64_t BlockingOperation::Demand() const {
  const bool may_share =
      !call_->moves_across_slots() || is_atomic_ || ORRERY_MUTATION("moves-without-transactions-share-a-key");
  return may_share ? call_->count() : replication::QueuePlace::kWholeKey;
}

void BlockingOperation::OnReady(SlotId slot, const std::string& key) {
  is_abandoned() ? Conclude(NullReply()) : Take(slot, ArgViews{key});
}

void BlockingOperation::Take(SlotId slot, Args keys) {
  if (may_wait_ && call_->moves_across_slots()) return Move();
  Submit(call_->RequestFor(session(), slot, keys, place()),
         [this](replication::Response response) { OnTried(TakeReply(std::move(response))); });
}

// Moves an element between two slots. A woken client keeps its reservation through all three steps, unless it
// has to wait for long work.
void BlockingOperation::Move() {
  const auto start = [own_place = has_waited() ? std::string() : place()](
                         DispatchEnvironment* inside, const CommandCall& call, const SessionOptions& options,
                         Dispatcher::Done done) {
    std::make_shared<GatherOperation>(inside, options, std::move(done))
        ->Start(*call.spec, call.args, SplitBySlot(*call.spec, call.args), own_place);
  };
  const auto done = [this, alive = shared_from_this()](std::string reply) {
    if (finished()) return;
    if (has_waited() && !IsNull(reply)) Leave();
    OnTried(std::move(reply));
  };
  const CommandCall call{&call_->spec(), call_->args()};
  if (!is_atomic_) return RunAcrossSlots(&environment(), call, session(), start, done);
  const auto on_withdrawn = [this, alive = shared_from_this()](SlotId busy) {
    if (has_waited() && !ORRERY_MUTATION("withdrawn-moves-keep-their-reservation")) Leave(/*except=*/busy);
  };
  RunAtomically(&environment(), call, session(), start, done, on_withdrawn);
}

void BlockingOperation::OnTried(std::string reply) {
  if (IsNull(reply)) return is_abandoned() ? Conclude(NullReply()) : Wait();
  if (has_waited() && !timed_out() && KeepsWaitingAfter(reply)) return WaitLater();
  Conclude(std::move(reply));
}

/// True for transient errors that applied nothing. A client that is already blocked also ignores a key whose
/// type has changed.
bool BlockingOperation::KeepsWaitingAfter(std::string_view error) const {
  if (ORRERY_MUTATION("keeps-waiting-after-an-unknown-outcome") && IsUnknown(error)) return true;
  return IsTransient(error) || (error.starts_with("-WRONGTYPE") && !call_->is_move());
}

void BlockingOperation::BuildBlocked(replication::Request* request) const {
  BuildReady(call_->spec().awaited_type, keys_.at(request->slot), request);
}

}  // namespace orrery::commands
