#include "simulation/checkers.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "orrery/base/marks.h"
#include "orrery/storage/hint_store.h"
#include "orrery/storage/row_key.h"
#include "replication/protocol/messages.h"
#include "replication/protocol/record_format.h"
#include "replication/protocol/step.h"
#include "simulation/chunk_check.h"
#include "simulation/describe.h"
#include "simulation/transactions/batches.h"

namespace orrery::simulation {

using causality::Dot;
using causality::SlotClock;
using replication::Outcome;
using replication::SlotReplica;

Checkers::Checkers(Cluster* cluster)
    : cluster_(*cluster), copies_(cluster->size()), transactions_(cluster, this), books_(cluster->size()) {
  cluster->SetWatcher(this);
}

std::string Checkers::At(size_t node, SlotId slot) {
  return NodeName(node) + " slot " + std::to_string(slot);
}

// ---- replicas ----

// The commit trims the backlogs. With W = 1, a small one may then lose events of this very turn.
void Checkers::BeforeCommit(Port port) {
  if (!books_[port.node].started) return;
  const replication::Shard& shard = cluster_.node(port.node).loop(port.loop).shard();
  for (SlotId slot : cluster_.slots()) {
    const SlotReplica* replica = shard.context().options.Owns(slot) ? shard.slots().Find(slot) : nullptr;
    if (replica != nullptr) RecordOwn(port.node, slot, *replica);
  }
}

void Checkers::AfterTurn(Port port) {
  const size_t node = port.node;
  if (!books_[node].started) return;  // AfterStart has to record the node first
  replication::Shard& shard = cluster_.node(node).loop(port.loop).shard();
  for (SlotId slot : cluster_.slots()) {
    if (!shard.context().options.Owns(slot)) continue;
    const SlotReplica* replica = shard.slots().Find(slot);
    if (replica == nullptr) continue;
    RecordOwn(node, slot, *replica);
    RecordPresumable(node, shard.context(), *replica);
    if (shard.failed()) continue;  // its memory holds changes that were never committed
    const Known& known = books_[node].known[slot];
    const bool changed = known.digest != replica->digest() || known.voided != replica->voided().size() ||
                         known.is_unfinished != replica->is_unfinished() || known.clock != replica->clock();
    if (changed) CheckReplica(node, slot, *replica);
    books_[node].placements[slot] = shard.context().placements.PlacementCount(slot);
    CheckPlacements(node, slot, replica->clock());
  }
  RecordParts(node);
  transactions_.CheckHolds(port);
  CheckHints(port);
  CheckBounds(port);
  CheckAlarms(port);
  // Replies are sent during the turn, but our records are updated only after it.
  for (Operation* operation : std::exchange(replied_, {})) CheckReply(operation);
}

// The one exception to `copies`: a node that reaches too few homes may rely on other actors' events that it
// cannot send (docs/internals/replication.md).
void Checkers::RecordPresumable(size_t node, const replication::ShardContext& context,
                                const SlotReplica& replica) {
  const auto is_reached_peer = [&](NodeId home) {
    return home != context.self.node && context.InReach(home);
  };
  const auto peers = static_cast<size_t>(std::ranges::count_if(context.Homes(replica.id()), is_reached_peer));
  if (peers + 1 >= context.W(replica.id())) return;
  for (const auto& [actor, counter] : replica.clock().counters().entries()) {
    const uint64_t missing =
        replication::BelongsTo(actor, context.self) ? 0 : replica.backlog().LastMissing(actor, 0, counter);
    if (missing > 0) books_[node].presumable[replica.id()].Raise(actor, missing);
  }
}

void Checkers::RecordOwn(size_t node, SlotId slot, const SlotReplica& replica) {
  for (const auto& [actor, upto] : replica.clock().counters().entries()) {
    if (!replication::BelongsTo(actor, cluster_.node(node).actor())) continue;
    const uint64_t from = history_.Latest(slot, actor);
    if (upto <= from) continue;
    const auto events = replica.backlog().Of(actor, from, upto);
    if (!events) return Fail("contiguous", At(node, slot) + " covers events of its own that it never made");
    for (const auto& event : *events) RecordEvent(node, event);
  }
}

void Checkers::RecordEvent(size_t node, const causality::EventPtr& event) {
  if (history_.Record(event) == History::Recorded::kClash) {
    return Fail("once", At(node, event->slot) + " used " + DescribeDot(event->dot) + " for two events");
  }
  // The pieces of a record follow its outline.
  for (const causality::RowChange& change : history_.Find(event->slot, event->dot)->changes) {
    if (change.added.empty() || change.row_key == storage::kBookmarkRow ||
        !storage::IsHiddenRow(change.row_key))
      continue;
    const std::string& value = change.added.front().payload;
    if (change.row_key != storage::kCommitRecordsRow) {
      new_records_.back() += value;
    } else {
      new_records_.push_back(replication::BytesInPieces(value) ? "" : value);
    }
  }
}

// A part counts as made once a commit record contains it. From then on, any node may be the first to apply
// it.
void Checkers::RecordParts(size_t node) {
  for (const std::string& record : std::exchange(new_records_, {})) {
    for (const std::string_view part : replication::PartsOf(record))
      RecordEvent(node, causality::EventPtrFromBytes(part));
  }
}

// If a turn makes an event and then finds the slot damaged, the frames that it sent are the only trace of the
// event.
void Checkers::OnSend(size_t node, NodeId to, std::string_view frame) {
  if (!cluster_.options().DamagesRows()) return;
  replication::FrameReader reader(frame);
  replication::Message message;
  while (reader.Next(&message)) {
    if (const auto* piece = std::get_if<replication::PieceMessage>(&message)) {
      std::optional<std::string> value = sent_pieces_[{node, piece->loop, to}].Add(*piece);
      replication::Message whole;
      if (!value) continue;
      ORRERY_CHECK(replication::JoinParcel(piece->rest, *std::move(value), &whole));
      message = std::move(whole);
    }
    causality::EventPtr event;
    if (const auto* sent = std::get_if<replication::EventMessage>(&message)) event = sent->event;
    if (const auto* hint = std::get_if<replication::HintMessage>(&message)) event = hint->event;
    if (event == nullptr || !replication::BelongsTo(event->dot.actor, cluster_.node(node).actor())) continue;
    if (event->dot.counter == history_.Latest(event->slot, event->dot.actor) + 1) RecordEvent(node, event);
  }
}

// A new owner may go into service only when it has everything that the transfer source had when it gave the
// placement away.
void Checkers::CheckPlacements(size_t node, SlotId slot, const SlotClock& clock) {
  const replication::OwnershipTable& placements = cluster_.node(node).ShardOf(slot).context().placements;
  if (!placements.HasRecords(slot)) return;
  const NodeId self = cluster_.node(node).id();
  for (uint8_t index = 0; index < placements.PlacementsEnd(slot); ++index) {
    const replication::Placement placement = placements.PlacementAt(slot, index);
    const GivenPlacement key{slot, index, placement.version, placement.owner};
    if (placement.source == self && !placement.in_service) {
      given_placements_.try_emplace(
          key, Promise{self, cluster_.node(node).setbacks(), history_.Applied(slot, clock)});
    }
    if (placement.owner != self || !placement.in_service) continue;
    const auto given = given_placements_.find(key);
    if (given == given_placements_.end() || !given->second.clock) continue;
    const auto promised = std::exchange(given->second.clock, std::nullopt);
    if (history_.Applied(slot, clock).Descends(*promised)) continue;
    // the events that only the source had are lost
    if (lost_disks_.contains(given->second.source)) continue;
    SlotClock had;
    had.JoinCounters(*promised);
    Fail("transferred", At(node, slot) + " is in service at " + DescribeClock(clock) +
                            ", but the transfer source had " + DescribeClock(had));
  }
}

// Like any home, a source loses events in a power failure, or when it gets an older disk.
void Checkers::LowerPromises(size_t node, SlotId slot, const causality::VersionVector& kept) {
  for (auto& [placement, promise] : given_placements_) {
    if (std::get<0>(placement) != slot || promise.source != cluster_.node(node).id() || !promise.clock)
      continue;
    const uint64_t setbacks = cluster_.node(node).setbacks();
    if (std::exchange(promise.setbacks, setbacks) != setbacks) promise.clock->Meet(kept);
  }
}

// A node may drop a slot only if enough other nodes are responsible for its events.
void Checkers::CheckDrop(size_t node, SlotId slot, const SlotClock& had) {
  copies_.RestartedWithClock(node, slot, {});
  const size_t others = copies_.CountOwing(slot, history_.Applied(slot, had));
  const bool may_lose =
      cluster_.options().faults.contains("image") || cluster_.options().faults.contains("replace");
  // The node may have heard of a new placement after the drop, in the same turn. That one is not in service.
  const size_t placements =
      std::max(books_[node].placements[slot],
               cluster_.node(node).ShardOf(slot).context().placements.ReadPlacements(slot));
  const size_t needed = may_lose ? 1 : std::min<size_t>(cluster_.options().w, placements);
  if (others >= needed) return;
  Fail("dropped", At(node, slot) + " dropped " + DescribeClock(had) + ", which only " +
                      std::to_string(others) + " other nodes have");
}

void Checkers::CheckReplica(size_t node, SlotId slot, const SlotReplica& replica) {
  Known& known = books_[node].known[slot];
  const uint64_t corrupt = cluster_.node(node).ShardOf(slot).stats().corrupt_slots;
  const uint64_t dropped = cluster_.node(node).ShardOf(slot).stats().slots_dropped;
  // The count may have risen for another slot, and a damaged slot has an empty clock, too.
  const bool is_dropped = dropped != known.dropped_slots && replica.clock().empty() && !known.clock.empty() &&
                          !replica.is_aside();
  if (is_dropped) {
    CheckDrop(node, slot, known.clock);
  } else if (corrupt == known.corrupt_slots && !replica.clock().CoversEveryDotOf(known.clock)) {
    Fail("monotone", At(node, slot) + " went from " + DescribeClock(known.clock) + " to " +
                         DescribeClock(replica.clock()));
  }
  if (!is_dropped) CheckFloors(node, slot, replica);
  known = {replica.clock(), replica.digest(), replica.voided().size(),
           corrupt,         dropped,          replica.is_unfinished()};
  copies_.HasClock(node, slot, history_.Applied(slot, replica.clock()));
  const auto expected = history_.At(slot, replica.clock());
  if (!expected)
    return Fail("contiguous",
                At(node, slot) + " covers events that were never made: " + DescribeClock(replica.clock()));
  if (replica.is_unfinished()) return;  // the rows are checked after the last slice
  if (expected->digest != replica.digest()) {
    if (IsDestroyed(node, slot, replica, *expected)) {
      return cluster_.Finish(At(node, slot) + " has lost rows that were gone from every disk");
    }
    CheckRowsDeeply();
    Fail("exact", At(node, slot) + " at " + DescribeClock(replica.clock()) +
                      " has a digest that does not match its rows");
  }
  if (!(expected->voided == replica.voided())) {
    Fail("voided", At(node, slot) + " at " + DescribeClock(replica.clock()) + " has " +
                       std::to_string(replica.voided().size()) + " voided entries instead of " +
                       std::to_string(expected->voided.size()));
  }
  if (const std::string difference = ChunkDifference(history_, slot, *expected); !difference.empty())
    Fail("whole", At(node, slot) + " " + difference);
  NoteDamage(node, slot, replica);
}

void Checkers::CheckRowsDeeply() {
  for (size_t node = 0; node < cluster_.size(); ++node) {
    if (!cluster_.node(node).up() || cluster_.node(node).failed()) continue;
    if (cluster_.node(node).disk().is_skipping()) continue;  // our own walk would skip rows, too
    for (SlotId slot : cluster_.slots()) {
      const SlotReplica* replica = cluster_.node(node).ShardOf(slot).slots().Find(slot);
      if (replica == nullptr || replica->is_aside() || replica->is_unfinished()) continue;
      // The replica may have raised floors in the turn that is still running; they are not recorded yet.
      if (books_[node].known[slot].clock != replica->clock()) continue;
      const auto expected = history_.At(slot, replica->clock());
      if (!expected) continue;
      std::map<std::string, std::string> rows;
      auto cursor = cluster_.node(node).StoreOf(slot).Scan(storage::Table::kRows, storage::SlotPrefix(slot));
      for (; cursor->Valid(); cursor->Next()) rows.emplace(cursor->key().substr(2), cursor->value());
      if (!cursor->status().ok()) continue;  // the next command that reads the damaged row reports it
      std::map<std::string, std::string> wanted;
      for (const auto& [row_key, row] : expected->rows) wanted.emplace(row_key, causality::EncodeRow(row));
      if (rows == wanted) continue;
      std::string text = At(node, slot) + " at " + DescribeClock(replica->clock()) + ":";
      for (const auto* side : {&rows, &wanted}) {
        text += side == &rows ? " has" : "; should have";
        for (const auto& [row_key, bytes] : *side) text += " " + DescribeRow(row_key, bytes);
      }
      cluster_.Note("rows", node, slot, [&] { return text; });
      Fail("exact", text);
    }
  }
}

// ---- hints ----

std::set<std::pair<SlotId, Dot>> Checkers::HintsOf(Port port) {
  std::set<std::pair<SlotId, Dot>> hints;
  SimNode& node = cluster_.node(port.node);
  const auto owns = [&](SlotId slot) { return slot % node.loops() == port.loop; };
  auto store = storage::HintStore::Open(&node.loop(port.loop).store(), {.owns_slot = owns});
  if (!store.ok()) return hints;
  for (const auto& [home, totals] : (*store)->totals()) {
    for (auto cursor = (*store)->Scan(home); cursor.Valid(); cursor.Next()) {
      hints.emplace(cursor.hint().slot, cursor.hint().dot);
    }
  }
  return hints;
}

std::set<std::pair<SlotId, Dot>> Checkers::HintsOf(size_t node) {
  std::set<std::pair<SlotId, Dot>> hints;
  for (size_t loop = 0; loop < cluster_.node(node).loops(); ++loop) hints.merge(HintsOf(Port{node, loop}));
  return hints;
}

bool Checkers::IsOnADisk(SlotId slot, const Dot& dot) {
  const bool always = cluster_.options().shard.sync == replication::SyncPolicy::kAlways;
  for (size_t node = 0; node < cluster_.size(); ++node) {
    if (!cluster_.node(node).up()) continue;
    const SlotReplica* replica = cluster_.node(node).ShardOf(slot).slots().Find(slot);
    if (replica != nullptr && (always ? replica->clock() : replica->synced()).Covers(dot)) return true;
  }
  return false;
}

void Checkers::CheckHints(Port port) {
  const replication::Shard& shard = cluster_.node(port.node).loop(port.loop).shard();
  HintCounts counts{shard.stats().hints_stored, 0};
  for (const auto& [home, totals] : shard.hints().totals()) counts.total += totals.count;
  if (shard.failed() || std::exchange(books_[port.node].hints[port.loop], counts) == counts) return;
  copies_.HasHints(port.node, port.loop, HintsOf(port),
                   [this](SlotId slot, const Dot& dot) { return IsOnADisk(slot, dot); });
}

void Checkers::BeforeCrash(size_t node) {
  books_[node] = NodeBook();
}

void Checkers::AfterStart(size_t node) {
  books_[node] = NodeBook();
  books_[node].started = true;
  for (SlotId slot : cluster_.slots()) {
    const SlotReplica* replica = cluster_.node(node).ShardOf(slot).slots().Find(slot);
    const SlotClock clock = replica == nullptr ? SlotClock() : replica->clock();
    copies_.RestartedWithClock(node, slot, history_.Applied(slot, clock));
    LowerPromises(node, slot, history_.Applied(slot, clock));
    if (replica != nullptr) CheckReplica(node, slot, *replica);
  }
  std::vector<std::set<std::pair<SlotId, Dot>>> hints;
  for (size_t loop = 0; loop < cluster_.node(node).loops(); ++loop)
    hints.push_back(HintsOf(Port{node, loop}));
  copies_.RestartedWithHints(node, hints);
}

void Checkers::OnDiskGone(size_t node) {
  lost_disks_.insert(cluster_.node(node).id());
  copies_.Dismiss(node);
}

// An acknowledged event of the leaving node must also be on another node.
void Checkers::OnLeft(size_t node) {
  for (const auto& [slot, dot] : acknowledged_dots_) {
    const auto owing = copies_.Owing(slot, dot);
    if (owing.size() == 1 && owing.front() == node && !IsStranded(slot, dot)) {
      Fail("left", NodeName(node) + " left with the only copy of " + DescribeDot(dot) + " of slot " +
                       std::to_string(slot));
    }
  }
  copies_.Dismiss(node);
}

// ---- operations ----

void Checkers::OnInvoke(Operation* operation) {
  operations_[operation->id] = operation;
  operation->acknowledged_before = acknowledged_[operation->slot];
}

void Checkers::OnExecution(size_t node, const Execution& execution) {
  if (execution.holder) return transactions_.OnExecution(node, execution);
  if (execution.op == 0) {  // an operation of the node itself
    if (execution.made.counter != 0) ORRERY_MARK("expired rows are purged");
    return;
  }
  const auto it = operations_.find(execution.op);
  if (it == operations_.end()) return Fail("refused", "an operation ran that no client had requested");
  Operation& operation = *it->second;
  operation.executions.push_back(execution);
  if (execution.made.counter == 0) return;
  if (operation.response && !operation.acknowledged() && operation.response->outcome != Outcome::kUnknown) {
    Fail("refused", Describe(operation) + " was refused and yet applied later");
  }
  const auto made = std::count_if(operation.executions.begin(), operation.executions.end(),
                                  [](const Execution& e) { return e.made.counter != 0; });
  if (made > 1 && !operation.traits.idempotent) Fail("twice", Describe(operation) + " was applied twice");
}

// A client may still ask a node that has left, and is refused.
bool Checkers::MustServe(size_t entry) {
  SimNode& node = cluster_.node(entry);
  return expect_answers_ && !(node.up() && (node.view().is_removed || node.view().is_draining));
}

void Checkers::OnUnserved(const Call& call) {
  if (!MustServe(call.entry)) return;
  Fail("available", "nothing had failed, but " + Describe(call) + " got " + call.reply.value_or("no reply"));
}

void Checkers::CheckReply(Operation* operation) {
  const bool made = std::any_of(operation->executions.begin(), operation->executions.end(),
                                [](const Execution& e) { return e.made.counter != 0; });
  if (!operation->acknowledged()) {
    // A node that stops waits for its connections, and commands on elements have none.
    const bool is_unawaited =
        IsElementCommand(operation->args[0]) && !cluster_.node(operation->entry).machine().accepts_clients();
    if (MustServe(operation->entry) && cluster_.HasHomes(operation->slot) && !is_unawaited)
      Fail("available", Describe(*operation) + " was refused although nothing had failed");
    if (made && operation->response->outcome != Outcome::kUnknown) {
      Fail("refused", Describe(*operation) + " was refused although it had been applied");
    }
    return;
  }
  if (replication::ClockOfLateReply(operation->response->reply)) {
    if (made) Fail("refused", Describe(*operation) + " was found late although it had been applied");
    return;
  }
  // The coordinator has dropped the event.
  if (replication::IsNoRoom(*operation->response)) return operation->executions.clear();
  ++acknowledged_count_;
  if (operation->traits.blocks && !operation->response->reply.starts_with('*'))
    return;  // the reply only tells the client to ask again, or to wait at another node
  if (operation->executions.empty())
    return Fail("refused", Describe(*operation) + " was answered without being run");
  // An operation that was tried on two nodes is answered by one of them, so one of its executions must have
  // enough copies.
  const Execution* answered = nullptr;
  std::string missing;
  for (const Execution& execution : operation->executions) {
    missing = NotOnEnough(execution);
    if (!missing.empty()) continue;
    answered = &execution;
    break;
  }
  if (answered == nullptr)
    return Fail("copies", Describe(*operation) + " was answered although it depends on " + missing);
  if (expect_fresh_ && operation->traits.reads) CheckFresh(*operation);
  if (answered->made.counter == 0) return;
  if (write_zones_ > 1 && operation->executions.size() == 1) CheckZones(*operation, *answered);
  causality::VersionVector counters;
  counters.Raise(answered->made);
  acknowledged_[operation->slot].JoinCounters(counters);
  acknowledged_dots_.emplace(operation->slot, answered->made);
  if (operation->executions.size() == 1) operation->promised = answered->made;
}

// After these errors clients send the command again, so no part of it may have been applied.
void Checkers::OnCallReply(const Call& call) {
  // A pipeline may rename a key that it has not set.
  const auto has_failed = [](const std::string& reply) {
    return (reply.starts_with('-') || reply.contains("\n-")) && reply != "-ERR no such key\r\n";
  };
  if (call.args[0] == "PIPELINE" && std::ranges::any_of(ElementsOfReply(*call.reply), has_failed))
    OnUnserved(call);
  const bool has_no_operation_to_blame = call.operations.empty() || !call.attempts.empty();
  if (has_no_operation_to_blame && (call.refused() || call.reply->starts_with("-UNKNOWN"))) OnUnserved(call);
  if (!call.refused()) return;
  for (const Operation* operation : call.operations) {
    // The command removed nothing that a client could see. The event may have purged an expired key.
    if (operation->response && operation->response->reply == ":0\r\n") continue;
    // A consumer group has delivered nothing, but may have merged its watermarks.
    if (operation->args[0] == "XREADGROUP" && operation->response && operation->response->reply == "*-1\r\n")
      continue;
    const auto& executions = operation->executions;
    if (std::any_of(executions.begin(), executions.end(),
                    [](const Execution& e) { return e.made.counter != 0; }))
      Fail("refused", "call " + std::to_string(call.id) +
                          " was refused although a part of it had been applied: " + Describe(*operation));
  }
}

// While the cluster grows to N nodes, the slot has fewer placements.
size_t Checkers::CopiesNeeded(const Execution& execution) const {
  const Options& options = cluster_.options();
  return std::min<size_t>(options.w, options.nodes < options.n ? execution.placements : options.n);
}

std::string Checkers::NotOnEnough(const Execution& execution) {
  SlotClock saw = execution.before;
  if (execution.made.counter != 0) saw.Advance(execution.made);
  const size_t w = CopiesNeeded(execution);
  for (const auto& entry : saw.counters().entries()) {
    uint64_t& known = on_enough_[{execution.slot, entry.actor, w}];
    for (Dot dot{entry.actor, known + 1}; dot.counter <= entry.counter; ++dot.counter) {
      const size_t copies = copies_.CountHad(execution.slot, dot);
      if (copies >= w && dot.counter == known + 1) ++known;
      if (copies < w && !books_[execution.node].presumable[execution.slot].Covers(dot))
        return DescribeDot(dot) + ", which only " + std::to_string(copies) + " nodes have ever had";
    }
  }
  return {};
}

void Checkers::CheckZones(const Operation& operation, const Execution& execution) {
  std::set<size_t> zones;
  for (size_t node = 0; node < cluster_.size(); ++node) {
    if (copies_.HasHad(node, execution.slot, execution.made)) zones.insert(node % cluster_.options().zones);
  }
  if (zones.size() < write_zones_)
    Fail("zones", Describe(operation) + " was acknowledged in " + std::to_string(zones.size()) + " zones");
}

void Checkers::CheckFresh(const Operation& operation) {
  SlotClock saw = operation.executions.back().before;
  if (operation.executions.back().made.counter != 0) saw.Advance(operation.executions.back().made);
  if (saw.CoversAll(operation.acknowledged_before)) return;
  Fail("fresh", Describe(operation) + " saw only " + DescribeClock(saw) + " although " +
                    DescribeClock(operation.acknowledged_before) + " had been acknowledged before");
}

}  // namespace orrery::simulation
