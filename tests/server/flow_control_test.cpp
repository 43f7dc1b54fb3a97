#include "server/clients/flow_control.h"

#include <gtest/gtest.h>

namespace orrery::server {
namespace {

constexpr size_t kMegabyte = size_t{1} << 20;

size_t SizeOf(const ReplyWindow& window) {
  size_t pending = 0;
  while (window.HasRoom(pending)) ++pending;
  return pending;
}

TEST(ReplyWindowTest, GrowsWithSmallRepliesAndShrinksAtOnceWithALargeOne) {
  ReplyWindow window;
  EXPECT_EQ(SizeOf(window), 16);
  for (int i = 0; i < 16; ++i) window.AdaptTo(5);
  EXPECT_GT(SizeOf(window), 100);
  for (int i = 0; i < 2000; ++i) window.AdaptTo(5);
  EXPECT_EQ(SizeOf(window), 1024);
  window.AdaptTo(100 * kMegabyte);
  EXPECT_EQ(SizeOf(window), 4);
  window.ForgetSizes();
  EXPECT_EQ(SizeOf(window), 16);
}

TEST(ReplyWindowTest, LargeRequestRunsAlone) {
  ReplyWindow window;
  window.OnStart({100 * kMegabyte, 3});
  EXPECT_FALSE(window.HasRoom(1));
  window.OnEnd({100 * kMegabyte, 3});
  EXPECT_TRUE(window.HasRoom(1));
}

TEST(ReplyWindowTest, FewRequestsWithManyElementsRunAtOnce) {
  constexpr RequestSize kThousandPairs = {.bytes = 20'000, .words = 2002};
  ReplyWindow window;
  while (window.HasRoom(window.in_flight())) window.OnStart(kThousandPairs);
  EXPECT_EQ(window.in_flight(), 4);
  window.OnEnd(kThousandPairs);
  EXPECT_TRUE(window.HasRoom(3));
  EXPECT_FALSE(window.IsHalfFree(3));
}

TEST(OutputThrottleTest, WaitsOnlyForAClientThatReads) {
  using enum OutputThrottle::Advice;
  OutputThrottle throttle;
  throttle.BeginCommands(2 * kMegabyte);
  EXPECT_EQ(throttle.Advise(2 * kMegabyte, 100, true), kWatchReader);
  EXPECT_EQ(throttle.Advise(2 * kMegabyte, 100, true), kWait);
  throttle.OnWatched(200);
  EXPECT_EQ(throttle.Advise(2 * kMegabyte, 200, true), kWatchReader);
  throttle.OnWatched(200);
  EXPECT_EQ(throttle.Advise(2 * kMegabyte, 200, true), kGoOn);
  EXPECT_EQ(throttle.Advise(2 * kMegabyte, 200, /*has_memory=*/false), kWait);
  EXPECT_EQ(throttle.Advise(3 * kMegabyte, 200, true), kYield);
  EXPECT_EQ(throttle.Advise(3 * kMegabyte, 200, true), kWait);
}

TEST(OutputLimitWatchTest, SoftLimitMustBeExceededWithoutABreak) {
  const OutputLimit limit{.hard_bytes = 4 * kMegabyte, .soft_bytes = kMegabyte, .soft_seconds = 2};
  OutputLimitWatch watch;
  EXPECT_FALSE(watch.IsExceeded(limit, kMegabyte, 1'000'000));
  EXPECT_FALSE(watch.IsExceeded(limit, kMegabyte - 1, 2'000'000));
  EXPECT_FALSE(watch.IsExceeded(limit, kMegabyte, 4'000'000));
  EXPECT_TRUE(watch.IsExceeded(limit, kMegabyte, 6'000'001));
  EXPECT_TRUE(OutputLimitWatch().IsExceeded(limit, 4 * kMegabyte, 1));
}

}  // namespace
}  // namespace orrery::server
