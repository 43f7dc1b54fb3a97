#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>

#include "server/metrics/histogram.h"

namespace orrery::server {

/// The commands of a node's clients during the last minutes, second by second. Thread-safe.
class TrafficHistory {
 public:
  static constexpr size_t kSeconds = 180;

  struct Second {
    uint64_t commands = 0;
    uint64_t p50_us = 0;
    uint64_t p99_us = 0;
  };
  struct Series {
    uint64_t end_unix_s = 0;
    std::deque<Second> seconds;  ///< oldest first
  };

  bool IsDue(uint64_t unix_s) const;
  /// Takes the totals since the node's start. Their growth is spread over the seconds since the last call.
  void Add(uint64_t unix_s, uint64_t commands, const Histogram& latency);
  Series Latest() const;

 private:
  mutable std::mutex mutex_;
  Series series_;
  uint64_t commands_ = 0;
  Histogram latency_;
};

}  // namespace orrery::server
