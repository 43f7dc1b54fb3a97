#include "server/node/data_limit.h"

#include <gtest/gtest.h>

namespace orrery::server {
namespace {

class DataLimitTest : public testing::Test {
 protected:
  /// All sizes are in MB.
  uint64_t Look(uint64_t maxmemory, uint64_t data) {
    limit_.Look(maxmemory << 20, data << 20, now_us_);
    return limit_.bytes() >> 20;
  }
  uint64_t LookLater(uint64_t maxmemory, uint64_t data, uint64_t after_us = DataLimit::kHalvingUs) {
    now_us_ += after_us;
    return Look(maxmemory, data);
  }

  uint64_t ForJournals() const { return limit_.bytes_for_journals() >> 20; }

  static constexpr uint64_t kNone = UINT64_MAX >> 20;
  uint64_t file_mb_ = 0;

 private:
  uint64_t now_us_ = 1'000'000'000;
  DataLimit limit_{[this] { return file_mb_ << 20; }};
};

TEST_F(DataLimitTest, CacheThatStartsAgainHasItsLimitAtOnce) {
  file_mb_ = 300;
  EXPECT_EQ(Look(100, 0), 100u);
  EXPECT_EQ(LookLater(100, 110), 100u);
}

TEST_F(DataLimitTest, FallsFromTheSizeOfLargeFiles) {
  file_mb_ = 100;
  EXPECT_EQ(Look(0, 0), 0u);
  EXPECT_EQ(Look(4, 0), 200u);
  EXPECT_EQ(Look(4, 4), 200u);
  for (const uint64_t expected : {100U, 50U, 25U, 16U, 16U}) EXPECT_EQ(LookLater(4, 4), expected);
}

TEST_F(DataLimitTest, WaitsForSlowEvictions) {
  EXPECT_EQ(Look(1024, 1024), 1024u);
  for (int i = 0; i < 5; ++i) EXPECT_EQ(LookLater(20, 300), 512u);
  EXPECT_EQ(LookLater(20, 20), 256u);
}

TEST_F(DataLimitTest, StaysForAWhileAfterItWasLowered) {
  EXPECT_EQ(Look(100, 0), 100u);
  EXPECT_EQ(LookLater(100, 0, DataLimit::kHalvingUs - 1), 100u);
  EXPECT_EQ(LookLater(20, 0, 1), 100u);
  EXPECT_EQ(LookLater(20, 0), 50u);
}

TEST_F(DataLimitTest, RisesAndEndsAtOnce) {
  EXPECT_EQ(Look(100, 100), 100u);
  EXPECT_EQ(ForJournals(), 100u);
  EXPECT_EQ(Look(1000, 100), 1000u);
  EXPECT_EQ(ForJournals(), 1000u);
  EXPECT_EQ(Look(0, 100), 0u);
  EXPECT_EQ(ForJournals(), kNone);
}

TEST_F(DataLimitTest, JournalsShrinkAfterTheEvictions) {
  file_mb_ = 400;
  for (const uint64_t counted : {0U, 200U}) Look(20, counted);
  EXPECT_EQ(ForJournals(), kNone);
  EXPECT_EQ(LookLater(20, 100), 400u);
  EXPECT_EQ(ForJournals(), kNone);
  for (const uint64_t expected : {200U, 100U, 50U, 25U, 20U}) {
    LookLater(20, 20);
    EXPECT_EQ(ForJournals(), expected);
  }
}

TEST_F(DataLimitTest, JournalsShrinkIfNothingCanBeEvicted) {
  Look(100, 300);
  EXPECT_EQ(ForJournals(), kNone);
  EXPECT_EQ(LookLater(100, 299), 256u);
  EXPECT_EQ(ForJournals(), 256u);
}

}  // namespace
}  // namespace orrery::server
