#pragma once

#include <bit>
#include <cstdint>
#include <cstring>

namespace orrery {

/// Times a byte, it gives a word with eight of them.
inline constexpr uint64_t kEachByte = 0x0101010101010101;

/// Reads a little-endian integer, on any machine. The address need not be aligned.
template <typename T>
T LoadLittle(const char* from) {
  T value = 0;
  std::memcpy(&value, from, sizeof(T));
  return std::endian::native == std::endian::little ? value : std::byteswap(value);
}

template <typename T>
void StoreLittle(T value, char* to) {
  if (std::endian::native != std::endian::little) value = std::byteswap(value);
  std::memcpy(to, &value, sizeof(T));
}

}  // namespace orrery
