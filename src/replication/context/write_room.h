#pragma once

#include <algorithm>
#include <cstdint>

#include "orrery/base/marks.h"
#include "orrery/replication/eviction.h"
#include "replication/context/shard_environment.h"

namespace orrery::replication {

/// The most bytes that one write may have, so that it cannot fill the disk before the reserve stops the
/// writers. Each home would fail on it, and then again while it catches up. Only this node's disk is known
/// here.
class WriteRoom {
 public:
  explicit WriteRoom(const ShardEnvironment& environment) {
    if (environment.fill != nullptr && !ORRERY_MUTATION("writes-of-any-size-fit"))
      free_bytes_ = environment.fill->disk_free.load(std::memory_order_relaxed);
  }

  /// A large event is stored as pieces and then as rows, each in the log and then in a table file.
  uint64_t ForCommand() const { return std::max(free_bytes_ / 4, kBytesMin); }
  /// Half as much, because the commit record holds a second copy.
  uint64_t ForTransaction() const { return std::max(free_bytes_ / 8, kBytesMin); }

 private:
  /// Ordinary deletions must work on a full disk.
  static constexpr uint64_t kBytesMin = uint64_t{1} << 20;

  uint64_t free_bytes_ = UINT64_MAX;
};

}  // namespace orrery::replication
