#include "replication/coordinator/heavy_commands.h"

#include <gtest/gtest.h>

#include <vector>

namespace orrery::replication {
namespace {

TEST(HeavyCommandsTest, OwnAndForwardedCommandsAlternate) {
  ShardContext context;
  HeavyCommands heavy(&context);
  Request request;
  for (request.slot = 1; request.slot <= 6; ++request.slot) {
    request.sent_ms = request.slot > 4 ? 1 : 0;
    heavy.PutOff(request);
  }
  std::vector<SlotId> order;
  while (const auto slot = heavy.TakeNext()) order.push_back(*slot);
  EXPECT_EQ(order, (std::vector<SlotId>{1, 5, 2, 6, 3, 4}));
}

}  // namespace
}  // namespace orrery::replication
