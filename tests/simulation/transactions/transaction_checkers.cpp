#include "simulation/transactions/transaction_checkers.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "orrery/base/marks.h"
#include "simulation/checkers.h"
#include "simulation/describe.h"
#include "simulation/transactions/batches.h"
#include "simulation/transactions/isolation_check.h"

namespace orrery::simulation {
namespace {

constexpr uint64_t kHoldPromiseUs = 1'500'000;
constexpr uint64_t kShardTickUs = 100'000;

// A later member of its group may have changed the slot.
bool HasRunWithoutEffect(const TracedAttempt& attempt, SlotId slot) {
  bool has_run = false;
  for (const Execution& execution : attempt.executions()) {
    if (execution.slot != slot) continue;
    if (execution.made.counter != 0) return false;
    has_run = true;
  }
  return has_run;
}

}  // namespace

void TransactionCheckers::FailIf(const std::string& checker, const std::string& violation) {
  if (!violation.empty()) cluster_.Fail(checker + ": " + violation);
}

TracedAttempt* TransactionCheckers::OnAttempt(Call* call, replication::Attempt* real) {
  TracedAttempt* attempt = &attempts_.emplace_back(attempts_.size() + 1, real);
  call->attempts.push_back(attempt);
  cluster_.Note("attempt", attempts_.size(), call->id,
                [&] { return std::to_string(attempts_.size()) + " of " + Describe(*call); });
  return attempt;
}

// ---- holds ----

void TransactionCheckers::OnExecution(size_t node, const Execution& execution) {
  TracedAttempt& attempt = attempts_.at(execution.op - 1);
  attempt.AddExecution(execution);
  holds_[{node, execution.slot}] = {*execution.holder, &attempt, cluster_.scheduler().now_us(), 0};
}

// The lease starts when the leader's last step arrives. That step may be as old as any forwarded request.
void TransactionCheckers::CheckHolds(Port port) {
  replication::Shard& shard = cluster_.node(port.node).loop(port.loop).shard();
  const uint64_t now_us = cluster_.scheduler().now_us();
  for (auto& [place, hold] : holds_) {
    const auto [node, slot] = place;
    if (node != port.node || shard.failed() || !shard.coordinator().holds().IsHeldBy(slot, hold.holder))
      continue;
    // A longer gap between two turns is a pause, which does not count.
    const uint64_t ran_us = std::min(now_us - std::exchange(hold.seen_us, now_us), kShardTickUs);
    const bool is_slow = shard.context().patience.is_slow();  // as leases are, during long work
    if (hold.attempt->ended()) hold.orphaned_us += ran_us / (is_slow ? replication::Patience::kSlowdown : 1);
    if (hold.orphaned_us <= kHoldPromiseUs + kShardTickUs + shard.context().AgeMaxUs({})) continue;
    FailIf("held",
           NodeName(node) + " holds slot " + std::to_string(slot) + " long after its attempt has ended");
  }
}

// ---- all or nothing ----

void TransactionCheckers::CheckAtRest(bool isolated) {
  for (const Call* call : calls_) CheckAtomic(*call);
  if (has_lost_parts_) return;
  CheckBank();
  CheckMovedElements(isolated);
  CheckPipelines(isolated);
  if (!isolated) return;
  FailIf("bank", AuditViolation(calls_));
  FailIf("isolated", TwinViolation(calls_));
  FailIf("watch", WatchViolation(calls_));
}

// After an abort, another event gets the hold's dot. But it has a later time.
bool TransactionCheckers::HasBecomeEvent(const Execution& execution) const {
  const causality::Event* event = rows_.history().Find(execution.slot, execution.made);
  return event != nullptr && event->hlc == execution.hlc;
}

std::map<SlotId, const Execution*> TransactionCheckers::EventsOf(const TracedAttempt& attempt) const {
  std::map<SlotId, const Execution*> events;
  for (const Execution& execution : attempt.executions()) {
    if (HasBecomeEvent(execution)) events[execution.slot] = &execution;
  }
  return events;
}

void TransactionCheckers::CheckAtomic(const Call& call) {
  for (const TracedAttempt* attempt : call.attempts) {
    // In a group, the event of a slot may be the work of other members alone.
    const bool is_visible = std::ranges::any_of(attempt->executions(), [this](const Execution& one) {
      return one.has_changed_rows && HasBecomeEvent(one) && rows_.HasSurvived(one.slot, one.made);
    });
    const bool is_last = attempt == call.attempts.back();
    // A blocked move goes on waiting if its commit is refused, and may then time out.
    const bool changed_nothing = call.refused() || call.reply == "*-1\r\n";
    // An MSET whose outcome is unknown is repeated, so it may commit twice.
    const bool has_several = call.args[0] == "MSET" || call.args[0] == "PIPELINE";
    const bool may_commit =
        (is_last || has_several) && !attempt->slots_to_commit().empty() && !changed_nothing;
    if (is_visible && !may_commit) FailIf("atomic", "a failed attempt of " + Describe(call) + " was applied");
    const bool ran_slot_by_slot = call.args[0] == "MSET" && !call.operations.empty();
    const bool has_answered_the_client =
        is_last && may_commit && call.succeeded() && !ran_slot_by_slot && call.args[0] != "PIPELINE";
    if (is_visible || attempt->is_acknowledged() || has_answered_the_client) CheckAllApplied(call, *attempt);
  }
}

// If the lost event is the anchor's, the record is gone with it. So one loss excuses the whole transaction.
void TransactionCheckers::CheckAllApplied(const Call& call, const TracedAttempt& attempt) {
  const auto events = EventsOf(attempt);
  std::string missing;
  for (const SlotId slot : attempt.slots_to_commit()) {
    if (HasRunWithoutEffect(attempt, slot)) continue;
    const Execution* part = events.contains(slot) ? events.at(slot) : nullptr;
    if (part != nullptr && rows_.HasSurvived(slot, part->made)) continue;
    if (part != nullptr && rows_.IsLostWithAllCopies(*part)) {
      ORRERY_MARK("all copies of a transaction's part were lost");
      has_lost_parts_ = true;
      return;
    }
    missing = Describe(call) + " lacks " + (part == nullptr ? "its event" : DescribeDot(part->made)) +
              " in slot " + std::to_string(slot);
  }
  FailIf("atomic", missing);
}

// ---- values ----

std::string TransactionCheckers::ReadAtRest(const std::vector<std::string_view>& command) {
  replication::Request request;
  request.slot = SlotOf(command[1]);
  request.args = replication::Arguments(command);
  const causality::SlotClock clock;
  storage::Transaction::Context context;
  context.slot = request.slot;
  context.clock = &clock;
  SimNode& home = cluster_.node(cluster_.IndexOf(cluster_.Homes(request.slot).front()));
  storage::Transaction transaction(home.StoreOf(request.slot), context);
  std::string reply;
  commands::Executor().Execute(request, &transaction, &reply);
  return transaction.status().ok() ? reply : std::string();
}

std::vector<std::string> TransactionCheckers::KeysOfKind(char kind) const {
  std::vector<std::string> keys;
  for (const SlotId slot : cluster_.slots()) {
    for (const std::string& key : cluster_.KeysOf(slot)) {
      if (key[0] == kind) keys.push_back(key);
    }
  }
  return keys;
}

void TransactionCheckers::CheckBank() {
  int64_t sum = 0;
  for (const std::string& key : KeysOfKind('r')) {
    const std::string balance = ReadAtRest({"GET", key});
    if (balance.empty()) return;
    sum += NumberInReply(balance);
  }
  if (sum != 0) FailIf("bank", "the accounts add up to " + std::to_string(sum));
}

std::optional<Lists> TransactionCheckers::ListsAtRest(char kind) {
  Lists lists;
  for (const std::string& key : KeysOfKind(kind)) {
    const std::string reply = ReadAtRest({"LRANGE", key, "0", "-1"});
    if (reply.empty()) return std::nullopt;
    std::vector<std::string>& list = lists[key];
    for (const std::string& element : ElementsOfReply(reply))
      list.push_back(std::to_string(NumberInReply(element)));
  }
  return lists;
}

void TransactionCheckers::CheckMovedElements(bool isolated) {
  const std::optional<Lists> lists = ListsAtRest('s');
  if (!lists) return;
  const std::multiset<std::string> present = ElementsOf(*lists);
  for (const auto& [id, push] : rows_.operations()) {
    if (push->args[0] != "RPUSH" || push->args[1][0] != 's' || push->promised.counter == 0) continue;
    const size_t times = present.count(push->args[2]);
    if (times > 1) ORRERY_MARK("moved element doubled");
    if (times == 0 ? rows_.HasSurvived(push->slot, push->promised) : times > 1 && isolated) {
      FailIf("moved", "the element of " + Describe(*push) + " exists " + std::to_string(times) + " times");
    }
  }
}

// The checkers `atomic` and `survives` judge each attempt and operation of the call.
bool TransactionCheckers::IsLossExcused(const Call& call) const {
  const auto has_lost_part = [this](const TracedAttempt* attempt) {
    return std::ranges::any_of(EventsOf(*attempt) | std::views::values,
                               [this](const Execution* part) { return rows_.IsLostWithAllCopies(*part); });
  };
  const auto is_lost = [this](const Operation* operation) {
    return operation->promised.counter != 0 && !rows_.HasSurvived(operation->slot, operation->promised);
  };
  return std::ranges::any_of(call.attempts, has_lost_part) || std::ranges::any_of(call.operations, is_lost);
}

void TransactionCheckers::CheckPipelines(bool isolated) {
  const std::optional<Lists> lists = ListsAtRest('z');
  if (!lists || lists->empty()) return;
  FailIf("pipeline",
         PushViolation(calls_, *lists, std::bind_front(&TransactionCheckers::IsLossExcused, this)));
  if (isolated)
    FailIf("pipeline", PipelineOrderViolation(calls_, *lists, cluster_.options().ordered_pipelines));
}

}  // namespace orrery::simulation
