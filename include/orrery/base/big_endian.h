#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "orrery/base/varint.h"

namespace orrery {

// Numbers within keys are big-endian, so that the keys sort by them.

/// Writes the lowest `bytes` bytes of the value, and returns their end. REQUIRES: 0 < bytes <= 8.
inline char* WriteBigEndian(uint64_t value, size_t bytes, char* out) {
  char digits[sizeof(value)];
  StoreLittle(__builtin_bswap64(value << (64 - 8 * bytes)), digits);
  return std::copy_n(digits, bytes, out);
}

/// Appends them. REQUIRES: bytes <= 8.
inline void AppendBigEndian(uint64_t value, size_t bytes, std::string* out) {
  char digits[sizeof(value)];
  out->append(WriteBigEndian(value, sizeof(value), digits) - bytes, bytes);
}

/// The number in the first eight bytes. Missing bytes count as zero.
inline uint64_t ReadBigEndian64(std::string_view bytes) {
  char padded[sizeof(uint64_t)] = {};
  const char* digits = bytes.data();
  if (bytes.size() < sizeof(padded)) {
    bytes.copy(padded, bytes.size());
    digits = padded;
  }
  return __builtin_bswap64(LoadLittle<uint64_t>(digits));
}

}  // namespace orrery
