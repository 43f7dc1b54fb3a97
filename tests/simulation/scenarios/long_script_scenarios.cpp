// Scripts in one slot that outlast `busy-reply-threshold` (docs/internals/features.md).

#include <string>

#include "simulation/scenarios/long_work_scenario.h"

namespace orrery::simulation {
namespace {

class BusyScriptScenario : public LongWorkScenario {
 protected:
  static Options WithRests(uint64_t rest_us) {
    Options options = WithTinySteps();
    options.shard.rest_us_min = rest_us;
    options.shard.request_timeout_us = 5'000'000;
    return options;
  }

  explicit BusyScriptScenario(uint64_t rest_us = 2000) : LongWorkScenario(WithRests(rest_us)) {
    EXPECT_EQ(Await(Send(home(1), {"CONFIG", "SET", "busy-reply-threshold", "100"})), "+OK\r\n");
  }
  const Call* Start(const std::string& script) {
    const Call* call = Send(home(1), {"EVAL", "redis.call('SET', KEYS[1], 1) " + script, "1", key_});
    RunUntil([this] { return IsPaused(); });
    RunFor(kBusyUs);
    EXPECT_TRUE(IsPaused());
    return call;
  }
  bool IsPaused() { return ShardOf(home(0)).context().IsPaused(slot()); }
  uint64_t TimesReturned() const { return Times("batch does not fit one slot") - returned_before_; }

  static constexpr uint64_t kBusyUs = 600'000;
  static constexpr char kEndless[] = "while true do end";
  const std::string key_ = Key('a') + ":busy";
  const uint64_t returned_before_ = Times("batch does not fit one slot");
};

TEST_F(BusyScriptScenario, GoesOnInItsSlotWhileOthersAreRefused) {
  const Call* script = Start("for i = 1, 2e8 do end return 7");
  EXPECT_TRUE(Await(Send(home(2), {"GET", key_})).starts_with("-BUSY"));
  EXPECT_EQ(Await(script), ":7\r\n");
  EXPECT_EQ(TimesReturned(), 0u);
  EXPECT_EQ(Await(Send(home(2), {"GET", key_})), "$1\r\n1\r\n");
}

TEST_F(BusyScriptScenario, OthersWaitWithoutAnErrorForItsEvent) {
  const Call* script =
      Send(home(1),
           {"EVAL", "for i = 1, 6e7 do end for i = 1, 30 do redis.call('SADD', KEYS[1], i) end", "1", key_});
  const uint64_t ended = Times("script has ended after its budget");
  RunUntil([&] { return Times("script has ended after its budget") > ended; });
  EXPECT_EQ(Await(Send(home(0), {"SCARD", key_})), ":30\r\n");
  EXPECT_EQ(Await(script), "$-1\r\n");
}

TEST_F(BusyScriptScenario, IsKilledThroughItsEntryNodeAndChangesNothing) {
  const Call* script = Start(kEndless);
  EXPECT_EQ(Await(Send(home(1), {"SCRIPT", "KILL"})), "+OK\r\n");
  EXPECT_TRUE(Await(script).starts_with("-ERR Script killed by user"));
  EXPECT_EQ(Await(Send(home(2), {"GET", key_})), "$-1\r\n");
}

// Regression: each of them ran until it was busy, and the kills of other nodes waited for that.
TEST_F(BusyScriptScenario, RepeatsInItsSlotAreRefusedEvenIfTheKillComesEarly) {
  const Command endless = {"EVAL", kEndless, "1", key_};
  const Call* first = Send(home(1), endless);
  RunUntil([this] { return IsPaused(); });
  const Call* repeat = Send(home(1), endless);
  EXPECT_EQ(Await(Send(home(1), {"SCRIPT", "KILL"})), "+OK\r\n");
  EXPECT_TRUE(Await(first).starts_with("-ERR Script killed by user"));
  EXPECT_TRUE(Await(repeat).starts_with("-BUSY")) << Seen(*repeat);
}

TEST_F(BusyScriptScenario, EndsWithItsEntryNode) {
  Start(kEndless);
  Restart(home(1));
  RunUntil([this] { return !IsPaused(); });
  RunFor(kNoticedUs);
  EXPECT_EQ(Await(Send(home(2), {"GET", key_})), "$-1\r\n");
}

// Regression: the client got BUSY from the second coordinator, although the first had applied the write.
TEST_F(BusyScriptScenario, RepeatedWriteThatMeetsItHasAnUnknownOutcome) {
  const size_t first = home(0), second = home(1);
  const uint64_t events = ShardOf(first).stats().events_made;
  const Call* write = Send(home(2), {"SET", key_, "v"});
  while (ShardOf(first).stats().events_made == events) ASSERT_TRUE(cluster().Step());
  cluster().CrashNode(first, SIZE_MAX, 1000);
  const uint64_t repeated = Times("request tried elsewhere after its coordinator was lost");
  RunFor(50'000);
  const Call* script = Send(second, {"EVAL", kEndless, "1", key_});
  const std::string reply = Await(write);
  EXPECT_TRUE(reply.starts_with("-UNKNOWN")) << reply;
  EXPECT_GT(Times("request tried elsewhere after its coordinator was lost"), repeated);
  EXPECT_EQ(Await(Send(second, {"SCRIPT", "KILL"})), "+OK\r\n");
  EXPECT_TRUE(Await(script).starts_with("-ERR Script killed by user"));
}

class SlowBusyScriptScenario : public BusyScriptScenario {
 protected:
  SlowBusyScriptScenario() : BusyScriptScenario(50'000) {}
};

// As long work, it slows down the time limits of the whole cluster.
TEST_F(SlowBusyScriptScenario, GoesBackAfterAMinute) {
  Start(kEndless);
  const auto seconds = [this] { return cluster().scheduler().now_us() / 1'000'000; };
  const uint64_t begun = seconds();
  while (TimesReturned() == 0 && seconds() < begun + 70) ASSERT_TRUE(cluster().Step());
  EXPECT_GE(seconds(), begun + 59);
  EXPECT_LE(seconds(), begun + 62);
  Restart(home(1));
}

}  // namespace
}  // namespace orrery::simulation
