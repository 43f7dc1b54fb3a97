#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>

#include "orrery/base/slot.h"

namespace orrery::storage::resident {

/// A set of slots that is small enough to stay in the processor's cache.
class SlotBits {
 public:
  bool Has(SlotId slot) const { return (words_[slot / 64] & BitOf(slot)) != 0; }
  void Add(SlotId slot) { words_[slot / 64] |= BitOf(slot); }
  void Remove(SlotId slot) { words_[slot / 64] &= ~BitOf(slot); }
  /// The first member that is not less, or kSlotCount.
  size_t FirstFrom(size_t slot) const {
    for (; slot < kSlotCount; slot = (slot | 63) + 1) {
      const uint64_t bits = words_[slot / 64] >> (slot % 64);
      if (bits != 0) return slot + static_cast<size_t>(std::countr_zero(bits));
    }
    return kSlotCount;
  }

 private:
  static uint64_t BitOf(SlotId slot) { return uint64_t{1} << (slot % 64); }

  std::array<uint64_t, kSlotCount / 64> words_{};
};

}  // namespace orrery::storage::resident
