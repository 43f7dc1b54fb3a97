#include "server/process/memory_budget.h"

#include <gtest/gtest.h>

namespace orrery::server {
namespace {

constexpr uint64_t kMb = uint64_t{1} << 20;
constexpr MemoryBudget kBudget{{.rows = 600 * kMb, .blocks = 200 * kMb}, 128 * kMb, 32 * kMb};

TEST(CacheFitterTest, FullCachesMakeRoomInProportion) {
  const CacheBytes limits = CacheFitter().Fit(kBudget, kBudget.caches, 200 * kMb);
  EXPECT_EQ(limits.rows, 450 * kMb);
  EXPECT_EQ(limits.blocks, 150 * kMb);
}

TEST(CacheFitterTest, OneCacheUsesTheRoomThatTheOtherLeavesEmpty) {
  EXPECT_EQ(CacheFitter().Fit(kBudget, {.rows = 600 * kMb, .blocks = 50 * kMb}, 200 * kMb).rows, 550 * kMb);
  EXPECT_EQ(CacheFitter().Fit(kBudget, {.rows = kMb, .blocks = 200 * kMb}, 200 * kMb).blocks, 200 * kMb);
}

TEST(CacheFitterTest, HugeReplyTakesLittleAndGivesItBack) {
  CacheFitter fitter;
  EXPECT_GT(fitter.Fit(kBudget, kBudget.caches, 4000 * kMb).total(), 500 * kMb);
  for (int second = 0; second < 300; ++second) fitter.Fit(kBudget, kBudget.caches, 100 * kMb);
  EXPECT_EQ(fitter.Fit(kBudget, kBudget.caches, 100 * kMb).total(), 700 * kMb);
}

TEST(CacheFitterTest, SmallCachesKeepHalfOfTheirSettings) {
  const MemoryBudget small{{.rows = 8 * kMb, .blocks = 8 * kMb}, kMb, kMb};
  EXPECT_EQ(CacheFitter().Fit(small, small.caches, 100 * kMb).rows, 4 * kMb);
  EXPECT_EQ(CacheFitter().Fit({}, {}, 100 * kMb).total(), 0U);
}

}  // namespace
}  // namespace orrery::server
