#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>

#include "orrery/base/slot.h"

namespace orrery::replication {

/// Slots with long work, which take turns. Also counts how long the work of each has lasted.
class SlotRota {
 public:
  void Insert(SlotId slot) { ticks_[slot] = 0; }
  /// Returns whether the slot was there.
  bool Erase(SlotId slot) { return ticks_.erase(slot) > 0; }
  bool Contains(SlotId slot) const { return !ticks_.empty() && ticks_.contains(slot); }
  template <typename Condition>
  bool HasAny(const Condition& condition) const {
    return std::ranges::any_of(ticks_, [&](const auto& entry) { return condition(entry.first); });
  }
  bool empty() const { return ticks_.empty(); }
  size_t size() const { return ticks_.size(); }

  /// The slot whose turn it is. REQUIRES: !empty().
  SlotId Next() {
    const auto next = ticks_.upper_bound(last_);
    return last_ = (next != ticks_.end() ? next : ticks_.begin())->first;
  }
  /// Returns the most ticks that a slot has seen.
  uint64_t Tick() {
    uint64_t most = 0;
    for (auto& [slot, ticks] : ticks_) most = std::max(most, ++ticks);
    return most;
  }

 private:
  std::map<SlotId, uint64_t> ticks_;
  SlotId last_ = 0;
};

}  // namespace orrery::replication
