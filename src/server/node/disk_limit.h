#pragma once

#include <cstdint>

#include "server/node/disk.h"
#include "server/ports/node_access.h"

namespace orrery::server {

/// Finds how many logical bytes a cache may keep so that its disk does not fill up. An evicted key frees its
/// space only at a later compaction, so the limit moves in slow steps. Used on the first loop.
class DiskLimit {
 public:
  /// data_bytes: the logical bytes that the node has now.
  void Look(const DiskFacts& disk, DiskRoom* room, uint64_t data_bytes, uint64_t now_us);

  /// 0: the disk sets no limit.
  uint64_t bytes() const { return bytes_; }
  /// Whether the node's files have taken most of their room.
  bool is_pressed() const { return is_pressed_; }

 private:
  uint64_t bytes_ = 0;
  bool is_pressed_ = false;
  uint64_t next_step_us_ = 0;
};

}  // namespace orrery::server
