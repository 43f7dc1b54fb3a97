#include "replication/context/write_room.h"

#include <gtest/gtest.h>

namespace orrery::replication {
namespace {

// Regression: the merge replaced the room of the event, which the next write then got as well.
TEST(WriteRoom, MergeLeavesTheRoomOfAnEventInItsSlot) {
  NodeFill node;
  node.disk_room = 1000;
  WriteRoom room(&node, 10);
  EXPECT_TRUE(room.TryTakeForEvent(1, 300));
  EXPECT_TRUE(room.TryTakeForMerge(1, 20));
  EXPECT_FALSE(room.TryTakeForMerge(1, 300));
  EXPECT_FALSE(room.TryTakeForEvent(2, 300));
  room.Tick(0, [](SlotId /*slot*/) { return false; });
  EXPECT_TRUE(room.TryTakeForEvent(2, 300));
}

}  // namespace
}  // namespace orrery::replication
