#include "orrery/base/packed_strings.h"

#include <algorithm>

namespace orrery {

PackedStrings::PackedStrings(const PackedStrings& other) {
  if (other.borrowed_ != nullptr) {
    Assign(other.borrowed_->strings, other.borrowed_->owner);
  } else {
    PackedStrings(other, WordsFor(other.size_, other.bytes())).Swap(*this);
  }
}

PackedStrings::PackedStrings(const PackedStrings& other, size_t capacity)
    : words_(std::make_unique_for_overwrite<size_t[]>(capacity)), capacity_(capacity) {
  if (other.borrowed_ != nullptr) {
    for (const std::string_view text : other.borrowed_->strings) AppendReserved(text);
    return;
  }
  size_ = other.size_;
  if (size_ == 0) return;
  std::copy_n(other.chars(), other.bytes(), chars());
  std::copy_n(&other.words_[other.capacity_ - size_], size_, &words_[capacity_ - size_]);
}

void PackedStrings::Assign(std::span<const std::string_view> strings, const BytesOwner& owner) {
  size_t total_bytes = 0;
  for (const std::string_view text : strings) total_bytes += text.size();
  if (owner != nullptr) {
    PackedStrings().Swap(*this);
    size_ = strings.size();
    borrowed_ =
        std::make_unique<const Borrowed>(Borrowed{{strings.begin(), strings.end()}, total_bytes, owner});
    return;
  }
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
    PackedStrings(*this, std::max(needed, WordsFor(size_, bytes()))).Swap(*this);
}

}  // namespace orrery
