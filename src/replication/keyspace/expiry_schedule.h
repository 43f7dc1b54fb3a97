#pragma once

#include <bitset>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "replication/replica/row_listener.h"

namespace orrery::replication {

/// Remembers when each slot's next row may expire. It sees deadlines being written but not being removed, so
/// a slot may come up too early. Owned by the Shard; used on its loop.
class ExpirySchedule final : public RowListener {
 public:
  /// Does nothing if the slot is due earlier.
  void Add(SlotId slot, uint64_t deadline_ms);
  /// Removes and returns the slot that has been due for longest.
  std::optional<SlotId> TakeDue(uint64_t now_ms);
  /// Says that the slot's earliest deadline has been added, or that it has none.
  void MarkKnown(SlotId slot) { known_.set(slot); }
  /// False only if the slot has nothing to purge.
  bool MayBeDue(SlotId slot, uint64_t now_ms) const {
    return !known_[slot] || (!slots_.empty() && slots_[slot].due_ms < now_ms);
  }
  /// The number of deadlines that were written in the slot since the last call.
  uint32_t TakeWritten(SlotId slot) { return slots_.empty() ? 0 : std::exchange(slots_[slot].written, 0); }
  /// The same for all slots.
  uint64_t TakeWrittenInAll() { return std::exchange(written_, 0); }

  void OnRowChange(const storage::ObservedChange& change) override;

 private:
  static constexpr uint64_t kNever = UINT64_MAX;
  struct Slot {
    uint64_t due_ms = kNever;
    uint32_t written = 0;
  };

  std::vector<Slot> slots_;  ///< empty until the first deadline
  std::set<std::pair<uint64_t, SlotId>> queue_;
  uint64_t written_ = 0;
  std::bitset<kSlotCount> known_;  ///< slots that have no deadline before their due_ms
};

}  // namespace orrery::replication
