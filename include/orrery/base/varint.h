#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "orrery/base/little_endian.h"
#include "orrery/base/short_bytes.h"

namespace orrery {

inline constexpr size_t kVarintBytesMax = 10;

/// LEB128: seven bits per byte, the lowest first, with the top bit set in all bytes but the last. Clocks
/// contain many long varints, so this code handles eight bytes at once. It moves groups of 28, 14 and 7 bits,
/// in three steps, instead of looping over the bytes.
namespace varint {

inline constexpr uint64_t kContinued = 0x80 * kEachByte;
inline constexpr size_t kWordBytes = 8;
inline constexpr size_t kWordBits = 7 * kWordBytes;

/// Spreads the low 56 bits over eight bytes, seven bits in each.
inline uint64_t SpreadBits(uint64_t v) {
  v = (v & 0x000000000fffffff) | (v & 0x00fffffff0000000) << 4;
  v = (v & 0x00003fff00003fff) | (v & 0x0fffc0000fffc000) << 2;
  return (v & 0x007f007f007f007f) | (v & 0x3f803f803f803f80) << 1;
}

/// The inverse: joins the low seven bits of each byte. Ignores the top bits.
inline uint64_t Gather(uint64_t v) {
  v = (v & 0x007f007f007f007f) | (v & 0x7f007f007f007f00) >> 1;
  v = (v & 0x00003fff00003fff) | (v & 0x3fff00003fff0000) >> 2;
  return (v & 0x000000000fffffff) | (v & 0x0fffffff00000000) >> 4;
}

/// Writes v and returns its length.
/// REQUIRES: room for kVarintBytesMax bytes at `to`. The bytes after the value may be overwritten, too.
inline size_t Write(uint64_t v, char* to) {
  if (v < 0x80) {
    *to = static_cast<char>(v);
    return 1;
  }
  StoreLittle(SpreadBits(v) | kContinued, to);
  to[kWordBytes] = static_cast<char>(v >> kWordBits | 0x80);
  to[kWordBytes + 1] = static_cast<char>(v >> 63);
  const size_t bytes = (static_cast<size_t>(std::bit_width(v)) + 6) / 7;
  to[bytes - 1] = static_cast<char>(to[bytes - 1] & 0x7f);
  return bytes;
}

/// Writes the size of the bytes, and then the bytes. Returns their end.
/// REQUIRES: room for kVarintBytesMax bytes more than these.
inline char* WriteSized(std::string_view bytes, char* to) {
  to += Write(bytes.size(), to);
  return CopyBytes(bytes, to);
}

/// Reads a value into *v and returns its length, or 0 if the bytes do not begin with a value in its
/// shortest encoding.
/// REQUIRES: kVarintBytesMax readable bytes at `from`.
inline size_t Read(const char* from, uint64_t* v) {
  const auto word = LoadLittle<uint64_t>(from);
  const uint64_t ends = ~word & kContinued;
  if (ends != 0) {
    const size_t bytes = static_cast<size_t>(std::countr_zero(ends)) / 8 + 1;
    // Masks out everything after the last byte of the value.
    *v = Gather(word & (ends ^ (ends - 1)));
    return bytes > 1 && from[bytes - 1] == 0 ? 0 : bytes;
  }
  const auto ninth = static_cast<uint8_t>(from[kWordBytes]);
  *v = Gather(word) | static_cast<uint64_t>(ninth & 0x7f) << kWordBits;
  if (ninth < 0x80) return ninth == 0 ? 0 : kWordBytes + 1;
  *v |= uint64_t{1} << 63;
  return from[kWordBytes + 1] == 1 ? kVarintBytesMax : 0;
}

}  // namespace varint
}  // namespace orrery
