// Gossip among 10 to 200 nodes over a network that delays, reorders and loses messages.

#include <gtest/gtest.h>

#include <cmath>

#include "simulation/scale/gossip_scale.h"

namespace orrery::membership {
namespace {

TEST(GossipConvergenceTest, ConvergesInLogarithmicRoundsDespiteLoss) {
  for (size_t nodes : {10, 30, 100, 200}) {
    for (double loss : {0.0, 0.3}) {
      SCOPED_TRACE(testing::Message() << nodes << " nodes, loss " << loss);
      const double rounds_max = 10 + 4 * std::floor(std::log2(nodes));
      const simulation::GossipScale scale = simulation::MeasureGossip(nodes, loss, rounds_max, /*seed=*/1);
      EXPECT_LT(scale.rounds_to_meet, rounds_max);
      EXPECT_LT(scale.rounds_to_know, rounds_max);
      EXPECT_LE(scale.bytes_at_rest, 10);
    }
  }
}

}  // namespace
}  // namespace orrery::membership
