#pragma once

#include <cstddef>
#include <initializer_list>
#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/base/shared_bytes.h"
#include "orrery/base/short_bytes.h"

namespace orrery {

size_t TotalBytes(std::span<const std::string_view> strings);

/// Strings in a buffer that stays as it is. They would take too long to copy, and so may their table.
struct SharedStrings {
  std::vector<std::string_view> strings;
  size_t bytes = 0;  ///< of all strings
  BytesOwner owner;
};
using SharedStringsPtr = std::shared_ptr<const SharedStrings>;
inline const SharedStringsPtr kNotShared;

/// Views of the table stay valid.
SharedStringsPtr ShareStrings(std::vector<std::string_view> strings, BytesOwner owner);
SharedStringsPtr ShareCopyOf(std::span<const std::string_view> strings);

/// A list of byte strings in a single allocation. The bytes fill it from the front, and the offsets of the
/// strings' ends fill it from the back. Views stay valid until the list changes, even if it is moved.
///
/// A long list can *borrow* its strings from a buffer instead. So do its copies, until they change.
class PackedStrings {
 public:
  PackedStrings() = default;
  explicit PackedStrings(std::span<const std::string_view> strings,
                         const SharedStringsPtr& shared = nullptr) {
    Assign(strings, shared);
  }
  explicit PackedStrings(std::initializer_list<std::string_view> strings) { Assign(strings); }
  PackedStrings(const PackedStrings& other);
  PackedStrings(PackedStrings&& other) noexcept { Swap(other); }
  PackedStrings& operator=(PackedStrings other) noexcept {
    Swap(other);
    return *this;
  }

  /// Replaces the strings and reuses the memory. It borrows them if `shared` is given, which must have all
  /// of them. REQUIRES: they do not point into this list.
  void Assign(std::span<const std::string_view> strings, const SharedStringsPtr& shared = nullptr);
  void Append(std::string_view text) {
    WordsFor(size_ + 1, bytes() + text.size()) <= capacity_ ? void(AppendAt(StartOf(size_), text))
                                                            : GrowAndAppend(text);
  }
  void Reserve(size_t count, size_t total_bytes);
  /// Keeps the memory.
  void Clear() {
    size_ = 0;
    borrowed_.reset();
  }

  size_t size() const { return size_; }
  /// The total length of the strings.
  size_t bytes() const { return borrowed_ != nullptr ? borrowed_->bytes : StartOf(size_); }
  /// Null unless the strings are borrowed.
  const SharedStringsPtr& shared() const { return borrowed_; }
  std::string_view operator[](size_t i) const {
    if (borrowed_ != nullptr) [[unlikely]]
      return borrowed_->strings[i];
    const size_t start = StartOf(i);
    return {chars() + start, words_[capacity_ - i - 1] - start};
  }

 private:
  PackedStrings(const PackedStrings& other, size_t capacity);

  static size_t WordsFor(size_t count, size_t total_bytes) {
    return count + (total_bytes + sizeof(size_t) - 1) / sizeof(size_t);
  }
  char* chars() const { return reinterpret_cast<char*>(words_.get()); }
  size_t StartOf(size_t i) const { return i == 0 ? 0 : words_[capacity_ - i]; }
  /// Returns the start of the next string. To read it back would wait for the copy, which is in the same
  /// cache line. REQUIRES: start is StartOf(size_), and there is room.
  size_t AppendAt(size_t start, std::string_view text) {
    CopyBytes(text, chars() + start);
    return words_[capacity_ - ++size_] = start + text.size();
  }
  void FillWith(std::span<const std::string_view> strings);
  void GrowAndAppend(std::string_view text);
  void Swap(PackedStrings& other) noexcept {
    std::swap(words_, other.words_);
    std::swap(capacity_, other.capacity_);
    std::swap(size_, other.size_);
    std::swap(borrowed_, other.borrowed_);
  }

  std::unique_ptr<size_t[]> words_;
  size_t capacity_ = 0;  ///< in words
  size_t size_ = 0;
  SharedStringsPtr borrowed_;  ///< if set, the capacity is 0
};

}  // namespace orrery
