#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "replication/slots/slot_set.h"

namespace orrery::replication {

/// Values for some of the slots. Adding, finding and erasing one take constant time, and move no other value.
/// Used on one loop.
template <typename Value>
class SlotMap {
 public:
  bool empty() const { return slots_.empty(); }
  size_t size() const { return slots_.size(); }
  bool Contains(SlotId slot) const { return slots_.Contains(slot); }
  /// In no particular order.
  const std::vector<SlotId>& slots() const { return slots_.slots(); }

  /// Returns null if the slot has no value.
  Value* Find(SlotId slot) { return Contains(slot) ? values_[slots_.PlaceOf(slot)].get() : nullptr; }
  const Value* Find(SlotId slot) const {
    return Contains(slot) ? values_[slots_.PlaceOf(slot)].get() : nullptr;
  }

  /// REQUIRES: !Contains(slot).
  template <typename... Arguments>
  Value* Emplace(SlotId slot, Arguments&&... arguments) {
    slots_.Insert(slot);
    return values_.emplace_back(std::make_unique<Value>(std::forward<Arguments>(arguments)...)).get();
  }
  void Erase(SlotId slot) {
    if (!Contains(slot)) return;
    values_[slots_.PlaceOf(slot)].swap(values_.back());
    values_.pop_back();
    slots_.Erase(slot);
  }

 private:
  SlotSet slots_;
  std::vector<std::unique_ptr<Value>> values_;  ///< by position in slots_
};

}  // namespace orrery::replication
