#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "simulation/scale/detector_scale.h"
#include "simulation/scale/gossip_scale.h"
#include "simulation/scale/ring_scale.h"

namespace orrery::simulation {

/// How membership and ring behave in a cluster of this size. Rows, slots and clients are left out, because
/// each of them concerns only N nodes, however large the cluster is.
struct ScaleRow {
  size_t nodes = 0;
  GossipScale gossip;
  DetectorScale lost;  ///< lost heartbeats never arrive
  DetectorScale late;  ///< lost heartbeats are sent again and delay those after them
  RingScale ring;
};

inline constexpr double kScaleLoss = 0.01;

/// Measures each size, in ascending order.
std::vector<ScaleRow> MeasureScale(const std::vector<size_t>& sizes, uint64_t seed);
/// The sizes 10, 30, 100, 300 and 1000 that are below `nodes`, followed by `nodes` itself.
std::vector<size_t> SizesUpTo(size_t nodes);
/// Measures each size and prints its row at once.
void PrintScale(const std::vector<size_t>& sizes, uint64_t seed);

}  // namespace orrery::simulation
