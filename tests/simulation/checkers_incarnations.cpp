// What a floor may represent, and what must not grow without bound.

#include <algorithm>
#include <utility>

#include "orrery/storage/row_key.h"
#include "simulation/checkers.h"
#include "simulation/describe.h"
#include "simulation/stream_check.h"

namespace orrery::simulation {

using causality::Actor;
using causality::Dot;
using causality::SlotClock;
using replication::SlotReplica;

// If no replica had this floor before, the home that raises it had applied the events below it one by one.
void Checkers::CheckFloors(size_t node, SlotId slot, const SlotReplica& replica) {
  const SlotClock& before = books_[node].known[slot].clock;
  for (const auto& floor : replica.clock().floors()) {
    if (before.FloorOf(floor.node) >= floor.incarnation) continue;
    for (const Actor& actor : history_.Close(slot, floor.node, floor.incarnation, before)) {
      CheckClosed(node, slot, actor);
    }
  }
}

// No member may hold an acknowledged event below a floor that some home has not applied. If no disk was
// damaged or set back, this must hold for unacknowledged events, too.
void Checkers::CheckClosed(size_t node, SlotId slot, const Actor& actor) {
  const auto& faults = cluster_.options().faults;
  const bool exact = !faults.contains("image") && !cluster_.options().DamagesRows();
  const uint64_t applied =
      history_.Applied(slot, cluster_.node(node).ShardOf(slot).slots().Find(slot)->clock()).Get(actor);
  for (NodeId home : cluster_.Homes(slot)) {
    SimNode& other = cluster_.node(cluster_.IndexOf(home));
    if (!exact || !other.up() || other.failed()) continue;
    const SlotReplica* replica = other.ShardOf(slot).slots().Find(slot);
    const uint64_t theirs = replica == nullptr ? 0 : history_.Applied(slot, replica->clock()).Get(actor);
    if (theirs == applied) continue;
    Fail("pruned", At(node, slot) + " prunes " + DescribeActor(actor) + " at " + std::to_string(applied) +
                       " while " + DescribeNode(home) + " is at " + std::to_string(theirs));
  }
  const Dot next{actor, applied + 1};
  if (copies_.Owing(slot, next).empty()) return;  // stranded: no later event can ever be applied
  for (uint64_t counter = applied + 1; counter <= history_.Latest(slot, actor); ++counter) {
    const Dot dot{actor, counter};
    const auto owing = copies_.Owing(slot, dot);
    if (owing.empty() || (!exact && !acknowledged_dots_.contains({slot, dot}))) continue;
    return Fail("pruned", At(node, slot) + " prunes " + DescribeActor(actor) + " at " +
                              std::to_string(applied) + " although " + NodeName(owing.front()) + " holds " +
                              DescribeDot(dot));
  }
}

void Checkers::CheckBounds(Port port) {
  const size_t node = port.node;
  replication::Shard& shard = cluster_.node(node).loop(port.loop).shard();
  if (shard.failed()) return;
  // Changes that were applied after the commit belong to the next turn, which also trims the backlog for
  // them. Such a change may have written nothing: removing what is not here leaves the rows as they are.
  const auto& slots = cluster_.slots();
  if (std::any_of(slots.begin(), slots.end(), [&](SlotId slot) { return shard.slots().IsTouched(slot); }))
    return;
  NodeBook& book = books_[node];
  const size_t backlog_bytes = shard.slots().backlog_bytes();
  // Backlogs are trimmed only when they grow. Events that reached W nodes since then may stay until the next
  // growth.
  const bool grew = backlog_bytes > std::exchange(book.backlog_bytes[port.loop], backlog_bytes);
  const bool must_be_cut = grew && backlog_bytes > cluster_.options().shard.backlog_bytes_max;
  for (SlotId slot : cluster_.slots()) {
    SlotReplica* replica = shard.slots().Find(slot);
    if (replica == nullptr) continue;
    // A clock has no entries for incarnations below a node's floor.
    for (const auto& entry : replica->clock().counters().entries()) {
      if (replica->clock().IsPruned(entry.actor))
        Fail("bounded", At(node, slot) + " has an entry for a pruned incarnation");
    }
    if (replica->clock().floors().size() > cluster_.size())
      Fail("bounded", At(node, slot) + " has too many floors");
    const Actor self = cluster_.node(node).actor();
    const auto committed = std::exchange(book.committed[slot], replica->committed());
    if (!must_be_cut || replica->backlog().size() == 0) continue;
    const Dot oldest = replica->backlog().All().front()->dot;
    if (!replication::BelongsTo(oldest.actor, self) || committed.Covers(oldest))
      Fail("bounded", At(node, slot) + " keeps " + DescribeDot(oldest) + " in a backlog of " +
                          std::to_string(backlog_bytes) + " bytes");
  }
}

// A coordinator replaces all values that it can see, its own included. So when all events have arrived, each
// incarnation has left at most one value. Exception: keys of kinds c and i, where DPUT's context decides
// what a write replaces.
void Checkers::CheckSiblings() {
  for (SlotId slot : cluster_.slots()) {
    const auto expected = history_.At(slot, history_.AllEvents(slot));
    for (const auto& [row_key, row] : expected->rows) {
      if (row_key == storage::kCommitRecordsRow) continue;  // one value for each transaction
      const std::string name = DescribeRow(row_key, causality::EncodeRow(row));
      std::map<Actor, size_t> values;
      for (const causality::Cell& cell : row.cells) {
        if (cell.kind == causality::CellKind::kValue) ++values[cell.dot.actor];
      }
      for (const auto& [actor, count] : values) {
        if (count <= ValuesPerActorMax(row_key) || name.starts_with('c') || name.starts_with('i')) continue;
        Fail("bounded", "slot " + std::to_string(slot) + " has several values of " + DescribeActor(actor) +
                            " in " + name);
      }
    }
  }
}

}  // namespace orrery::simulation
