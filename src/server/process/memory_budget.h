#pragma once

#include <cstdint>

#include "server/config/config.h"

namespace orrery::server {

/// A number of bytes for each of the node's two caches.
struct CacheBytes {
  uint64_t rows = 0;
  uint64_t blocks = 0;

  uint64_t total() const { return rows + blocks; }
};

/// The settings for caches and buffers. The whole process should stay within their sum.
struct MemoryBudget {
  CacheBytes caches;
  uint64_t write_buffers = 0;
  uint64_t backlog = 0;

  uint64_t total() const { return caches.total() + write_buffers + backlog; }
};

/// `row-cache-size` in bytes, also if it is `auto`.
uint64_t RowCacheBytesOf(const Config& config);
MemoryBudget MemoryBudgetOf(const Config& config);

/// Makes the caches leave room for the memory that has no setting: the program, the state of slots, and what
/// the allocator needs. It only decides.
class CacheFitter {
 public:
  /// Returns the limits of the caches. Call it about once a second. other_bytes: all that the process takes
  /// besides its caches and write buffers.
  CacheBytes Fit(const MemoryBudget& budget, const CacheBytes& used, uint64_t other_bytes);

 private:
  uint64_t given_up_ = 0;  // by both caches together
};

}  // namespace orrery::server
