#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "orrery/base/short_bytes.h"

namespace orrery {

/// A byte string that is written once. Every command makes several row keys, so those of the usual length are
/// stored in the object itself, and are not cleared first. Views point into the object.
class InlineBytes {
 public:
  InlineBytes() {}  // NOLINT(modernize-use-equals-default): that might clear inline_
  InlineBytes(const InlineBytes& other) { CopyBytes(other, Reset(other.size_)); }
  InlineBytes& operator=(const InlineBytes& other) {
    if (this != &other) CopyBytes(other, Reset(other.size_));
    return *this;
  }

  /// Returns the place of `size` bytes, which the caller must fill.
  char* Reset(size_t size) {
    size_ = size;
    if (size <= sizeof(inline_)) return inline_;
    longer_.resize(size);
    return longer_.data();
  }

  std::string_view view() const { return {size_ <= sizeof(inline_) ? inline_ : longer_.data(), size_}; }
  operator std::string_view() const { return view(); }  // NOLINT(google-explicit-constructor)

 private:
  size_t size_ = 0;
  std::string longer_;
  char inline_[120];
};

}  // namespace orrery
