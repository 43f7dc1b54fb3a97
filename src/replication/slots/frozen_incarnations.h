#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "orrery/base/slot.h"
#include "replication/slots/old_incarnations.h"

namespace orrery::replication {

/// The old incarnations whose events this node refuses while they are being pruned
/// (docs/internals/replication.md). A member that agrees to prune an incarnation first freezes it, so that
/// its answer stays true until the round ends. Kept in memory only: messages to a process that has ended
/// cannot reach the next one. Owned by ShardContext; used on the shard's loop.
class FrozenIncarnations {
 public:
  /// A freeze expires after this many ticks if its round was neither finished nor given up. It counts ticks
  /// of the loop, not time, because a process that was stopped has not read its links meanwhile.
  static constexpr unsigned kTicks = 600;
  static constexpr unsigned kJustPrunedTicks = 10;

  /// Replaces an earlier freeze by the same asker.
  void Freeze(SlotId slot, NodeId asker, uint64_t round, const OldIncarnations& incarnations);
  bool IsInForce(SlotId slot, NodeId asker, uint64_t round) const;
  void Thaw(SlotId slot, NodeId asker, uint64_t round);
  /// Lifts all freezes of the slot, because its data is no longer what they were about.
  void Drop(SlotId slot) { frozen_.erase(slot); }
  /// Like Drop, because the round has raised our floors.
  void OnPruned(SlotId slot);
  /// Within kJustPrunedTicks.
  bool WasJustPruned(SlotId slot) const { return ticks_since_pruning_.contains(slot); }
  bool IsFrozen(SlotId slot) const { return !frozen_.empty() && frozen_.contains(slot); }
  /// Whether the event belongs to a frozen incarnation and is newer than the events that were agreed on.
  bool Forbids(SlotId slot, const causality::Dot& dot) const;
  /// Whether the clock of an image covers such an event.
  bool Forbids(SlotId slot, const causality::SlotClock& clock) const;
  void Tick();
  size_t size() const { return frozen_.size(); }

 private:
  struct One {
    NodeId asker;
    uint64_t round = 0;
    OldIncarnations incarnations;
    unsigned ticks = 0;
  };
  std::map<SlotId, std::vector<One>> frozen_;
  std::map<SlotId, unsigned> ticks_since_pruning_;
};

}  // namespace orrery::replication
