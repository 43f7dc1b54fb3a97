#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace orrery {

// Numbers within keys are big-endian, so that the keys sort by them.

/// Appends the lowest `bytes` bytes of the value. REQUIRES: bytes <= 8.
inline void AppendBigEndian(uint64_t value, size_t bytes, std::string* out) {
  char digits[sizeof(value)];
#pragma GCC unroll 8
  for (size_t i = 0; i < sizeof(value); ++i) digits[i] = static_cast<char>(value >> (56 - 8 * i));
  out->append(digits + sizeof(value) - bytes, bytes);
}

/// The number in the first eight bytes. Missing bytes count as zero.
inline uint64_t ReadBigEndian64(std::string_view bytes) {
  char padded[sizeof(uint64_t)] = {};
  const char* digits = bytes.data();
  if (bytes.size() < sizeof(padded)) {
    bytes.copy(padded, bytes.size());
    digits = padded;
  }
  uint64_t value = 0;
#pragma GCC unroll 8
  for (size_t i = 0; i < sizeof(value); ++i)
    value |= uint64_t{static_cast<uint8_t>(digits[i])} << (56 - 8 * i);
  return value;
}

}  // namespace orrery
