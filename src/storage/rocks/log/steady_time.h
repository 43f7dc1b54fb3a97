#pragma once

#include <chrono>
#include <cstdint>

namespace orrery::storage {

/// The monotonic time, for RocksDB's threads. They have no loop to ask.
inline uint64_t SteadyUs() {
  return static_cast<uint64_t>(std::chrono::steady_clock::now().time_since_epoch() /
                               std::chrono::microseconds(1));
}

}  // namespace orrery::storage
