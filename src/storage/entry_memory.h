#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <new>
#include <utility>

namespace orrery::storage {

/// The memory of entries that a memtable has dropped, sorted by size, for use by later entries. The arena of
/// a memtable frees nothing before the memtable is destroyed. Used by one thread at a time.
class EntryMemory {
 public:
  /// The number of bytes to allocate for an entry of this size. Rounding up (by at most an eighth from 64
  /// bytes on) leaves only a few different sizes. REQUIRES: bytes > 0.
  static size_t RoundUp(size_t bytes) {
    if (bytes > kLargestBytes) return bytes;
    const size_t step = StepOf(bytes);
    return (bytes + step - 1) / step * step;
  }

  /// Whether no memory was ever given.
  bool empty() const { return !has_any_; }
  /// Returns memory of this size that was given before, or null. REQUIRES: bytes is from RoundUp,
  /// here and for Give.
  void* Take(size_t bytes) {
    if (bytes > kLargestBytes) return nullptr;
    Free*& first = first_[NumberOf(bytes)];
    return first == nullptr ? nullptr : std::exchange(first, first->next);
  }
  /// Keeps the memory for later entries, unless it has more than a megabyte. Overwrites its first word.
  void Give(void* memory, size_t bytes) {
    if (bytes > kLargestBytes) return;
    Free*& first = first_[NumberOf(bytes)];
    first = new (memory) Free{first};
    has_any_ = true;
  }

 private:
  struct Free {
    Free* next;
  };
  static constexpr size_t kSmallestBytes = 64;
  static constexpr size_t kSizesOfDoubling = 8;
  static constexpr size_t kDoublings = 14;
  static constexpr size_t kLargestBytes = kSmallestBytes << kDoublings;

  // There are eight sizes between one power of two and the next.
  static size_t StepOf(size_t bytes) {
    return bytes <= kSmallestBytes ? kSmallestBytes : std::bit_floor(bytes - 1) / kSizesOfDoubling;
  }
  static size_t NumberOf(size_t bytes) {
    if (bytes <= kSmallestBytes) return 0;
    const size_t below = std::bit_floor(bytes - 1);
    const size_t doubling = static_cast<size_t>(std::countr_zero(below) - std::countr_zero(kSmallestBytes));
    return doubling * kSizesOfDoubling + (bytes - below) / (below / kSizesOfDoubling);
  }

  std::array<Free*, kDoublings * kSizesOfDoubling + 1> first_{};
  bool has_any_ = false;
};

}  // namespace orrery::storage
