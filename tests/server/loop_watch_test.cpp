#include "server/node/loop_watch.h"

#include <gtest/gtest.h>

namespace orrery::server {
namespace {

constexpr uint64_t kHangUs = 900'000;
constexpr uint64_t kLookUs = 100'000;

class LoopWatchTest : public testing::Test {
 protected:
  /// Keeps checking for this long, and returns whether a loop is hung at the end.
  bool HangsAfter(uint64_t us) {
    bool hangs = false;
    for (const uint64_t end_us = now_us_ + us; now_us_ < end_us;) hangs = watch_.Look(now_us_ += kLookUs);
    return hangs;
  }

  LoopPulse idle_, busy_;
  LoopWatch watch_{{&idle_, &busy_}, kHangUs};
  uint64_t now_us_ = 5'000'000;
};

TEST_F(LoopWatchTest, AStepWithoutABeatHangsWhenItsTimeIsUp) {
  EXPECT_FALSE(HangsAfter(3 * kHangUs)) << "a loop that is in no step does not hang";
  busy_.BeginStep();
  EXPECT_FALSE(HangsAfter(kHangUs));
  EXPECT_TRUE(HangsAfter(2 * kLookUs));
  EXPECT_TRUE(HangsAfter(100 * kHangUs));
  busy_.EndStep();
  EXPECT_FALSE(HangsAfter(kLookUs));
}

TEST_F(LoopWatchTest, ALongStepThatBeatsDoesNotHang) {
  busy_.BeginStep();
  for (int i = 0; i < 30; ++i) {
    busy_.Beat();
    EXPECT_FALSE(HangsAfter(kHangUs / 2));
  }
  EXPECT_TRUE(HangsAfter(kHangUs));
}

TEST_F(LoopWatchTest, WhoWasStoppedItselfGivesTheOthersTheirTime) {
  busy_.BeginStep();
  EXPECT_FALSE(HangsAfter(kHangUs / 2));
  now_us_ += 10 * kHangUs;
  EXPECT_FALSE(HangsAfter(kHangUs));
  EXPECT_TRUE(HangsAfter(2 * kLookUs));
}

}  // namespace
}  // namespace orrery::server
