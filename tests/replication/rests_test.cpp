#include "replication/context/rests.h"

#include <gtest/gtest.h>

namespace orrery::replication {
namespace {

class RestsTest : public testing::Test {
 protected:
  RestsTest() { rests_.Allow(true); }
  uint64_t RestAfterStepOf(uint64_t step_us) {
    EXPECT_TRUE(rests_.TryStep(now_us_));
    now_us_ += step_us;
    return rests_.EndTurn(now_us_);
  }

  Rests rests_;
  uint64_t now_us_ = 0;
};

TEST_F(RestsTest, QuickStepsNeedNoRest) {
  for (int i = 0; i < 100; ++i) EXPECT_EQ(RestAfterStepOf(Rests::kStepUs), 0u);
}

TEST_F(RestsTest, SlowStepIsFollowedByARestWithoutSteps) {
  EXPECT_EQ(RestAfterStepOf(Rests::kStepUs + 5'000), 5'000u);
  EXPECT_FALSE(rests_.TryStep(now_us_));
  EXPECT_FALSE(rests_.has_stepped());
  rests_.EndRest();
  EXPECT_EQ(RestAfterStepOf(10'000'000), Rests::kRestUsMax);
}

TEST_F(RestsTest, ShortRestsAddUpUntilATimerCanMeasureThem) {
  EXPECT_EQ(RestAfterStepOf(Rests::kStepUs + 600), 0u);
  EXPECT_EQ(RestAfterStepOf(Rests::kStepUs + 600), 1'200u);
}

TEST_F(RestsTest, NewWorkDoesNotRest) {
  rests_.Allow(false);
  EXPECT_EQ(RestAfterStepOf(50'000), 0u);
  rests_.Allow(true);
  EXPECT_EQ(RestAfterStepOf(0), 0u);
}

}  // namespace
}  // namespace orrery::replication
