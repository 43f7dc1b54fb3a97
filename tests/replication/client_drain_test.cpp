#include "replication/cluster/client_drain.h"
#include "replication/test_constants.h"

#include <gtest/gtest.h>

namespace orrery::replication {
namespace {

/// A node that leaves, looked at ten times a second.
struct Leaver {
  ClientDrain drain;
  DrainSituation now{.now_us = 1000 * kSecond};
  uint64_t patience_us = 30 * kSecond;
  bool is_used = false;  ///< by clients

  /// Seconds until the stage begins, or 99.
  double SecondsUntil(DrainStage stage) {
    const uint64_t begin_us = now.now_us;
    while (now.now_us < begin_us + 99 * kSecond) {
      if (drain.Look(now, patience_us) == stage) break;
      now.now_us += kSecond / 10;
      if (is_used) ++now.forwarded;
    }
    return static_cast<double>(now.now_us - begin_us) / kSecond;
  }
};

TEST(ClientDrainTest, ServesForAsLongAsItHasAnything) {
  Leaver leaver;
  leaver.now.holdings = 1;
  EXPECT_EQ(leaver.SecondsUntil(DrainStage::kForwards), 99);
  EXPECT_EQ(leaver.drain.stage(), DrainStage::kHandsOver);
}

TEST(ClientDrainTest, IsOverSoonIfNobodyUsesTheNode) {
  Leaver leaver;
  leaver.now.forwarded = 5;
  EXPECT_DOUBLE_EQ(leaver.SecondsUntil(DrainStage::kRefuses), 2);
  EXPECT_DOUBLE_EQ(leaver.SecondsUntil(DrainStage::kOver), 1);
}

TEST(ClientDrainTest, ForwardsUntilClientsStop) {
  Leaver leaver;
  leaver.is_used = true;
  EXPECT_DOUBLE_EQ(leaver.SecondsUntil(DrainStage::kForwards), 2);
  leaver.now.now_us += 10 * kSecond;
  ++leaver.now.forwarded;
  leaver.is_used = false;
  EXPECT_DOUBLE_EQ(leaver.SecondsUntil(DrainStage::kRefuses), 2);
}

TEST(ClientDrainTest, ForwardsNoLongerThanItIsTold) {
  Leaver leaver;
  leaver.is_used = true;
  leaver.SecondsUntil(DrainStage::kForwards);
  EXPECT_DOUBLE_EQ(leaver.SecondsUntil(DrainStage::kRefuses), 30);
  Leaver hurried;
  hurried.is_used = true;
  hurried.SecondsUntil(DrainStage::kForwards);
  hurried.patience_us = 0;
  EXPECT_DOUBLE_EQ(hurried.SecondsUntil(DrainStage::kRefuses), 0);
}

TEST(ClientDrainTest, WaitsForWhatIsUnderWayButNotForEver) {
  Leaver leaver;
  leaver.now.requests = 1;
  leaver.SecondsUntil(DrainStage::kRefuses);
  EXPECT_DOUBLE_EQ(leaver.SecondsUntil(DrainStage::kOver), 10);
}

TEST(ClientDrainTest, ServesAgainIfItGetsSomethingAgain) {
  for (const DrainStage stage : {DrainStage::kForwards, DrainStage::kRefuses}) {
    Leaver leaver;
    leaver.is_used = true;
    leaver.SecondsUntil(stage);
    leaver.now.holdings = 1;
    EXPECT_DOUBLE_EQ(leaver.SecondsUntil(DrainStage::kHandsOver), 0);
    leaver.now.holdings = 0;
    EXPECT_DOUBLE_EQ(leaver.SecondsUntil(DrainStage::kForwards), 2);
  }
}

}  // namespace
}  // namespace orrery::replication
