#pragma once

#include <compare>
#include <cstdint>

namespace orrery::commands {

/// Identifies a full sync with another server, and the stream that follows it. Later ones are greater.
struct SyncId {
  uint64_t order = 0;  ///< stays the same from REPLICAOF to REPLICAOF NO ONE
  uint64_t number = 0;
  auto operator<=>(const SyncId&) const = default;
};

}  // namespace orrery::commands
