#pragma once

#include <cstdint>
#include <string_view>

#include "orrery/base/big_endian.h"

namespace orrery::storage {

/// The key of a large map, with a copy of its first eight bytes. These include the start of a key's hash, so
/// they decide most comparisons. Reading the text would be one more cache miss at each level.
template <typename Text>
struct HeadedKey : Text {
  explicit HeadedKey(std::string_view key) : Text(key), head(ReadBigEndian64(key)) {}

  uint64_t head;
};
using HeadedView = HeadedKey<std::string_view>;

/// The same order as that of the texts.
struct ByHeadAndText {
  using is_transparent = void;

  template <typename A, typename B>
  bool operator()(const HeadedKey<A>& a, const HeadedKey<B>& b) const {
    return a.head != b.head ? a.head < b.head : std::string_view(a) < std::string_view(b);
  }
};

}  // namespace orrery::storage
