#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

namespace orrery::server {

/// Shows a loop's progress to the node's other loops. Only the loop writes it, or its SideThread during a
/// step. They use plain stores, because this happens on every commit. Any thread may read it.
class LoopPulse {
 public:
  /// Call this several times a second while the loop runs, and during long steps.
  void Beat() { beats_.store(beats_.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed); }
  /// A step that may wait for the disk.
  void BeginStep() { in_step_.store(true, std::memory_order_relaxed); }
  void EndStep() { in_step_.store(false, std::memory_order_relaxed); }

  uint64_t beats() const { return beats_.load(std::memory_order_relaxed); }
  bool in_step() const { return in_step_.load(std::memory_order_relaxed); }

 private:
  std::atomic<uint64_t> beats_ = 0;
  std::atomic<bool> in_step_ = false;
};

/// Detects that another loop is stuck in a step, for example on a disk write that neither completes nor
/// fails. Such a node still looks alive but does not serve that loop's slots. The caller supplies the time.
/// Not thread-safe.
class LoopWatch {
 public:
  /// The pulses must outlive this object. A step counts as hung after hang_us without a beat.
  LoopWatch(const std::vector<const LoopPulse*>& others, uint64_t hang_us);

  /// Returns whether any of the loops is hung. Call this about ten times a second.
  bool Look(uint64_t now_us);

 private:
  struct Watched {
    const LoopPulse* pulse;
    uint64_t beats = 0;
    uint64_t since_us = 0;  ///< when the loop was last seen beating or outside a step
  };

  std::vector<Watched> watched_;
  const uint64_t hang_us_;
  uint64_t looked_us_ = 0;
};

}  // namespace orrery::server
