#pragma once

#include <cstdint>

namespace orrery::runtime {

/// The only source of time. In production, this is the system's clock; in simulations, it is a virtual clock
/// with skew and jumps. Each loop has one and reads it on its own thread. Code that orders data uses
/// causality::HybridClock, which is based on this clock.
class Clock {
 public:
  virtual ~Clock() = default;
  /// Milliseconds since the Unix epoch. May jump, and may differ between nodes.
  virtual uint64_t WallMs() const = 0;
  /// Microseconds since an arbitrary moment. Never goes back. For timeouts and latencies.
  virtual uint64_t MonotonicUs() const = 0;
};

/// How far apart two times are.
constexpr uint64_t Distance(uint64_t a, uint64_t b) {
  return a > b ? a - b : b - a;
}

}  // namespace orrery::runtime
