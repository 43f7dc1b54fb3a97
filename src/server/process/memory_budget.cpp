#include "server/process/memory_budget.h"

#include "server/process/container_limits.h"

namespace orrery::server {

uint64_t RowCacheBytesOf(const Config& config) {
  static const uint64_t usable_bytes = UsableMemoryBytes();
  return config.row_cache_bytes.value_or(usable_bytes / 4);
}

uint64_t MemoryBudgetOf(const Config& config) {
  return RowCacheBytesOf(config) + config.block_cache_bytes + config.write_buffer_bytes +
         config.backlog_bytes;
}

}  // namespace orrery::server
