#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "orrery/base/little_endian.h"

namespace orrery {

// Numbers within keys are big-endian, so that the keys sort by them.

/// Writes the lowest `bytes` bytes of the value, and returns their end. REQUIRES: 0 < bytes <= 8.
inline char* WriteBigEndian(uint64_t value, size_t bytes, char* out) {
  char digits[sizeof(value)];
  StoreLittle(std::byteswap(value << (64 - 8 * bytes)), digits);
  return std::copy_n(digits, bytes, out);
}

/// Appends them. REQUIRES: bytes <= 8.
inline void AppendBigEndian(uint64_t value, size_t bytes, std::string* out) {
  char digits[sizeof(value)];
  out->append(WriteBigEndian(value, sizeof(value), digits) - bytes, bytes);
}

/// The number in the first eight bytes. Missing bytes count as zero.
inline uint64_t ReadBigEndian64(std::string_view bytes) {
  if (bytes.size() >= sizeof(uint64_t)) return std::byteswap(LoadLittle<uint64_t>(bytes.data()));
  // A read from a padded copy would have to wait until that copy is in the cache.
  uint64_t number = 0;
  for (size_t i = 0; i < bytes.size(); ++i)
    number |= uint64_t{static_cast<uint8_t>(bytes[i])} << (56 - 8 * i);
  return number;
}

}  // namespace orrery
