#pragma once

#include <cstddef>
#include <cstdint>

namespace orrery::simulation {

struct DetectorScale {
  size_t observers = 0;   ///< nodes whose failure detectors are measured
  double pair_hours = 0;  ///< observed time of live peers, summed over all pairs
  uint64_t false_suspicions = 0;
  double noticed_ms = 0;  ///< mean time from a silent death until an observer notices it
  double noticed_ms_most = 0;
  double heartbeats_per_s = 0;  ///< sent by each node
};

/// What message loss does to heartbeats.
enum class LossKind : uint8_t {
  kLost,  ///< the heartbeat never arrives
  kLate,  ///< as on TCP: the heartbeat arrives after a retransmission, and later ones wait for it
};

/// Runs the real FailureDetector on some observers, which receive heartbeats from all nodes for a virtual
/// minute. Then one node in twenty falls silent. Deterministic.
DetectorScale MeasureDetector(size_t nodes, double loss, LossKind kind, uint64_t seed);

}  // namespace orrery::simulation
