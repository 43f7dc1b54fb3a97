#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace orrery::types {

/// A string in memory whose long runs of zeros take no room. It is cut into blocks. A block may be shorter
/// than its part of the string, and the rest is zero.
struct SparseBytes {
  static constexpr size_t kBlockBytes = size_t{4} << 10;

  /// All bytes are zero.
  explicit SparseBytes(uint64_t length) : size(length), blocks((length + kBlockBytes - 1) / kBlockBytes) {}

  /// REQUIRES: the bytes end within the string.
  void Write(uint64_t offset, std::string_view bytes);
  /// May leave out zeros at the end.
  std::string Read(uint64_t offset, uint64_t length) const;

  uint64_t size;
  std::vector<std::string> blocks;
};

}  // namespace orrery::types
