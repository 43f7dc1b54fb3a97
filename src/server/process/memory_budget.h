#pragma once

#include <cstdint>

#include "server/config/config.h"

namespace orrery::server {

/// `row-cache-size` in bytes, also if it is `auto`.
uint64_t RowCacheBytesOf(const Config& config);
/// The sum of the settings for caches and buffers.
uint64_t MemoryBudgetOf(const Config& config);

}  // namespace orrery::server
