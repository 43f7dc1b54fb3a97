#include "storage/resident/dirty_states.h"

#include <utility>

namespace orrery::storage::resident {

namespace {

constexpr size_t kBufferSpareBytes = 4096;  // beyond its limit

}  // namespace

bool DirtyStates::Put(SlotId slot, std::string_view state, uint64_t record) {
  if (buffer_.size() >= buffer_bytes_max_) Compact();
  PrefetchBytes(buffer_.data() + buffer_.size() + kBufferSpareBytes / 2, kCacheLineBytes);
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
  places_.resize(kSlotCount);
  std::string kept;
  for (size_t slot = slots_.FirstFrom(0); slot < kSlotCount; slot = slots_.FirstFrom(slot + 1)) {
    Place& place = places_[slot];
    const size_t old_offset = std::exchange(place.offset, kept.size());
    kept.append(buffer_, old_offset, place.size);
  }
  buffer_bytes_max_ = 6 * kept.size() + kBufferSpareBytes;
  buffer_.reserve(buffer_bytes_max_ + kBufferSpareBytes);
  buffer_.assign(kept);
}

}  // namespace orrery::storage::resident
