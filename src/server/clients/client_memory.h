#pragma once

#include <atomic>
#include <cstdint>

#include "server/config/config.h"

namespace orrery::server {

/// Adds up the memory that the clients of a node use for their buffers. Clients report changes. Any thread.
class ClientMemory {
 public:
  /// unread_max: above this total, clients have to read their replies before the node takes more
  /// commands from them. 0: half of the memory that this process may use.
  explicit ClientMemory(uint64_t unread_max = 0);

  void Change(uint64_t before, uint64_t now) { bytes_.fetch_add(now - before, std::memory_order_relaxed); }
  uint64_t bytes() const { return bytes_.load(std::memory_order_relaxed); }
  bool has_room() const { return bytes() < unread_max_; }

 private:
  const uint64_t unread_max_;
  std::atomic<uint64_t> bytes_{0};
};

/// maxmemory-clients in bytes; 0 means no limit. A percentage is relative to maxmemory.
uint64_t ClientMemoryLimit(const Config& config);

}  // namespace orrery::server
