#pragma once

#include <array>
#include <bitset>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>

#include "orrery/base/slot.h"

namespace orrery::server {

/// The slots that a connection has written to, for WAIT. The sets of many connections do not fit into the
/// processor's cache, so slots are added a few at a time.
class WrittenSlots {
 public:
  void Add(SlotId slot) {
    if (recent_count_ == recent_.size()) All();
    recent_[recent_count_++] = slot;
  }
  bool empty() const { return recent_count_ == 0 && (all_ == nullptr || all_->none()); }
  /// The set does not move. The caller may add to it.
  std::bitset<kSlotCount>& All() {
    if (all_ == nullptr) all_ = std::make_unique<std::bitset<kSlotCount>>();
    for (const SlotId slot : std::span(recent_).first(std::exchange(recent_count_, 0))) all_->set(slot);
    return *all_;
  }

 private:
  uint16_t recent_count_ = 0;
  std::array<SlotId, 27> recent_{};  ///< fills a cache line, with the other members
  std::unique_ptr<std::bitset<kSlotCount>> all_;
};

}  // namespace orrery::server
