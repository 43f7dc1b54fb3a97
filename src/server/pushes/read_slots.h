#pragma once

#include <array>
#include <atomic>
#include <cstdint>

#include "orrery/base/slot.h"

namespace orrery::server {

/// The slots that clients of the cluster face have read through this node. Any thread.
///
/// With CLIENT TRACKING BCAST, such a client hears of each change once, from the node that made it. But it
/// may keep one cache per node, and a node also serves reads of slots that others coordinate, now or later.
/// So a node passes on the changes that others make in these slots.
class ReadSlots {
 public:
  void Add(SlotId slot) {
    if (!Contains(slot)) words_[slot / 64] |= BitOf(slot);
  }
  bool Contains(SlotId slot) const { return (words_[slot / 64] & BitOf(slot)) != 0; }
  void Clear() {
    for (std::atomic<uint64_t>& word : words_) word = 0;
  }

 private:
  static uint64_t BitOf(SlotId slot) { return uint64_t{1} << (slot % 64); }

  std::array<std::atomic<uint64_t>, kSlotCount / 64> words_{};
};

}  // namespace orrery::server
