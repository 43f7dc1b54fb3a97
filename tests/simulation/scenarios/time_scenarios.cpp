// Time stands still for a transaction and for a command over several slots (docs/internals/features.md).

#include "orrery/base/marks.h"
#include "simulation/scenarios/scenario.h"
#include "simulation/transactions/batches.h"

namespace orrery::simulation {
namespace {

/// The entry node and the coordinators of the two keys are three different nodes.
class TimeScenario : public testing::Test, protected Scenario {
 protected:
  static Options WithExpiringKeys() {
    Options options = WithHomeReads();
    options.transfer = true;
    options.whole_ring = false;
    options.slots = 40;
    options.kinds = "e";
    options.keys_per_slot = 2;
    options.shard.takes_guesses = false;
    return options;
  }

  TimeScenario() : Scenario(WithExpiringKeys()), entry_(home(1)), a_(Key('e')) {
    for (const SlotId candidate : cluster().slots()) {
      const size_t coordinator = cluster().IndexOf(cluster().Homes(candidate)[0]);
      if (coordinator == home(0) || coordinator == entry_) continue;
      coordinator_of_b_ = coordinator;
      b_ = cluster().KeysOf(candidate)[0];
      neighbour_of_b_ = cluster().KeysOf(candidate)[1];
    }
  }

  void SetUp() override {
    ASSERT_FALSE(b_.empty());
    ASSERT_EQ(Ask({"MSET", a_, "1", b_, "1"}), "+OK\r\n");
    RunFor(3'000'000);
    Mark::ResetAll();
  }

  std::string Ask(Command command) { return Await(Send(entry_, std::move(command))); }
  uint64_t NowMs() { return cluster().node(entry_).clock().WallMs(); }
  void Skew(size_t node, int64_t ms) { cluster().node(node).clock().SetOffset(ms); }
  void ExpireIn(uint64_t ms, const std::vector<std::string>& keys) {
    const std::string deadline = std::to_string(NowMs() + ms);
    for (const std::string& key : keys) EXPECT_EQ(Ask({"SET", key, "1", "PXAT", deadline}), "+OK\r\n");
  }
  /// Takes more than a second between its two keys, so the sweeper visits every slot meanwhile.
  std::string SlowlyCheckBoth() {
    return Ask({"EVAL",
                "local a = redis.call('EXISTS', ARGV[1]) for i = 1, 1400 do redis.call('TYPE', ARGV[1]) end "
                "return a + redis.call('EXISTS', ARGV[2])",
                "0", a_, b_});
  }
  static uint64_t LateRequests() { return Times("request too late for its instant"); }

