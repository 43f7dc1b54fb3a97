#include "replication/slots/frozen_incarnations.h"

#include <algorithm>

namespace orrery::replication {

using causality::Dot;

void FrozenIncarnations::Freeze(SlotId slot, NodeId asker, uint64_t round,
                                const OldIncarnations& incarnations) {
  auto& frozen = frozen_[slot];
  std::erase_if(frozen, [&](const One& freeze) { return freeze.asker == asker; });
  frozen.push_back({asker, round, incarnations, 0});
}

bool FrozenIncarnations::IsInForce(SlotId slot, NodeId asker, uint64_t round) const {
  const auto frozen = frozen_.find(slot);
  if (frozen == frozen_.end()) return false;
  return std::any_of(frozen->second.begin(), frozen->second.end(),
                     [&](const One& freeze) { return freeze.asker == asker && freeze.round == round; });
}

void FrozenIncarnations::Thaw(SlotId slot, NodeId asker, uint64_t round) {
  const auto frozen = frozen_.find(slot);
  if (frozen == frozen_.end()) return;
  std::erase_if(frozen->second,
                [&](const One& freeze) { return freeze.asker == asker && freeze.round == round; });
  if (frozen->second.empty()) frozen_.erase(frozen);
}

bool FrozenIncarnations::Forbids(SlotId slot, const Dot& dot) const {
  if (frozen_.empty()) return false;
  const auto frozen = frozen_.find(slot);
  if (frozen == frozen_.end()) return false;
  return std::any_of(frozen->second.begin(), frozen->second.end(), [&](const One& freeze) {
    return freeze.incarnations.Has(dot.actor) && dot.counter > freeze.incarnations.counters.Get(dot.actor);
  });
}

bool FrozenIncarnations::Forbids(SlotId slot, const causality::SlotClock& clock) const {
  if (!IsFrozen(slot)) return false;
  const auto& entries = clock.counters().entries();
  return std::any_of(entries.begin(), entries.end(),
                     [&](const auto& entry) { return Forbids(slot, Dot{entry.actor, entry.counter}); });
}

void FrozenIncarnations::OnPruned(SlotId slot) {
  Drop(slot);
  ticks_since_pruning_[slot] = 0;
}

void FrozenIncarnations::Tick() {
  for (auto& [slot, ticks] : ticks_since_pruning_) ++ticks;
  std::erase_if(ticks_since_pruning_, [](const auto& entry) { return entry.second > kJustPrunedTicks; });
  for (auto it = frozen_.begin(); it != frozen_.end();) {
    std::erase_if(it->second, [](One& freeze) { return ++freeze.ticks > kTicks; });
    it = it->second.empty() ? frozen_.erase(it) : std::next(it);
  }
}

}  // namespace orrery::replication
