#include "orrery/runtime/side_thread.h"

#include <gtest/gtest.h>

#include <atomic>
#include <thread>

namespace orrery::runtime {
namespace {

TEST(SideThreadTest, ShortStepsStayOnTheirThreadAndNeedNoOther) {
  constexpr uint64_t kHourUs = 3'600'000'000;
  SideThread side;
  for (int i = 0; i < 1000; ++i) {
    std::thread::id ran_on;
    side.Attend([&] { ran_on = std::this_thread::get_id(); }, kHourUs, [](bool) { ADD_FAILURE(); });
    EXPECT_EQ(ran_on, std::this_thread::get_id());
  }
}

// Before each step, the side thread has just begun, is asleep, or waits for a much later time.
TEST(SideThreadTest, CallsTheOtherFunctionDuringEachLongStep) {
  SideThread side;
  for (const uint64_t earlier_us : {0, 1, 1, 2'000'000'000, 1}) {
    if (earlier_us > 0) side.Attend([] {}, earlier_us, [](bool) {});
    std::atomic<int> signs = 0;
    std::thread::id signed_on;
    const auto wait_for_signs = [&] {
      while (signs < 5) std::this_thread::yield();
    };
    side.Attend(wait_for_signs, 100, [&](bool) {
      signed_on = std::this_thread::get_id();
      ++signs;
    });
    EXPECT_NE(signed_on, std::this_thread::get_id());
  }
}

TEST(SideThreadTest, ReturnsOnlyAfterTheOtherFunction) {
  SideThread side;
  std::atomic<bool> has_begun = false, is_step_done = false;
  bool has_ended = false;
  const auto step = [&] {
    has_begun.wait(false);
    is_step_done = true;
  };
  side.Attend(step, 100, [&](bool) {
    has_begun = true;
    has_begun.notify_one();
    for (int late = 0; late < 1000; late += is_step_done ? 1 : 0) std::this_thread::yield();
    has_ended = true;
  });
  EXPECT_TRUE(has_ended);
}

TEST(SideThreadTest, TellsAStepThatComputesFromOneThatWaits) {
  SideThread side;
  std::atomic<bool> was_seen = false;
  const auto spin = [&] {
    while (!was_seen) continue;
  };
  side.Attend(spin, 5000, [&](bool is_computing) { was_seen = was_seen || is_computing; });

  was_seen = false;
  int idle_calls = 0;
  side.Attend([&] { was_seen.wait(false); }, 5000,
              [&](bool is_computing) {
                idle_calls = is_computing ? 0 : idle_calls + 1;
                if (idle_calls < 3) return;
                was_seen = true;
                was_seen.notify_one();
              });
  EXPECT_GE(idle_calls, 3);
}

TEST(SideThreadTest, CanBeDestroyedWithoutBeingUsed) {
  SideThread side;
}

}  // namespace
}  // namespace orrery::runtime
