#pragma once

#include <cstddef>

namespace orrery::storage {

/// When a coordinator cuts a string into chunks (docs/internals/data-model.md). Each value records its own
/// sizes, so nodes need not agree. Only tests change these. REQUIRES: no integer is long enough.
struct ChunkSizes {
  size_t chunk_bytes = 4 << 10;
  /// This many chunks share a row until one of them changes.
  size_t run_chunks = 16;
  /// For a command that changes a part of the value. More such commands will probably follow.
  size_t patched_bytes_min = 8 << 10;
  /// For a command that writes the whole value. One row is cheaper for that than many.
  size_t whole_bytes_min = 256 << 10;
};

inline constexpr ChunkSizes kUsualChunkSizes;

}  // namespace orrery::storage
