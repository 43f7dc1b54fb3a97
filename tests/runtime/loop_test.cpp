#include "orrery/runtime/uv/loop.h"

#include <gtest/gtest.h>

#include <csignal>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "orrery/runtime/uv/loop_thread.h"
#include "orrery/runtime/uv/termination.h"
#include "runtime/loop_driver.h"
#include "runtime/uv/loop_impl.h"

namespace orrery::runtime {
namespace {

TEST(UvLoopTest, RunsPostedTasksInOrderAndNotInsidePost) {
  UvLoop loop;
  std::string order;
  loop.Post([&] {
    loop.Post([&] { order += 'c'; });
    order += 'a';
  });
  loop.Post([&] { order += 'b'; });
  EXPECT_EQ(order, "");
  ASSERT_REACHED(loop, order.size() == 3);
  EXPECT_EQ(order, "abc");
}

TEST(UvLoopTest, KeepsTheOrderOfEachPostingThread) {
  constexpr int kThreads = 4;
  constexpr int kTasks = 5000;
  UvLoop loop;
  std::vector<int> next(kThreads);
  int disorder = 0;
  std::vector<std::thread> threads;
  for (int t = 0; t < kThreads; ++t) {
    threads.emplace_back([&, t] {
      for (int i = 0; i < kTasks; ++i) {
        loop.Post([&, t, i] { disorder += next[t]++ != i; });
      }
    });
  }
  EXPECT_TRUE(RunUntil(loop, [&] { return next == std::vector<int>(kThreads, kTasks); }));
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(disorder, 0);
}

TEST(UvLoopTest, ATaskThatPostsItselfLetsTurnsEndAndOtherThreadsIn) {
  UvLoop loop;
  int tasks = 0, turns = 0;
  std::jthread stopper;
  loop.OnTurnEnd([&] { ++turns; });
  const std::function<void()> again = [&] {
    if (++tasks == 100) stopper = std::jthread([&] { loop.Post([&] { loop.Stop(); }); });
    loop.Post(again);
  };
  loop.Post(again);
  loop.Run();
  EXPECT_GE(tasks, 100);
  EXPECT_GE(turns, tasks / 2);
}

// Visits, tasks and timers all change one plain counter. The thread sanitizer watches this test, too.
TEST(UvLoopTest, VisitorsComeOnlyBetweenTurns) {
  constexpr int kRounds = 2000;
  UvLoop host;
  int count = 0;
  bool is_in_turn = false;
  const auto work = [&] {
    is_in_turn = true;
    ++count;
  };
  host.OnTurnEnd([&] { is_in_turn = false; });
  std::jthread thread([&] { host.Run(); });
  int visits = 0;
  bool is_all_done = false;
  const auto visit = [&] {
    EXPECT_FALSE(is_in_turn);
    is_all_done = ++count == ++visits + 2 * kRounds;
  };
  const uint64_t deadline_us = host.MonotonicUs() + 120'000'000;
  const auto visit_until = [&](const auto& is_done) {
    while (!is_done() && host.MonotonicUs() < deadline_us) {
      std::this_thread::yield();
      host.TryVisit(visit);
    }
  };
  for (int round = 0; round < kRounds; ++round) {
    host.TryVisit(visit);
    host.Post([&, round] {
      work();
      host.After(round % 100, work);
    });
    visit_until([&, before = visits] { return visits > before; });
  }
  visit_until([&] { return is_all_done; });  // only the timers wake the loop now
  EXPECT_TRUE(is_all_done);
  host.Stop();
}

TEST(UvLoopTest, StopsFromAnotherThreadAndRunsAgain) {
  UvLoop loop;
  for (int round = 0; round < 3; ++round) {
    std::thread stopper([&] { loop.Stop(); });
    loop.Run();
    stopper.join();
  }
  int ran = 0;
  loop.Post([&] {
    ++ran;
    loop.Stop();
  });
  loop.Run();
  EXPECT_EQ(ran, 1);
}

TEST(UvLoopTest, FiresTimersByDeadlineAndNeverEarly) {
  UvLoop loop;
  std::vector<int> fired;
  const uint64_t start = loop.MonotonicUs();
  uint64_t elapsed = 0;
  loop.After(9'000, [&] {
    fired.push_back(9);
    elapsed = loop.MonotonicUs() - start;
  });
  // Unlike After, this does not read the clock again, so a stall cannot change the order.
  loop.impl().timers.Add(start + 3'500, [&] { fired.push_back(3); });
  loop.impl().timers.Add(start, [&] { fired.push_back(0); });
  EXPECT_TRUE(fired.empty());
  ASSERT_REACHED(loop, fired.size() == 3);
  EXPECT_EQ(fired, (std::vector<int>{0, 3, 9}));
  EXPECT_GE(elapsed, 9'000u);
}

TEST(UvLoopTest, OneTurnDoesNotSleepAfterATimerThatWasDueBeforeIt) {
  UvLoop loop;
  bool fired = false;
  loop.After(1'000, [&] { fired = true; });
  const uint64_t late_us = loop.MonotonicUs() + 5'000;
  loop.Post([] {});
  loop.RunTurn();  // sets libuv's timer
  while (loop.MonotonicUs() < late_us) std::this_thread::yield();
  ASSERT_REACHED(loop, fired);
}

TEST(UvLoopTest, CancelledTimersNeverFireEvenIfTheyAreDue) {
  UvLoop loop;
  bool done = false;
  bool wrong = false;
  TimerId second = kNoTimer;
  loop.After(1'000, [&] { loop.Cancel(second); });
  second = loop.After(1'000, [&] { wrong = true; });
  loop.Cancel(loop.After(500, [&] { wrong = true; }));
  loop.After(3'000, [&] { done = true; });
  ASSERT_REACHED(loop, done);
  EXPECT_FALSE(wrong);
}

TEST(UvLoopTest, RecentTimeLastsForOneTaskOrCallback) {
  UvLoop loop;
  int steps = 0;
  const auto step = [&] {
    const uint64_t begun_us = loop.MonotonicUs(), recent_us = loop.RecentUs();
    EXPECT_GE(recent_us, begun_us);
    while (loop.MonotonicUs() == recent_us) continue;
    EXPECT_EQ(loop.RecentUs(), recent_us);
    ++steps;
  };
  loop.Post(step);
  loop.Post(step);
  loop.OnTurnEnd(step);
  loop.RunTurn();
  EXPECT_GE(steps, 3);
}

TEST(UvLoopTest, EndsATurnOnceForAllOfItsTasks) {
  UvLoop loop;
  int tasks = 0;
  std::vector<int> tasks_at_end;
  loop.OnTurnEnd([&] { tasks_at_end.push_back(tasks); });
  for (int i = 0; i < 10; ++i) loop.Post([&] { ++tasks; });
  ASSERT_REACHED(loop, tasks == 10 && !tasks_at_end.empty());
  EXPECT_EQ(tasks_at_end, (std::vector<int>{10}));
}

TEST(UvLoopTest, EndsTheTurnInWhichATimerFiredBeforeItSleepsAgain) {
  UvLoop loop;
  int ends = 0;
  bool fired = false;
  loop.OnTurnEnd([&] { ++ends; });
  loop.After(1'000, [&] {
    fired = true;
    loop.Stop();
  });
  loop.Run();
  EXPECT_TRUE(fired);
  EXPECT_EQ(ends, 1);
}

TEST(UvLoopTest, CallsTurnEndCallbacksInOrderAndAllowsTheirRemoval) {
  UvLoop loop;
  std::string order;
  TurnEndId self = 0;
  TurnEndId last = 0;
  loop.OnTurnEnd([&] { order += 'a'; });
  self = loop.OnTurnEnd([&] {
    order += 'b';
    loop.RemoveTurnEnd(self);
    loop.RemoveTurnEnd(last);
    for (int i = 0; i < 20; ++i) loop.OnTurnEnd([&] { order += 'd'; });
  });
  last = loop.OnTurnEnd([&] { order += 'c'; });
  loop.Post([] {});
  ASSERT_REACHED(loop, order.size() == 22);
  EXPECT_EQ(order, "ab" + std::string(20, 'd'));
  bool again = false;
  loop.Post([&] { again = true; });
  order.clear();
  ASSERT_REACHED(loop, again && order.size() == 21);
  EXPECT_EQ(order, "a" + std::string(20, 'd'));
}

struct CountedOutput final : Flushable {
  explicit CountedOutput(bool waits) : may_wait(waits) {}
  void Flush() override {
    ++flushes;
    if (after_flush) after_flush();
  }
  int TurnsToWait() const override { return may_wait ? 3 : 0; }

  const bool may_wait;
  int flushes = 0;
  std::function<void()> after_flush;
};

TEST(UvLoopTest, OutputThatMayWaitLeavesOnceEveryFewTurns) {
  constexpr int kTurns = 40;
  UvLoop loop;
  CountedOutput patient(true);
  CountedOutput hasty(false);
  int turn = 0;
  std::function<void()> write = [&] {
    loop.impl().FlushLater(patient);
    loop.impl().FlushLater(hasty);
    ++turn < kTurns ? loop.Post(write) : loop.Stop();
  };
  loop.Post(write);
  loop.Run();
  EXPECT_EQ(hasty.flushes, kTurns);
  // The output of a turn leaves together with that of up to three more turns.
  EXPECT_GE(patient.flushes, kTurns / 4 - 1);
  EXPECT_LE(patient.flushes, kTurns / 4 + 1);
}

TEST(UvLoopTest, WaitingOutputLeavesBeforeTheLoopSleeps) {
  UvLoop loop;
  CountedOutput output(true);
  output.after_flush = [&] { loop.Stop(); };
  bool has_slept = false;
  loop.Post([&] { loop.impl().FlushLater(output); });
  loop.After(kHangUs, [&] { has_slept = true; });  // nothing else would wake the loop
  loop.Run();
  EXPECT_FALSE(has_slept);
  EXPECT_EQ(output.flushes, 1);
}

TEST(UvLoopTest, WaitingOutputCanBeForgotten) {
  UvLoop loop;
  CountedOutput kept(true);
  auto gone = std::make_unique<CountedOutput>(true);
  loop.Post([&] {
    loop.impl().FlushLater(*gone);
    loop.impl().FlushLater(kept);
    loop.Post([&] {
      loop.impl().ForgetFlush(*gone);
      gone.reset();
    });
  });
  ASSERT_REACHED(loop, kept.flushes == 1);
  EXPECT_EQ(gone, nullptr);
}

TEST(UvLoopTest, WaitingOutputLeavesWhenTheLoopStops) {
  UvLoop loop;
  CountedOutput output(true);
  loop.Post([&] {
    loop.impl().FlushLater(output);
    loop.Stop();
  });
  loop.Run();
  EXPECT_EQ(output.flushes, 1);
}

TEST(UvLoopTest, SigtermThatOneLoopMissedReachesTheNextAndSigpipeIsIgnored) {
  int calls = 0;
  {
    UvLoop ending;
    ending.OnTerminate([&] { ++calls; });
    std::raise(SIGPIPE);
    EXPECT_FALSE(WasToldToTerminate());
    std::raise(SIGTERM);
  }
  EXPECT_TRUE(WasToldToTerminate());
  UvLoop next;
  next.OnTerminate([&] { ++calls; });
  ASSERT_REACHED(next, calls == 1);
  next.Post([] {});
  next.RunTurn();
  EXPECT_EQ(calls, 1);
}

TEST(UvLoopTest, DropsWaitingTasksAndCallbacksWhenDestroyed) {
  auto held = std::make_shared<int>(0);
  {
    UvLoop loop;
    loop.Post([held] { ++*held; });
    loop.After(0, [held] { ++*held; });
    loop.OnTurnEnd([held] { ++*held; });
  }
  EXPECT_EQ(*held, 0);
  EXPECT_EQ(held.use_count(), 1);
}

TEST(LoopThreadTest, RunsCallsOnItsThread) {
  LoopThread thread;
  thread.Start();
  std::thread::id where;
  thread.Call([&] { where = std::this_thread::get_id(); });
  EXPECT_NE(where, std::this_thread::get_id());
  EXPECT_NE(where, std::thread::id());
  thread.Stop();
  thread.Stop();
}

}  // namespace
}  // namespace orrery::runtime
