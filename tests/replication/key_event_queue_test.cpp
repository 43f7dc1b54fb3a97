#include "replication/coordinator/key_event_queue.h"

#include <gtest/gtest.h>

#include <string>

namespace orrery::replication {
namespace {

/// Each letter means the event of a key with that name.
class KeyEventQueueTest : public testing::Test {
 protected:
  KeyEventQueueTest() { options_.key_events_per_turn = 2; }

  void Add(SlotId slot, std::string_view keys) {
    KeyEventQueue::Events events;
    for (const char key : keys) events.push_back({0, "del", std::string(1, key)});
    queue_.Add(slot, std::move(events));
  }
  std::string Turn(bool has_room = true) {
    std::string keys;
    for (const storage::KeyEvent& event : queue_.TakeDue(has_room)) keys += event.key;
    return keys;
  }

  ShardOptions options_;
  KeyEventQueue queue_{&options_};
};

TEST_F(KeyEventQueueTest, OnlyItsOwnSlotWaitsBehindABurst) {
  Add(1, "a");
  Add(1, "bcdef");
  EXPECT_EQ(Turn(), "abc");
  Add(1, "g");
  Add(2, "XY");
  EXPECT_EQ(Turn(), "XYdef");
  EXPECT_EQ(Turn(), "g");
  EXPECT_FALSE(queue_.has_bursts());
  Add(1, "h");
  EXPECT_EQ(Turn(/*has_room=*/false), "h");
}

TEST_F(KeyEventQueueTest, BurstsTakeTurnsWhenThereIsRoom) {
  Add(kSlotCount - 1, "ABCDE");
  Add(0, "abc");
  EXPECT_EQ(Turn(/*has_room=*/false), "");
  for (const char* keys : {"ab", "AB", "cC", "DE", ""}) EXPECT_EQ(Turn(), keys);
}

TEST_F(KeyEventQueueTest, IsFullOnlyWhileTheBurstsAreVeryLong) {
  Add(1, std::string(4097, 'a'));
  EXPECT_TRUE(queue_.is_full());
  Turn();
  EXPECT_FALSE(queue_.is_full());
}

}  // namespace
}  // namespace orrery::replication
