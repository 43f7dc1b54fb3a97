#pragma once

#include <cstdint>
#include <string_view>

#include "orrery/base/big_endian.h"

namespace orrery::storage {

/// The key of a large map, with a copy of its first eight bytes. These include the start of a key's hash, so
/// they decide most comparisons. Reading the text would be one more cache miss at each level.
struct HeadedView : std::string_view {
  explicit HeadedView(std::string_view key) : std::string_view(key), head(ReadBigEndian64(key)) {}

  uint64_t head;
};

/// The same order as that of the texts.
struct ByHeadAndText {
  bool operator()(const HeadedView& a, const HeadedView& b) const {
    return a.head != b.head ? a.head < b.head : std::string_view(a) < std::string_view(b);
  }
};

}  // namespace orrery::storage
