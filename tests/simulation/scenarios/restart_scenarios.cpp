// Planned changes of a slot's coordinator, under load (docs/internals/cluster.md#changing-coordinators).

#include <gmock/gmock.h>

#include <map>
#include <set>

#include "orrery/base/marks.h"
#include "simulation/scenarios/scenario.h"
#include "simulation/transactions/batches.h"

namespace orrery::simulation {
namespace {

using replication::Rank;

class RestartScenario : public testing::Test, protected Scenario {
 protected:
  static Options WithCounters() {
    Options options = Sizes();
    options.whole_ring = false;
    options.slots = 2;
    options.heeds_broken_links = true;
    options.kinds = "br";
    options.keys_per_slot = 120;
    options.shard.request_timeout_us = 3'000'000;
    options.shard.backlog_bytes_max = 2'000;
    options.shard.merge_part_bytes = 1;
    return options;
  }

  RestartScenario() : Scenario(WithCounters()) {
    EXPECT_EQ(Do(first_, 'b', "INCR"), ":1\r\n");
    RunFor(3'000'000);
    Mark::ResetAll();
  }

  SimNode& node(size_t index) { return cluster().node(index); }
  uint64_t now_us() { return cluster().scheduler().now_us(); }
  Rank RankOf(size_t index) { return node(index).view().roles.RankOf(node(index).id()); }
  void SetStandby(size_t index, bool stands_by) {
    node(index).Run(0, [=, this] { node(index).control().SetZoneRules(1, stands_by ? "elsewhere" : ""); });
  }

