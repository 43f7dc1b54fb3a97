#include "orrery/base/packed_strings.h"

#include <algorithm>

namespace orrery {

size_t TotalBytes(std::span<const std::string_view> strings) {
  size_t bytes = 0;
  for (const std::string_view text : strings) bytes += text.size();
  return bytes;
}

SharedStringsPtr ShareStrings(std::vector<std::string_view> strings, BytesOwner owner) {
  const size_t bytes = TotalBytes(strings);
  return std::make_shared<const SharedStrings>(SharedStrings{std::move(strings), bytes, std::move(owner)});
}

SharedStringsPtr ShareCopyOf(std::span<const std::string_view> strings) {
  const auto copy = std::make_shared<const PackedStrings>(strings);
  std::vector<std::string_view> views(strings.size());
  for (size_t i = 0; i < views.size(); ++i) views[i] = (*copy)[i];
  return ShareStrings(std::move(views), copy);
}

PackedStrings::PackedStrings(const PackedStrings& other) {
  if (other.borrowed_ != nullptr) {
    Assign(other.borrowed_->strings, other.borrowed_);
  } else {
    PackedStrings(other, WordsFor(other.size_, other.bytes())).Swap(*this);
  }
}

PackedStrings::PackedStrings(const PackedStrings& other, size_t capacity)
    : words_(std::make_unique_for_overwrite<size_t[]>(capacity)), capacity_(capacity) {
  if (other.borrowed_ != nullptr) {
    FillWith(other.borrowed_->strings);
    return;
  }
  size_ = other.size_;
  if (size_ == 0) return;
  std::copy_n(other.chars(), other.bytes(), chars());
  std::copy_n(&other.words_[other.capacity_ - size_], size_, &words_[capacity_ - size_]);
}

void PackedStrings::Assign(std::span<const std::string_view> strings, const SharedStringsPtr& shared) {
  if (shared != nullptr) {
    const bool are_all = strings.data() == shared->strings.data() && strings.size() == shared->strings.size();
    PackedStrings borrower;
    borrower.size_ = strings.size();
    borrower.borrowed_ = are_all ? shared : ShareStrings({strings.begin(), strings.end()}, shared->owner);
    return Swap(borrower);
  }
  Clear();
  Reserve(strings.size(), TotalBytes(strings));
  FillWith(strings);
}

// REQUIRES: the list is empty, and has room.
void PackedStrings::FillWith(std::span<const std::string_view> strings) {
  size_t start = 0;
  for (const std::string_view text : strings) start = AppendAt(start, text);
}

void PackedStrings::GrowAndAppend(std::string_view text) {
  const size_t needed = WordsFor(size_ + 1, bytes() + text.size());
  // The text may point into the old memory.
  PackedStrings larger(*this, std::max(needed, 2 * capacity_));
  larger.AppendAt(larger.bytes(), text);
  Swap(larger);
}

void PackedStrings::Reserve(size_t count, size_t total_bytes) {
  if (const size_t needed = WordsFor(count, total_bytes); needed > capacity_)
    PackedStrings(*this, std::max(needed, WordsFor(size_, bytes()))).Swap(*this);
}

}  // namespace orrery
