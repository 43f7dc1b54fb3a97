#pragma once

#include <cstdint>

namespace orrery::replication {

/// The time between two ticks of a shard.
inline constexpr uint64_t kTickMs = 100;
inline constexpr uint64_t kTickUs = kTickMs * 1000;

}  // namespace orrery::replication
