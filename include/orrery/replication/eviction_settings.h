#pragma once

#include <cstdint>

namespace orrery::replication {

/// The value of `maxmemory-policy`.
struct EvictionPolicy {
  /// Which keys go first.
  enum class Order : uint8_t { kNone, kLru, kLrm, kLfu, kRandom, kTtl };

  Order order = Order::kNone;
  bool is_volatile = false;  ///< only keys with an expiry may go

  bool evicts() const { return order != Order::kNone; }
  bool operator==(const EvictionPolicy&) const = default;
};

struct EvictionSettings {
  EvictionPolicy policy;
  uint64_t bytes_max = 0;  ///< of a node; 0: no limit
  uint32_t samples = 5;
  uint32_t lfu_log_factor = 10;
  uint32_t lfu_decay_minutes = 1;

  bool operator==(const EvictionSettings&) const = default;
};

}  // namespace orrery::replication
