#include "orrery/base/packed_strings.h"

#include <algorithm>

namespace orrery {

PackedStrings::PackedStrings(const PackedStrings& other, size_t capacity)
    : words_(std::make_unique_for_overwrite<size_t[]>(capacity)), capacity_(capacity), size_(other.size_) {
  if (size_ == 0) return;
  std::copy_n(other.chars(), other.bytes(), chars());
  std::copy_n(&other.words_[other.capacity_ - size_], size_, &words_[capacity_ - size_]);
}

void PackedStrings::Assign(std::span<const std::string_view> strings) {
  size_t total_bytes = 0;
  for (const std::string_view text : strings) total_bytes += text.size();
  Clear();
  Reserve(strings.size(), total_bytes);
  for (const std::string_view text : strings) AppendReserved(text);
}

void PackedStrings::GrowAndAppend(std::string_view text) {
  const size_t needed = WordsFor(size_ + 1, bytes() + text.size());
  // The text may point into the old memory.
  PackedStrings larger(*this, std::max(needed, 2 * capacity_));
  larger.AppendReserved(text);
  Swap(larger);
}

void PackedStrings::Reserve(size_t count, size_t total_bytes) {
  if (const size_t needed = WordsFor(count, total_bytes); needed > capacity_)
    PackedStrings(*this, needed).Swap(*this);
}

}  // namespace orrery
