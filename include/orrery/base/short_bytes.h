#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

#include "orrery/base/little_endian.h"

namespace orrery {

// A command copies, compares and searches dozens of byte strings, and most are as short as a key. A call of
// the C library takes longer than the work itself, so these functions make it only for longer strings.

inline constexpr size_t kShortBytesMax = 32;

namespace short_bytes {

// The two parts overlap, unless there are just twice as many bytes.
template <size_t kPartBytes>
void CopyBothEnds(const char* from, size_t size, char* to) {
  std::memcpy(to, from, kPartBytes);
  std::memcpy(to + size - kPartBytes, from + size - kPartBytes, kPartBytes);
}

}  // namespace short_bytes

/// Returns the end of the copy. REQUIRES: it does not overlap the original.
inline char* CopyBytes(std::string_view bytes, char* to) {
  const char* const from = bytes.data();
  const size_t size = bytes.size();
  if (size > kShortBytesMax) {
    std::memcpy(to, from, size);
  } else if (size >= 16) {
    short_bytes::CopyBothEnds<16>(from, size, to);
  } else if (size >= 8) {
    short_bytes::CopyBothEnds<8>(from, size, to);
  } else if (size >= 4) {
    short_bytes::CopyBothEnds<4>(from, size, to);
  } else if (size >= 2) {
    short_bytes::CopyBothEnds<2>(from, size, to);
  } else if (size == 1) {
    *to = *from;
  }
  return to + size;
}

/// Lets write(char*) add up to this many bytes. It returns their end.
template <typename Write>
void AppendAtMost(size_t bytes_max, std::string* out, const Write& write) {
  const size_t start = out->size();
  out->resize_and_overwrite(start + bytes_max,
                            [&](char* all, size_t) { return static_cast<size_t>(write(all + start) - all); });
}

/// REQUIRES: the bytes are not in *out, here and below.
inline void AppendBytes(std::string_view bytes, std::string* out) {
  AppendAtMost(bytes.size(), out, [bytes](char* to) { return CopyBytes(bytes, to); });
}

inline void AssignBytes(std::string_view bytes, std::string* out) {
  out->clear();
  AppendBytes(bytes, out);
}

inline bool EqualBytes(std::string_view a, std::string_view b) {
  const size_t size = a.size();
  if (size != b.size()) return false;
  if (size < 8 || size > kShortBytesMax) return a == b;
  const auto differences = [&](size_t at) {
    return LoadLittle<uint64_t>(&a[at]) ^ LoadLittle<uint64_t>(&b[at]);
  };
  const uint64_t at_ends = differences(0) | differences(size - 8);
  return (size <= 16 ? at_ends : at_ends | differences(8) | differences(size - 16)) == 0;
}

/// Like bytes.find(wanted, from). Fast if that is near.
inline size_t FindByte(std::string_view bytes, char wanted, size_t from = 0) {
  if (from + 8 > bytes.size()) return bytes.find(wanted, from);
  const size_t last = bytes.size() - 8;
  for (size_t next = from; next < from + kShortBytesMax; next += 8) {
    const size_t at = next < last ? next : last;
    const uint64_t word = LoadLittle<uint64_t>(&bytes[at]) ^ (static_cast<uint8_t>(wanted) * kEachByte);
    // The lowest of these bits belongs to the first zero byte.
    const uint64_t zeros = (word - kEachByte) & ~word & (0x80 * kEachByte);
    if (zeros != 0) return at + static_cast<size_t>(std::countr_zero(zeros)) / 8;
    if (at == last) return std::string_view::npos;
  }
  return bytes.find(wanted, from + kShortBytesMax);
}

}  // namespace orrery