  /// Sends increments through these nodes, without waiting for the replies.
  void Load(const std::vector<size_t>& entries, uint64_t duration_us, uint64_t pause_us = 1'000) {
    for (const uint64_t until_us = now_us() + duration_us; now_us() < until_us;) {
      for (const size_t entry : entries) calls_.push_back(Send(entry, 'b', "INCR"));
      cluster().scheduler().After(pause_us, [] {});
      RunFor(pause_us);
    }
  }
  /// Every increment has got its own number, in the order of its node, and in time.
  void ExpectExact(uint64_t wait_us_max) {
    std::set<int64_t> numbers;
    std::map<size_t, int64_t> last_of_entry;
    for (const Call* call : calls_) {
      ASSERT_THAT(Await(call), testing::StartsWith(":"));
      const int64_t number = NumberInReply(*call->reply);
      ASSERT_TRUE(numbers.insert(number).second) << number << " was given twice";
      ASSERT_LT(std::exchange(last_of_entry[call->entry], number), number) << "out of order";
      ASSERT_LE(call->replied_us - call->invoked_us, wait_us_max);
    }
  }
  void StopFirst() {
    node(first_).Shutdown();
    ExpectEnd();
  }
  void ExpectEnd() {
    RunFor(600'000);  // a sync may take 400 ms
    EXPECT_FALSE(node(first_).up());
  }

  const size_t first_ = home(0), second_ = home(1), third_ = home(2), outsider_ = away(0);
  const std::vector<size_t> others_ = {second_, third_, outsider_};
  std::vector<const Call*> calls_;
};

TEST_F(RestartScenario, StoppingCoordinatorIsNotNoticed) {
  cluster().network().SetSlow(outsider_, first_, 10'000);
  Load(others_, 20'000);
  node(first_).Shutdown();
  Load(others_, 80'000);
  ExpectEnd();
  ExpectExact(50'000);
  Settle();
}

TEST_F(RestartScenario, ReturningCoordinatorDoesNotOverlapItsStandIn) {
  StopFirst();
  cluster().network().SetSlow(outsider_, second_, 10'000);
  cluster().StartNode(first_);
  Load(others_, 3'000'000, 8'000);
  EXPECT_EQ(RankOf(first_), Rank::kReady);
  ExpectExact(50'000);
  Settle();
}

TEST_F(RestartScenario, CommandsKeepTheirOrderWhileTheRoleGoesBackAndForth) {
  for (const bool stands_by : {true, false, true, false}) {
    // Commands take longer to the old coordinator than to the new one.
    cluster().network().SetSlow(outsider_, first_, stands_by ? 5'000 : 0);
    cluster().network().SetSlow(outsider_, second_, stands_by ? 0 : 10'000);
    SetStandby(first_, stands_by);
    Load({first_, second_, outsider_}, 130'000, 2'000);
    EXPECT_EQ(RankOf(first_), stands_by ? Rank::kStandby : Rank::kReady);
  }
  ExpectExact(30'000);
  Settle();
}

TEST_F(RestartScenario, HomesWithoutALinkLeaveTheirSlotToTheThird) {
  Cut(first_, second_);
  RunFor(kNoticedUs);
  EXPECT_EQ(RankOf(first_), Rank::kHalfLinked);
  EXPECT_EQ(RankOf(second_), Rank::kHalfLinked);
  EXPECT_EQ(RankOf(third_), Rank::kReady);
  const std::vector<size_t> entries = {first_, second_, third_, outsider_};
  Load(entries, 200'000, 4'000);
  Cut(first_, second_, false);
  Load(entries, 3'000'000, 40'000);
  EXPECT_EQ(RankOf(first_), Rank::kHalfLinked);
  Load(entries, kNoticedUs, 40'000);
  EXPECT_EQ(RankOf(first_), Rank::kReady);
  ExpectExact(200'000);
  Settle();
}

TEST_F(RestartScenario, NoRankChangesWhenAllLoseTheSameNode) {
  Isolate({first_});
  RunFor(kNoticedUs);
  cluster().CrashNode(second_, SIZE_MAX, 1000);
  RunFor(kNoticedUs);
  EXPECT_EQ(Times("coordinators changed in order"), 0U);
  Settle();
}

TEST_F(RestartScenario, ReturningNodeTakesItsSlotsOnlyWhenItHasTheirData) {
  StopFirst();
  for (const std::string& key : cluster().KeysOf(slot())) {
    if (key[0] == 'b') Await(Send(second_, {"INCR", key}));
  }
  const auto clock_of = [this](size_t index) {
    return node(index).ShardOf(slot()).slots().At(slot()).clock();
  };
  // The fallback's hints would be quicker than the merge.
  Isolate({away(0), away(1)});
  RunFor(kNoticedUs);
  for (const size_t source : {second_, third_}) cluster().network().SetSlow(source, first_, 30'000);
  cluster().StartNode(first_);
  RunUntilTraced("rank as a coordinator is now: ready");
  EXPECT_TRUE(clock_of(first_).CoversAll(clock_of(second_)));
  EXPECT_GT(node(first_).ShardOf(slot()).stats().merges_done, 0U);
  Settle();
}

TEST_F(RestartScenario, ReadsDoNotWaitForAReturningHome) {
  StopFirst();
  cluster().StartNode(first_);
  while (!node(second_).ShardOf(slot()).context().InReach(node(first_).id())) ASSERT_TRUE(cluster().Step());
  cluster().network().SetSlow(first_, second_, 500'000);
  Load({second_}, 50'000, 10'000);
  ExpectExact(10'000);
  Settle();
}

TEST_F(RestartScenario, ReturningNodeWaitsForItsLinkToTheCoordinator) {
  StopFirst();
  cluster().SetBlocked(first_, second_, true);
  cluster().network().SetSlow(third_, second_, 50'000);
  cluster().StartNode(first_);
  Load({first_}, 400'000, 5'000);
  cluster().SetBlocked(first_, second_, false);
  Load({first_}, 400'000, 5'000);
  ExpectExact(1'000'000);
  Settle();
}

TEST_F(RestartScenario, TransactionKeepsItsHoldsWhileItsCoordinatorStops) {
  const std::string from = Key('r'), to = cluster().KeysOf(cluster().slots()[1])[1];
  cluster().network().SetSlow(outsider_, first_, 5'000);
  const Call* transfer = Send(outsider_, Multi({{"DECRBY", from, "5"}, {"INCRBY", to, "5"}}));
  RunFor(1'000);
  StopFirst();
  EXPECT_EQ(Await(transfer), "*2\r\n:-5\r\n:5\r\n");
  EXPECT_EQ(Times("transaction lost a hold") + Times("part applied after its hold was gone"), 0U);
  Settle();
}

TEST_F(RestartScenario, ClientsGoOnIfTheStoppingNodeCrashesInItsRound) {
  cluster().network().SetSlow(third_, first_, 40'000);
  node(first_).Shutdown();
  RunFor(10'000);
  Load(others_, 10'000);
  EXPECT_GT(Times("request waited for a change of coordinators"), 0U);
  cluster().CrashNode(first_, 0, 1'000);
  ExpectExact(50'000);
  Settle();
}

TEST_F(RestartScenario, NodeStopsAlthoughItsHeirCrashesInTheRound) {
  cluster().network().SetSlow(second_, first_, 40'000);
  node(first_).Shutdown();
  Load({}, 10'000);  // RunFor would go on until the next event, which may end the round
  Load({third_, outsider_}, 10'000);
  cluster().CrashNode(second_, SIZE_MAX, 1'000);
  ExpectExact(200'000);
  ExpectEnd();
  Settle();
}

TEST_F(RestartScenario, RoundsGrowUntilASlowNetworkFits) {
  cluster().network().SetSlow(outsider_, first_, 300'000);
  node(first_).Shutdown();
  Load({second_, third_}, 2'000'000, 20'000);
  EXPECT_GT(Times("change of coordinators called off"), 0U);
  ExpectEnd();
  ExpectExact(500'000);
  Settle();
}

TEST(SlowRoundScenario, RoundsStayShortBehindALongCommand) {
  Options options = Scenario::Sizes();
  options.nodes = 3;
  options.loops = 1;
  options.shard.rows_between_breaks = 1;
  Scenario s(options);
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(s.home(0), 'm', "SADD", {"0"}), ":1\r\n");
  std::vector<std::string> members(20'000);
  for (size_t i = 0; i < members.size(); ++i) members[i] = std::to_string(i);
  const Call* long_read = s.Send(s.home(1), 'm', "SMISMEMBER", members);
  SimNode &stopping = s.cluster().node(s.home(0)), &other = s.cluster().node(s.home(2));
  while (!stopping.ShardOf(s.slot()).context().IsPaused(s.slot())) ASSERT_TRUE(s.cluster().Step());
  const uint64_t called_off = Times("change of coordinators called off");
  stopping.Shutdown();
  uint64_t pause_us = 0, longest_pause_us = 0;
  // Turns take almost no time here, so the coordinator gets only a sliver of it.
  while (!long_read->reply && !long_read->given_up && s.cluster().failure().empty()) {
    const uint64_t begun_us = s.cluster().scheduler().now_us();
    s.cluster().PauseNode(s.home(0));
    s.RunFor(20'000);
    s.cluster().ResumeNode(s.home(0));
    s.RunFor(100);
    const bool is_paused = other.view().roles.pause != replication::Pause::kNone;
    pause_us = is_paused ? pause_us + s.cluster().scheduler().now_us() - begun_us : 0;
    longest_pause_us = std::max(longest_pause_us, pause_us);
  }
  EXPECT_THAT(s.Await(long_read), testing::StartsWith("*20000"));
  EXPECT_GE(Times("change of coordinators called off") - called_off, 5U);
  EXPECT_LT(longest_pause_us, 250'000U);
  s.Settle();
}

TEST_F(RestartScenario, RoundThatNeverEndsDoesNotHoldClientsForEver) {
  const std::string about_to_stop = {static_cast<char>(replication::ControlKind::kStanding), 0, 3, 99, 0};
  node(outsider_).Run(0, [&] { node(outsider_).control().OnMessage(node(first_).id(), about_to_stop); });
  RunFor(10'000);
  EXPECT_EQ(Do(outsider_, 'b', "INCR"), ":2\r\n");
  EXPECT_GT(Times("request waited for a change of coordinators"), 0U);
  Settle();
}

}  // namespace
}  // namespace orrery::simulation
