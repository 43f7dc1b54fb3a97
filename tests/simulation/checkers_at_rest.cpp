// Checks of a cluster that has healed and come to rest.

#include <algorithm>
#include <optional>

#include "orrery/base/numbers.h"
#include "orrery/storage/row_key.h"
#include "simulation/checkers.h"
#include "simulation/derived.h"
#include "simulation/describe.h"
#include "simulation/element_check.h"
#include "simulation/linearizability.h"
#include "simulation/queue_check.h"
#include "simulation/replay.h"
#include "simulation/sketch_check.h"
#include "simulation/stream_check.h"
#include "simulation/transactions/batches.h"

namespace orrery::simulation {

using causality::Dot;
using causality::SlotClock;
using replication::SlotReplica;

namespace {

// The value of a counter: its newest plain value plus all increments.
int64_t CounterOf(const causality::Row& row) {
  const causality::Cell* newest = row.NewestValue();
  int64_t sum = newest == nullptr ? 0 : ParseInteger(newest->payload).value_or(0);
  for (const causality::Cell& cell : row.cells) {
    if (cell.kind == causality::CellKind::kIncrement) sum += ParseInteger(cell.payload).value_or(0);
  }
  return sum;
}

}  // namespace

std::string Checkers::NotConverged() {
  if (std::string unsettled = cluster_.Unsettled(); !unsettled.empty()) return unsettled;
  if (std::string not_met = cluster_.NotMet(); !not_met.empty()) return not_met;
  if (std::string not_settled = cluster_.NotSettled(); !not_settled.empty()) return not_settled;
  for (size_t node : cluster_.members()) {
    for (size_t loop = 0; loop < cluster_.node(node).loops(); ++loop) {
      const replication::Shard& shard = cluster_.node(node).loop(loop).shard();
      if (shard.held_slots() > 0) return NodeName(node) + " still holds a slot";
      if (shard.commit_records() > 0) return NodeName(node) + " still has a commit record";
      if (shard.pending() > 0) return NodeName(node) + " still has commands under way";
    }
    for (const auto& [slot, dot] : HintsOf(node)) {
      return At(node, slot) + " still keeps a hint of " + DescribeDot(dot);
    }
  }
  for (SlotId slot : cluster_.slots()) {
    if (std::string not_placed = NotPlaced(slot); !not_placed.empty()) return not_placed;
    const SlotReplica* first = nullptr;
    for (NodeId home : cluster_.Homes(slot)) {
      const size_t node = cluster_.IndexOf(home);
      static const SlotReplica kEmpty(0, nullptr, nullptr);
      const SlotReplica* replica = cluster_.node(node).ShardOf(slot).slots().Find(slot);
      if (replica == nullptr) replica = &kEmpty;
      if (first == nullptr) first = replica;
      // The replica may have raised floors in the turn that is still running; they are not recorded yet.
      if (books_[node].known[slot].clock != replica->clock())
        return At(node, slot) + " is in the middle of a turn";
      if (cluster_.node(node).ShardOf(slot).catch_up().Merging(slot))
        return At(node, slot) + " is still merging";
      if (replica->is_unfinished()) return At(node, slot) + " is still applying an event";
      if (replica->clock() != first->clock()) {
        return At(node, slot) + " is at " + DescribeClock(replica->clock()) + ", " +
               DescribeNode(cluster_.Homes(slot).front()) + " at " + DescribeClock(first->clock());
      }
      if (replica->digest() != first->digest() || !(replica->voided() == first->voided())) {
        return At(node, slot) + " has the same clock as the first home but not the same rows";
      }
    }
  }
  return NotDrained();
}

std::string Checkers::Names(const std::vector<NodeId>& nodes) {
  std::string names;
  for (const NodeId node : nodes) names += (names.empty() ? "" : " ") + NodeName(cluster_.IndexOf(node));
  return names;
}

// All members must agree on the owners of the slot's placements. These must be the homes that the ring
// chooses, all in service. No other node may have rows of the slot.
std::string Checkers::NotPlaced(SlotId slot) {
  const std::vector<NodeId> homes = cluster_.Homes(slot);
  const auto wanted = cluster_.ring().Homes(slot);
  // Placements are never taken away. If the ring now has fewer nodes for the slot, the owners of the extra
  // placements keep them.
  const std::set<NodeId> owners(homes.begin(), homes.end());
  const std::set<NodeId> right(wanted.begin(), wanted.end());
  if (owners.size() < right.size() ||
      !std::includes(owners.begin(), owners.end(), right.begin(), right.end()) ||
      (owners.size() > right.size() && right.size() >= cluster_.options().n)) {
    return "slot " + std::to_string(slot) + " has the homes " + Names(homes) + " instead of " +
           Names({wanted.begin(), wanted.end()});
  }
  for (size_t node : cluster_.members()) {
    const replication::ShardContext& context = cluster_.node(node).ShardOf(slot).context();
    const auto known = context.Homes(slot);
    if (!std::equal(known.begin(), known.end(), homes.begin(), homes.end())) {
      return At(node, slot) + " does not agree with the first member on the homes";
    }
    for (NodeId home : homes) {
      if (!context.InService(slot, home)) return At(node, slot) + " waits for " + DescribeNode(home);
    }
    // A fallback keeps the events that it made in place of a home until the placements change.
    if (context.IsHome(slot)) continue;
    const SlotReplica* replica = cluster_.node(node).ShardOf(slot).slots().Find(slot);
    if (replica == nullptr) continue;
    const auto& entries = replica->clock().counters().entries();
    const bool stood_in = std::any_of(entries.begin(), entries.end(), [&](const auto& entry) {
      return entry.actor.node == cluster_.node(node).id();
    });
    if (replica->digest() != 0 && !stood_in) return At(node, slot) + " has rows although it is no home";
  }
  return {};
}

// All ended incarnations must be pruned, and then nothing is voided any more. Exception: a node whose disk
// and clock were both set back may run in an incarnation that is lower than an earlier one. No node can tell
// that the earlier one has ended.
std::string Checkers::NotDrained() {
  for (SlotId slot : cluster_.slots()) {
    for (NodeId home : cluster_.Homes(slot)) {
      const size_t node = cluster_.IndexOf(home);
      const SlotReplica* replica = cluster_.node(node).ShardOf(slot).slots().Find(slot);
      if (replica == nullptr) continue;
      if (!replica->voided().empty()) return At(node, slot) + " still has voided entries";
      for (const auto& entry : replica->clock().counters().entries()) {
        if (cluster_.node(cluster_.IndexOf(entry.actor.node)).incarnation() <= entry.actor.incarnation)
          continue;
        return At(node, slot) + " has not pruned " + DescribeActor(entry.actor);
      }
    }
  }
  return {};
}

// A clock covers the events that its floors represent, but not those that the floors merely skip.
bool Checkers::Covers(const SlotReplica* replica, SlotId slot, const Dot& dot) const {
  return replica != nullptr && history_.Applied(slot, replica->clock()).Covers(dot);
}

// A stranded event can never be applied: power failures erased an earlier event of the same actor from every
// node that had it.
bool Checkers::IsStranded(SlotId slot, const Dot& dot) const {
  const size_t home = cluster_.IndexOf(cluster_.Homes(slot).front());
  const SlotReplica* replica = cluster_.node(home).ShardOf(slot).slots().Find(slot);
  uint64_t counter = (replica == nullptr ? 0 : history_.Applied(slot, replica->clock()).Get(dot.actor)) + 1;
  for (; counter < dot.counter; ++counter) {
    if (copies_.Owing(slot, {dot.actor, counter}).empty()) return true;
  }
  return false;
}

void Checkers::CheckAtRest() {
  CheckRowsDeeply();
  CheckSurvivors();
  CheckCounters();
  CheckSketches();
  CheckElements();
  CheckQueues();
  CheckStreams();
  CheckSiblings();
  CheckOrder();
  CheckDerived();
  transactions_.CheckAtRest(expect_fresh_);
  if (expect_fresh_) CheckLinearizable();
  for (size_t node : cluster_.members()) {
    for (size_t loop = 0; loop < cluster_.node(node).loops(); ++loop) {
      if (cluster_.node(node).loop(loop).shard().stats().digest_mismatches == 0) continue;
      Fail("mismatch", NodeName(node) + " found equal clocks with different digests");
    }
  }
}

// If every commit is synced, an acknowledged event can only be lost through an older disk image, possibly
// combined with a power failure of another node.
bool Checkers::MayLoseWrites() const {
  return cluster_.options().shard.sync != replication::SyncPolicy::kAlways ||
         cluster_.options().faults.contains("image");
}

bool Checkers::HasSurvived(SlotId slot, const Dot& dot) const {
  const size_t home = cluster_.IndexOf(cluster_.Homes(slot).front());
  return Covers(cluster_.node(home).ShardOf(slot).slots().Find(slot), slot, dot);
}

// The event, or an earlier one of its actor, must have been on W nodes, which have all lost it.
bool Checkers::IsLostWithAllCopies(const Execution& execution) const {
  for (Dot dot = execution.made; dot.counter > 0 && !HasSurvived(execution.slot, dot); --dot.counter) {
    if (copies_.CountHad(execution.slot, dot) >= CopiesNeeded(execution) &&
        copies_.Owing(execution.slot, dot).empty())
      return MayLoseWrites();
  }
  return false;
}

void Checkers::CheckSurvivors() {
  for (const auto& [id, operation] : operations_) {
    const Dot made = operation->promised;
    if (made.counter == 0 || HasSurvived(operation->slot, made)) continue;
    const auto owing = copies_.Owing(operation->slot, made);
    if ((owing.empty() || IsStranded(operation->slot, made)) && MayLoseWrites()) {
      ++lost_excused_;  // power failures erased it from every node before it was synced
      continue;
    }
    std::string who;
    for (size_t node : owing) who += " " + NodeName(node);
    return Fail("survives", Describe(*operation) + " was acknowledged as " + DescribeDot(made) +
                                " and is lost, although no power failure took it from" +
                                (who.empty() ? " any disk" : who));
  }
}

// Keys of kind b only ever get INCR, so their value is the number of INCR events that the clock covers.
void Checkers::CheckCounters() {
  for (SlotId slot : cluster_.slots()) {
    const size_t home = cluster_.IndexOf(cluster_.Homes(slot).front());
    const SlotReplica* replica = cluster_.node(home).ShardOf(slot).slots().Find(slot);
    if (replica == nullptr) continue;
    const auto expected = history_.At(slot, replica->clock());
    if (!expected) continue;
    for (const std::string& key : cluster_.KeysOf(slot)) {
      if (key[0] != 'b') continue;
      const std::string row_key = storage::EncodeRowKey({0, key, storage::RowTag::kString, {}});
      int64_t made = 0;
      for (const auto& [actor, events] : history_.actors(slot)) {
        for (const auto& event : events) {
          const bool ours = std::any_of(event.changes.begin(), event.changes.end(),
                                        [&](const auto& change) { return change.row_key == row_key; });
          if (ours && Covers(replica, slot, event.dot)) ++made;
        }
      }
      const auto row = expected->rows.find(row_key);
      const int64_t value = row == expected->rows.end() ? 0 : CounterOf(row->second);
      if (value != made) {
        Fail("counter",
             key + " is " + std::to_string(value) + " after " + std::to_string(made) + " increments");
      }
    }
  }
}

void Checkers::CheckSketches() {
  for (SlotId slot : cluster_.slots()) {
    const size_t home = cluster_.IndexOf(cluster_.Homes(slot).front());
    const SlotReplica* replica = cluster_.node(home).ShardOf(slot).slots().Find(slot);
    if (replica == nullptr) continue;
    for (const std::string& key : cluster_.KeysOf(slot)) {
      if (key[0] != 'j') continue;
      const std::string difference = SketchDifference(history_, slot, replica->clock(), key);
      if (!difference.empty()) Fail("sketch", difference);
    }
  }
}

void Checkers::CheckElements() {
  std::map<SlotId, std::vector<const Operation*>> by_slot;
  for (const auto& [id, operation] : operations_) {
    if (operation->args.size() > 1 && IsElementKind(operation->args[1][0]))
      by_slot[operation->slot].push_back(operation);
  }
  for (const auto& [slot, operations] : by_slot) {
    const size_t home = cluster_.IndexOf(cluster_.Homes(slot).front());
    const SlotReplica* replica = cluster_.node(home).ShardOf(slot).slots().Find(slot);
    if (replica == nullptr) continue;
    for (const std::string& key : cluster_.KeysOf(slot)) {
      if (!IsElementKind(key[0])) continue;
      const std::string difference = ElementDifference(history_, slot, replica->clock(), key, operations);
      if (!difference.empty()) Fail("elements", difference);
    }
  }
}

void Checkers::CheckQueues() {
  for (SlotId slot : cluster_.slots()) {
    const size_t home = cluster_.IndexOf(cluster_.Homes(slot).front());
    const SlotReplica* replica = cluster_.node(home).ShardOf(slot).slots().Find(slot);
    if (replica == nullptr) continue;
    for (const std::string& key : cluster_.KeysOf(slot)) {
      if (key[0] != 'k') continue;
      const std::string difference =
          QueueDifference(history_, slot, replica->clock(), key, operations_, expect_answers_);
      if (!difference.empty()) Fail("queue", difference);
    }
  }
}

void Checkers::CheckStreams() {
  for (SlotId slot : cluster_.slots()) {
    SimNode& home = cluster_.node(cluster_.IndexOf(cluster_.Homes(slot).front()));
    const SlotReplica* replica = home.ShardOf(slot).slots().Find(slot);
    if (replica == nullptr) continue;
    for (const std::string& key : cluster_.KeysOf(slot)) {
      if (key[0] != 'u' && key[0] != 'y') continue;
      const std::string difference =
          StreamDifference(history_, home.StoreOf(slot), replica->clock(), key, operations_);
      if (!difference.empty()) Fail("stream", difference);
    }
  }
}

// A replica that applies all events in another order (each actor's events in sequence) must end up with the
// same bytes.
void Checkers::CheckOrder() {
  for (SlotId slot : history_.slots()) {
    const SlotClock all = history_.Everything(slot);
    const auto expected = history_.At(slot, all);
    const std::optional<std::string> difference =
        ReplayInRandomOrder(history_, slot, *expected, &cluster_.random());
    if (difference) Fail("order", "slot " + std::to_string(slot) + ": " + *difference);
  }
}

namespace {

// Splits a command into one step for each of its keys.
std::vector<std::pair<std::string, KeyStep>> StepsOf(const Operation& operation) {
  const std::vector<std::string>& args = operation.args;
  KeyStep step{operation.invoked_us, UINT64_MAX, args, ""};
  if (operation.response) step.replied_us = operation.replied_us;
  const bool said = operation.acknowledged();
  std::vector<std::pair<std::string, KeyStep>> steps;
  const auto add = [&](const std::string& key, std::vector<std::string> part, std::string reply) {
    step.args = std::move(part);
    step.reply = said ? std::move(reply) : "";
    steps.emplace_back(key, step);
  };
  if (args[0] == "MSET") {
    for (size_t i = 1; i + 1 < args.size(); i += 2) add(args[i], {"SET", args[i], args[i + 1]}, "+OK\r\n");
  } else if (args[0] == "DEL" && args.size() > 2) {
    for (size_t i = 1; i < args.size(); ++i) add(args[i], {"DEL", args[i]}, "");
  } else if (IsModelled(args[0])) {
    add(args[1], args, said ? operation.response->reply : "");
  }
  return steps;
}

// The commands of a transaction, as if each had run by itself during the call.
std::vector<Operation> OperationsInTransaction(const Call& call) {
  const bool is_multi = call.args[0] == "MULTI";
  if (call.refused() || (!is_multi && call.attempts.empty())) return {};
  std::vector<Operation> operations;
  for (Command& statement : StatementsOf(call.args)) {
    Operation& operation = operations.emplace_back();
    operation.args = std::move(statement);
    operation.invoked_us = call.invoked_us;
    operation.replied_us = call.replied_us;
    if (!call.succeeded()) continue;
    operation.response.emplace().reply =
        is_multi ? ElementsOfReply(*call.reply).at(operations.size() - 1) : *call.reply;
  }
  return operations;
}

}  // namespace

// Without faults the cluster must behave like a single Redis for each key, whichever node a client uses.
void Checkers::CheckLinearizable() {
  std::map<std::string, std::vector<KeyStep>> histories;
  const auto add = [&](const Operation& operation) {
    for (auto& [key, step] : StepsOf(operation)) {
      if (key[0] == 'a' || key[0] == 'b' || key[0] == 'e') histories[key].push_back(std::move(step));
    }
  };
  for (const auto& [id, operation] : operations_) add(*operation);
  for (const Call* call : transactions_.calls()) {
    for (const Operation& operation : OperationsInTransaction(*call)) add(operation);
  }
  for (auto& [key, steps] : histories) {
    const std::string why = WhyNotLinearizable(std::move(steps), NodeClock::kEpochMs);
    if (!why.empty()) return Fail("linear", key + ": " + why);
  }
}

// Data derived from rows is updated event by event. It must equal what a fresh computation from the current
// rows gives.
void Checkers::CheckDerived() {
  for (size_t node : cluster_.members()) {
    for (SlotId slot : cluster_.slots()) {
      const std::string difference = DerivedDifference(cluster_.node(node).StoreOf(slot), slot);
      if (!difference.empty()) Fail("derived", At(node, slot) + " " + difference);
      const replication::SlotReplica* replica = cluster_.node(node).ShardOf(slot).slots().Find(slot);
      if (replica == nullptr || replica->bytes() == nullptr || !replica->bytes()->is_exact()) continue;
      const auto bytes = LogicalBytesOf(cluster_.node(node).StoreOf(slot), slot);
      if (bytes && *bytes != replica->bytes()->bytes())
        Fail("derived", At(node, slot) + " has miscounted its bytes");
    }
  }
}

}  // namespace orrery::simulation