  size_t entry_, coordinator_of_b_ = 0;
  std::string a_, b_, neighbour_of_b_;
};

TEST_F(TimeScenario, SkewedCoordinatorsSetTheSameDeadline) {
  Skew(home(0), -2000);
  Skew(coordinator_of_b_, 3000);
  EXPECT_EQ(Ask({"EVAL",
                 "local time = redis.call('TIME') local now = time[1] * 1000 + math.floor(time[2] / 1000) "
                 "local left = {} for i, key in ipairs(ARGV) do redis.call('SET', key, 1, 'PX', 9000) "
                 "left[i] = redis.call('PEXPIRETIME', key) - now end "
                 "return {left[1], left[2], redis.call('PTTL', ARGV[1])}",
                 "0", a_, b_}),
            "*3\r\n:9000\r\n:9000\r\n:9000\r\n");
  Settle();
}

TEST_F(TimeScenario, KeysWithOneDeadlineVanishTogetherThoughOneIsPurgedEarly) {
  Skew(coordinator_of_b_, 3000);
  ExpireIn(4000, {a_, b_});
  std::set<std::string> seen;
  for (int round = 0; round < 50; ++round) {
    RunFor(100'000);
    seen.insert(Ask({"EXISTS", a_, b_}));
    seen.insert(Ask(Multi({{"EXISTS", a_}, {"EXISTS", b_}})));
  }
  EXPECT_EQ(seen, (std::set<std::string>{":2\r\n", ":0\r\n", "*2\r\n:1\r\n:1\r\n", "*2\r\n:0\r\n:0\r\n"}));
  EXPECT_GT(LateRequests(), 0U);
  Settle();
}

TEST_F(TimeScenario, ScriptStartsAgainIfItsNextKeyIsPurgedUnderIt) {
  ExpireIn(100, {a_, b_});
  EXPECT_EQ(SlowlyCheckBoth(), ":0\r\n");
  EXPECT_EQ(LateRequests(), 1U);
  Settle();
}

TEST_F(TimeScenario, ScriptGoesOnIfOtherKeysArePurged) {
  ExpireIn(100, {neighbour_of_b_});
  EXPECT_EQ(SlowlyCheckBoth(), ":2\r\n");
  EXPECT_GT(Times("expired rows are purged"), 0U);
  EXPECT_EQ(LateRequests(), 0U);
  Settle();
}

// The entry node is a home of the first key.
TEST_F(TimeScenario, HomeDoesNotReadAtAnInstantBeforeAPurge) {
  ExpireIn(1000, {a_, b_});
  Skew(home(0), 900);
  RunFor(500'000);
  ASSERT_GT(Times("expired rows are purged"), 0U);
  EXPECT_EQ(Ask({"EXISTS", a_, b_}), ":0\r\n");
  Settle();
}

TEST_F(TimeScenario, HomeLeavesAnExpiredKeyToItsCoordinator) {
  ExpireIn(500, {a_});
  cluster().node(home(0)).ShardOf(slot()).SetActiveExpiry(false);
  Skew(home(0), 900);
  ASSERT_EQ(Ask({"GET", a_}), "$-1\r\n");
  EXPECT_EQ(Ask(Multi({{"EXISTS", b_}, {"PERSIST", a_}})), "*2\r\n:1\r\n:0\r\n");
  cluster().node(home(0)).ShardOf(slot()).SetActiveExpiry(true);
  Settle();
}

TEST_F(TimeScenario, TransactionDoesNotReviveAKeyThatAClientHasSeenExpired) {
  ExpireIn(1000, {b_});
  Skew(coordinator_of_b_, 3000);
  ASSERT_EQ(Ask({"GET", b_}), "$-1\r\n");
  EXPECT_EQ(Ask(Multi({{"EXISTS", a_}, {"PERSIST", b_}})), "*2\r\n:1\r\n:0\r\n");
  Settle();
}

TEST_F(TimeScenario, EntryNodeWithAWrongClockShiftsNoExpiry) {
  ExpireIn(15'000, {a_, b_});
  Skew(entry_, 20'000);
  EXPECT_EQ(Ask({"EXISTS", a_, b_}), ":2\r\n");
  EXPECT_EQ(Ask(Multi({{"EXISTS", a_}, {"EXISTS", b_}})), "*2\r\n:1\r\n:1\r\n");
  Skew(entry_, -20'000);
  EXPECT_EQ(Ask(Multi({{"PEXPIRE", a_, "9000"}, {"PEXPIRE", b_, "9000"}})), "*2\r\n:1\r\n:1\r\n");
  EXPECT_EQ(Ask({"GET", b_}), "$1\r\n1\r\n");
}

// Regression: the slot kept the wrong time, so the side with more writes won every conflict for a day.
TEST_F(TimeScenario, BriefStepOfAClockSpoilsNoLaterConflict) {
  Skew(home(0), 86'400'000);
  EXPECT_EQ(Ask({"SET", a_, "stepped"}), "+OK\r\n");
  Skew(home(0), 0);
  Isolate({home(0), home(2)});
  RunFor(kNoticedUs);
  for (int i = 0; i < 100; ++i) EXPECT_EQ(Await(Send(home(0), {"SET", a_, "old"})), "+OK\r\n");
  RunFor(1'000'000);
  EXPECT_EQ(Ask({"SET", a_, "new"}), "+OK\r\n");
  Isolate({home(0), home(2)}, false);
  Settle();
  EXPECT_EQ(Ask({"GET", a_}), "$3\r\nnew\r\n");
}

TEST_F(TimeScenario, EntryNodeWithAFarOffClockExpiresNothing) {
  ExpireIn(60'000, {a_, b_});
  Skew(entry_, 3'600'000);
  EXPECT_EQ(Ask({"EXISTS", a_, b_}), ":2\r\n");
  EXPECT_EQ(Ask(Multi({{"EXISTS", a_}, {"EXISTS", b_}})), "*2\r\n:1\r\n:1\r\n");
}

}  // namespace
}  // namespace orrery::simulation
