#pragma once

#include <map>
#include <set>
#include <vector>

#include "orrery/causality/slot_clock.h"
#include "replication/slots/slot_set.h"

namespace orrery::replication {

/// The inbox of IncarnationPruner: slots that may have events of ended incarnations. Any part of the shard
/// may add to it. Owned by ShardContext; used on the shard's loop.
class PruneCandidates {
 public:
  void Add(SlotId slot) { slots_.Insert(slot); }
  /// An event of an ended incarnation arrived but could not be applied. The incarnation may be in no clock.
  void AddUnapplied(SlotId slot, const causality::Actor& actor) {
    unapplied_[slot].insert(actor);
    Add(slot);
  }

  /// Returns the slots added since the last call.
  std::vector<SlotId> Take() {
    std::vector<SlotId> taken;
    slots_.TakeInto(&taken);
    return taken;
  }
  std::set<causality::Actor> Unapplied(SlotId slot) const {
    const auto it = unapplied_.find(slot);
    return it == unapplied_.end() ? std::set<causality::Actor>() : it->second;
  }
  void OnPruned(SlotId slot) { unapplied_.erase(slot); }

 private:
  SlotSet slots_;
  std::map<SlotId, std::set<causality::Actor>> unapplied_;
};

}  // namespace orrery::replication
