#include "orrery/commands/key_usage.h"

#include <gtest/gtest.h>

#include <string>

#include "orrery/storage/row_key.h"

namespace orrery::commands {
namespace {

class KeyUsageTest : public testing::Test {
 protected:
  using Order = replication::EvictionPolicy::Order;
  static constexpr SlotId kSlot = 7;
  static constexpr uint64_t kMinuteMs = 60'000;

  static std::string Key(int number) { return storage::KeyPrefix(0, std::to_string(number)); }
  KeyUsage Make(Order order, uint64_t keys, size_t bytes_max = SIZE_MAX) {
    census_.Set(kSlot, 0, {keys, 0});
    KeyUsage usage(&census_, bytes_max);
    usage.Configure({.policy = {order}});
    return usage;
  }
  // Uses each key once, in order.
  static void UseKeys(KeyUsage* usage, int count) {
    for (int i = 0; i < count; ++i) usage->Touch(kSlot, Key(i), 1 + i, /*is_write=*/true);
  }
  static int CountKnown(const KeyUsage& usage, int first, int end) {
    int known = 0;
    for (int i = first; i < end; ++i) known += usage.Find(kSlot, Key(i), 0) ? 1 : 0;
    return known;
  }

  types::KeyCensus census_;
};

TEST_F(KeyUsageTest, KnowsNearlyAllKeysIfItHasRoom) {
  KeyUsage usage = Make(Order::kLru, 10'000);
  UseKeys(&usage, 10'000);
  EXPECT_GT(CountKnown(usage, 0, 10'000), 9950);
}

TEST_F(KeyUsageTest, ForgetsTheOldestUsesWhenItsMemoryIsFull) {
  KeyUsage usage = Make(Order::kLru, 10'000, 16 * 1024);
  UseKeys(&usage, 10'000);
  EXPECT_EQ(CountKnown(usage, 0, 10'000), 1024);
  EXPECT_EQ(CountKnown(usage, 0, 5000), 0);
  EXPECT_EQ(CountKnown(usage, 9900, 10'000), 100);
}

TEST_F(KeyUsageTest, KeysThatHaveExpiredDoNotMakeItGrow) {
  KeyUsage usage = Make(Order::kLru, 10);
  UseKeys(&usage, 10'000);
  EXPECT_LE(CountKnown(usage, 0, 10'000), 32);
}

TEST_F(KeyUsageTest, FrequencyRisesEverMoreSlowlyAndFallsWithTime) {
  KeyUsage usage = Make(Order::kLfu, 1);
  for (int i = 0; i < 1000; ++i) usage.Touch(kSlot, Key(0), 0, /*is_write=*/false);
  const int frequency = usage.Find(kSlot, Key(0), 0)->frequency;
  EXPECT_NEAR(frequency, 19, 5);
  EXPECT_EQ(usage.Find(kSlot, Key(0), 3 * kMinuteMs)->frequency, frequency - 3);
  EXPECT_EQ(usage.Find(kSlot, Key(0), 300 * kMinuteMs)->frequency, 0);
}

TEST_F(KeyUsageTest, OnlyWritesCountForLeastRecentlyModified) {
  KeyUsage usage = Make(Order::kLrm, 1);
  usage.Touch(kSlot, Key(0), 5, /*is_write=*/true);
  usage.Touch(kSlot, Key(0), 9, /*is_write=*/false);
  EXPECT_EQ(usage.Find(kSlot, Key(0), 10)->ms, 5u);
}

}  // namespace
}  // namespace orrery::commands
