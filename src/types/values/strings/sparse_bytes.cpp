#include "orrery/types/sparse_bytes.h"

#include <algorithm>

namespace orrery::types {

void SparseBytes::Write(uint64_t offset, std::string_view bytes) {
  while (!bytes.empty()) {
    const size_t within = offset % kBlockBytes;
    const std::string_view part = bytes.substr(0, kBlockBytes - within);
    std::string& block = blocks[offset / kBlockBytes];
    if (block.size() < within) block.resize(within);
    block.replace(within, part.size(), part);
    offset += part.size();
    bytes.remove_prefix(part.size());
  }
}

std::string SparseBytes::Read(uint64_t offset, uint64_t length) const {
  std::string read;
  const uint64_t end = std::min(size, offset + length);
  for (uint64_t at = offset; at < end; at += kBlockBytes - at % kBlockBytes) {
    const std::string& block = blocks[at / kBlockBytes];
    if (block.size() <= at % kBlockBytes) continue;
    read.resize(at - offset);
    read.append(block, at % kBlockBytes, end - at);
  }
  return read;
}

}  // namespace orrery::types
