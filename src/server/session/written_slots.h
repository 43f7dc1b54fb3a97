#pragma once

#include <array>
#include <bitset>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>

#include "orrery/base/slot.h"
#include "orrery/replication/cluster_view.h"

namespace orrery::server {

/// The slots that a connection has written to since its last WAIT. The sets of many connections do not fit
/// into the processor's cache, so slots are added a few at a time.
class WrittenSlots {
 public:
  void Add(SlotId slot) {
    if (recent_count_ == recent_.size()) All();
    recent_[recent_count_++] = slot;
  }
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

/// What the earlier WAITs of a connection have found out.
struct CountedSlots {
  std::bitset<kSlotCount> slots = {};
  uint64_t copies = 0;  ///< that all its writes to these slots had
  bool on_disk = false;
  std::weak_ptr<const replication::ClusterView> view = {};  ///< at that time
};

}  // namespace orrery::server
