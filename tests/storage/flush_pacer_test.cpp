#include "storage/rocks/log/flush_pacer.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace orrery::storage {
namespace {

class FlushPacerTest : public testing::Test {
 protected:
  static constexpr uint64_t kMb = 1'000'000;

  FlushPacerTest() {
    pacer_.Start([this] { return demand_; });
  }

  /// The milliseconds that a flush takes while the log grows at this rate. Unpaced, it writes 1 GB a second.
  double FlushMs(uint64_t flushed_mb, uint64_t logged_mb_per_second) {
    constexpr uint64_t kWriteBytes = 50'000, kWriteUs = 50;
    const uint64_t start_us = now_us_;
    for (uint64_t written = 0; written < flushed_mb * kMb; written += kWriteBytes) {
      const uint64_t took_us = pacer_.PauseUs(kWriteBytes, now_us_) + kWriteUs;
      now_us_ += took_us;
      demand_.logged_bytes += took_us * logged_mb_per_second;
    }
    return static_cast<double>(now_us_ - start_us) / 1000;
  }

  uint64_t now_us_ = 1'000'000;
  FlushPacer::Demand demand_;
  FlushPacer pacer_;
};

TEST_F(FlushPacerTest, IdleNodeFlushesAtFullSpeed) {
  EXPECT_EQ(FlushMs(100, 0), 100);
}

TEST_F(FlushPacerTest, FlushStaysAheadOfTheLog) {
  FlushMs(50, 1);
  EXPECT_NEAR(FlushMs(100, 1), 5000, 50) << "the least rate";
  EXPECT_NEAR(FlushMs(100, 25), 1000, 50);
  EXPECT_NEAR(FlushMs(100, 500), 100, 50);
}

TEST_F(FlushPacerTest, FlushStaysAheadOfRareLargeWrites) {
  FlushMs(50, 1);
  for (int i = 0; i < 10; ++i) {
    demand_.logged_bytes += 16 * kMb;
    EXPECT_LT(FlushMs(64, 1), 100);
  }
}

TEST_F(FlushPacerTest, UrgentFlushGoesAtFullSpeed) {
  FlushMs(50, 1);
  demand_.is_urgent = true;
  EXPECT_NEAR(FlushMs(100, 1), 100, 50);
}

TEST_F(FlushPacerTest, AwaitedFlushGoesAtFullSpeed) {
  FlushMs(50, 1);
  {
    const FlushPacer::Waiter waiter(&pacer_);
    EXPECT_NEAR(FlushMs(100, 1), 100, 50);
  }
  EXPECT_GT(FlushMs(100, 1), 1000);
}

TEST_F(FlushPacerTest, PausesEndSoonAfterTheWrites) {
  FlushMs(50, 1);
  EXPECT_NEAR(FlushMs(100, 0), 100, 50);
}

}  // namespace
}  // namespace orrery::storage
