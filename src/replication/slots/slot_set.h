#pragma once

#include <bitset>
#include <cstdint>
#include <vector>

#include "orrery/base/slot.h"

namespace orrery::replication {

/// A set of slots that serves as a work list. Inserting, erasing and finding a slot take constant time and,
/// once the set has reached its usual size, allocate no memory (Briggs and Torczon, "An Efficient
/// Representation for Sparse Sets"). Most calls read only a bitmap, which stays in the processor's cache.
/// Used on one loop.
class SlotSet {
 public:
  SlotSet() : place_(kSlotCount) {}

  void Insert(SlotId slot) {
    if (Contains(slot)) return;
    members_[slot] = true;
    place_[slot] = static_cast<uint16_t>(slots_.size());
    slots_.push_back(slot);
  }
  /// Moves the last slot to the position of the erased one.
  void Erase(SlotId slot) {
    if (!Contains(slot)) return;
    members_[slot] = false;
    const SlotId last = slots_.back();
    slots_.pop_back();
    if (last == slot) return;
    place_[last] = place_[slot];
    slots_[place_[last]] = last;
  }
  bool Contains(SlotId slot) const { return members_[slot]; }
  /// The slot's position. REQUIRES: Contains(slot).
  size_t PlaceOf(SlotId slot) const { return place_[slot]; }
  bool empty() const { return slots_.empty(); }
  size_t size() const { return slots_.size(); }
  /// By position. Insert appends, so a loop over all positions also visits slots that are inserted meanwhile.
  SlotId operator[](size_t place) const { return slots_[place]; }
  const std::vector<SlotId>& slots() const { return slots_; }

  void Clear() {
    for (SlotId slot : slots_) members_[slot] = false;
    slots_.clear();
  }
  /// Moves all slots into *taken, and reuses the memory that *taken had.
  void TakeInto(std::vector<SlotId>* taken) {
    taken->clear();
    for (SlotId slot : slots_) members_[slot] = false;
    slots_.swap(*taken);
  }

 private:
  std::bitset<kSlotCount> members_;
  std::vector<uint16_t> place_;  ///< valid only for members
  std::vector<SlotId> slots_;
};

}  // namespace orrery::replication
