#include "storage/resident/dirty_states.h"

#include <utility>

namespace orrery::storage::resident {

bool DirtyStates::Put(SlotId slot, std::string_view state, uint64_t record) {
  if (buffer_.size() >= buffer_bytes_max_) Compact();
  Place& place = places_[slot];
  place.offset = buffer_.size();
  place.size = static_cast<uint32_t>(state.size());
  buffer_.append(state);
  if (slots_.Has(slot)) return false;
  slots_.Add(slot);
  place.dirty_since = static_cast<uint32_t>(record);
  return true;
}

void DirtyStates::Compact() {
  constexpr size_t kSpareBytes = 4096;
  places_.resize(kSlotCount);
  std::string kept;
  for (size_t slot = slots_.FirstFrom(0); slot < kSlotCount; slot = slots_.FirstFrom(slot + 1)) {
    Place& place = places_[slot];
    const size_t old_offset = std::exchange(place.offset, kept.size());
    kept.append(buffer_, old_offset, place.size);
  }
  buffer_bytes_max_ = 6 * kept.size() + kSpareBytes;
  buffer_.reserve(buffer_bytes_max_ + kSpareBytes);
  buffer_.assign(kept);
}

}  // namespace orrery::storage::resident
