#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/prefetch.h"
#include "orrery/base/slot.h"
#include "storage/resident/slot_bits.h"

namespace orrery::storage::resident {

/// The states of slots that Table::kSlots lacks.
///
/// Nearly every command changes the state of another slot. To overwrite it in place would miss the
/// processor's cache, so new states are appended to one buffer, which is compacted now and then.
class DirtyStates {
 public:
  const SlotBits& slots() const { return slots_; }
  /// For a Put that follows soon.
  void Prefetch(SlotId slot) const {
    if (!places_.empty()) PrefetchBytes(&places_[slot], sizeof(Place));
  }
  /// Returns whether the state was clean. It is then dirty since this record.
  bool Put(SlotId slot, std::string_view state, uint64_t record);
  /// REQUIRES: slots().Has(slot), here and below.
  std::string_view Get(SlotId slot) const { return {&buffer_[places_[slot].offset], places_[slot].size}; }
  /// See Entry::dirty_since.
  uint32_t DirtySince(SlotId slot) const { return places_[slot].dirty_since; }
  void SetDirtySince(SlotId slot, uint64_t record) {
    places_[slot].dirty_since = static_cast<uint32_t>(record);
  }
  void MarkClean(SlotId slot) { slots_.Remove(slot); }

 private:
  struct Place {
    size_t offset = 0;
    uint32_t size = 0;
    uint32_t dirty_since = 0;
  };

  void Compact();

  SlotBits slots_;
  std::vector<Place> places_;  // by slot; empty until the first Put
  std::string buffer_;
  size_t buffer_bytes_max_ = 0;
};

}  // namespace orrery::storage::resident
