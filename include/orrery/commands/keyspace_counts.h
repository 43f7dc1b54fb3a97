#pragma once

#include <cstdint>

namespace orrery::commands {

/// INFO's keyspace_hits, keyspace_misses and expired_keys. Only the slot's coordinator counts, so the cluster
/// counts each event once.
struct KeyspaceCounts {
  uint64_t hits = 0;     ///< reads that found the key
  uint64_t misses = 0;   ///< reads of a missing or hidden key
  uint64_t expired = 0;  ///< expired keys removed in the background or by a write

  void Add(const KeyspaceCounts& other) {
    hits += other.hits;
    misses += other.misses;
    expired += other.expired;
  }
};

}  // namespace orrery::commands
