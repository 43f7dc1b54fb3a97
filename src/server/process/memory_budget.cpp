#include "server/process/memory_budget.h"

#include <algorithm>

#include "server/process/container_limits.h"

namespace orrery::server {
namespace {

// For freed pages that wait for a purge, and for the growth between two samples.
constexpr uint64_t kSpareBytes = uint64_t{32} << 20;
// A node needs no more than this and an eighth of its caches. More is for large requests or replies, which
// pass, and must not empty the caches.
constexpr uint64_t kFixedBytesMax = uint64_t{160} << 20;
// The caches get their room back over this many samples, so that they do not shrink and grow all the time.
constexpr uint64_t kRecoverySamples = 128;

uint64_t Without(uint64_t bytes, uint64_t taken) {
  return bytes - std::min(bytes, taken);
}

}  // namespace

uint64_t RowCacheBytesOf(const Config& config) {
  static const uint64_t usable_bytes = UsableMemoryBytes();
  return config.row_cache_bytes.value_or(usable_bytes / 4);
}

MemoryBudget MemoryBudgetOf(const Config& config) {
  return {
      {RowCacheBytesOf(config), config.block_cache_bytes}, config.write_buffer_bytes, config.backlog_bytes};
}

// Both caches give up the same share, but each may use the room that the other leaves empty.
CacheBytes CacheFitter::Fit(const MemoryBudget& budget, const CacheBytes& used, uint64_t other_bytes) {
  const uint64_t all = budget.caches.total();
  const uint64_t needed = Without(other_bytes + kSpareBytes, budget.backlog);
  given_up_ = std::max(needed, given_up_ - given_up_ / kRecoverySamples);
  given_up_ = std::min({given_up_, all / 2, kFixedBytesMax + all / 8});
  if (given_up_ == 0) return budget.caches;
  const uint64_t room = all - given_up_;
  const double share = static_cast<double>(room) / static_cast<double>(all);
  const auto limit = [&](uint64_t setting, uint64_t used_by_other) {
    const auto least = static_cast<uint64_t>(share * static_cast<double>(setting));
    return std::min(std::max(least, Without(room, used_by_other)), setting);
  };
  return {limit(budget.caches.rows, used.blocks), limit(budget.caches.blocks, used.rows)};
}

}  // namespace orrery::server
