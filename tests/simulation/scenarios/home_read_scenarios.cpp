// Reads that run on the copy of their entry node (docs/internals/replication.md, home reads).

#include <array>
#include <string>
#include <vector>

#include "simulation/scenarios/long_work_scenario.h"
#include "simulation/scenarios/scenario.h"

namespace orrery::simulation {
namespace {

/// Clients read through home(1). A value of 20 KB takes many round trips, and short messages pass it.
class HomeReadScenario : public testing::Test, protected Scenario {
 protected:
  static Options WithTinyPieces() {
    Options options = WithHomeReads();
    options.shard.pieces = {200, 100, 1};
    options.shard.pieces.piece_bytes_min = 100;
    return options;
  }

  explicit HomeReadScenario(const Options& options = WithTinyPieces()) : Scenario(options) {
    EXPECT_EQ(Do(home(0), 'c', "SET", {"old"}), "+OK\r\n");
    RunFor(3'000'000);
  }
  const replication::ShardStats& stats() { return cluster().node(home(1)).ShardOf(slot()).stats(); }
  std::string Read(const std::string& command) { return Do(home(1), 'c', command); }
  void AddMembers() {
    EXPECT_EQ(Await(Send(home(0), WithMembers("SADD", Key('m'), 300))), ":300\r\n");
    RunFor(1'000'000);
  }

  const std::string large_ = std::string(20'000, 'x');
};

TEST_F(HomeReadScenario, ReadIsNotForwarded) {
  const uint64_t forwarded = stats().forwarded;
  EXPECT_EQ(Read("GET"), "$3\r\nold\r\n");
  EXPECT_EQ(Do(home(2), 'c', "SET", {"new"}), "+OK\r\n");
  EXPECT_EQ(Read("GET"), "$3\r\nnew\r\n");
  EXPECT_EQ(stats().home_reads, 2U);
  EXPECT_EQ(stats().forwarded, forwarded);
  Settle();
}

TEST_F(HomeReadScenario, CopyThatLacksAnEventIsNotRead) {
  cluster().network().SetSlow(home(0), home(1), 5'000);
  EXPECT_EQ(Do(home(0), 'c', "SET", {large_}), "+OK\r\n");
  EXPECT_EQ(Read("STRLEN"), ":20000\r\n");
  EXPECT_EQ(stats().home_reads, 0U);
  Settle();
}

// If the coordinator were lost, the value would come back from home(2).
TEST_F(HomeReadScenario, EqualRowsDoNotProveThatARemovalHasTwoCopies) {
  EXPECT_EQ(Do(home(0), 'c', "DEL"), ":1\r\n");
  cluster().network().SetSlow(home(0), home(1), 5'000);
  EXPECT_EQ(Do(home(0), 'c', "SET", {large_}), "+OK\r\n");
  cluster().network().SetSlow(home(0), home(2), 100'000);
  Send(home(0), 'c', "DEL");
  RunUntilTraced(" makes ");
  const Call* read = Send(home(1), 'c', "EXISTS");
  EXPECT_EQ(Await(read), ":0\r\n");
  EXPECT_GE(read->replied_us, read->invoked_us + 50'000);
  Settle();
}

TEST_F(HomeReadScenario, ReadDoesNotOvertakeAWrite) {
  Send(home(1), 'c', "SET", {large_});
  EXPECT_EQ(Read("STRLEN"), ":20000\r\n");
  Settle();
}

// The first read is too long for a home read, and takes many round trips to arrive.
TEST_F(HomeReadScenario, ReadDoesNotOvertakeAForwardedRead) {
  const Call* first = Send(home(1), 'm', "SMISMEMBER", {"new", large_});
  const Call* second = Send(home(1), 'm', "SISMEMBER", {"new"});
  RunFor(20'000);
  EXPECT_EQ(Do(home(0), 'm', "SADD", {"new"}), ":1\r\n");
  EXPECT_EQ(Await(first), "*2\r\n:1\r\n:0\r\n");
  EXPECT_EQ(Await(second), ":1\r\n");
  Settle();
}

TEST_F(HomeReadScenario, ReadsThatOverlapReturnToTheirHomeAfterAWrite) {
  Send(home(1), 'c', "SET", {"new"});
  std::vector<const Call*> reads;
  for (int i = 0; i < 100; ++i, RunFor(100)) reads.push_back(Send(home(1), 'c', "GET"));
  for (const Call* read : reads) EXPECT_EQ(Await(read), "$3\r\nnew\r\n");
  EXPECT_GT(stats().home_reads, 50U);
  Settle();
}

// The read is too long for a home read, which would show only after the grant.
TEST_F(HomeReadScenario, WriteDoesNotOvertakeARead) {
  AddMembers();
  const Call* read = Send(home(1), 'm', "SMEMBERS");
  EXPECT_EQ(Do(home(1), 'm', "SADD", {"new"}), ":1\r\n");
  EXPECT_TRUE(Await(read).starts_with("*300\r\n"));
  Settle();
}

TEST_F(HomeReadScenario, ReadDoesNotUseAGrantThatIsOlder) {
  cluster().network().SetSlow(home(0), home(1), 30'000);
  const Call* first = Send(home(1), 'c', "GET");
  RunUntilTraced("read ask");
  EXPECT_EQ(Do(home(2), 'c', "SET", {"new"}), "+OK\r\n");
  ASSERT_FALSE(first->reply);
  EXPECT_EQ(Read("GET"), "$3\r\nnew\r\n");
  EXPECT_EQ(Await(first), "$3\r\nold\r\n");
  Settle();
}

TEST_F(HomeReadScenario, ReadWaitsForTheHoldOfATransaction) {
  const char* const script =
      "redis.call('SET', ARGV[1], 'new') for i = 1, 50 do redis.call('TYPE', i) end return 1";
  const Call* transaction = Send(away(0), {"EVAL", script, "0", Key('c')});
  const auto& holds = cluster().node(home(0)).ShardOf(slot()).coordinator().holds();
  while (!holds.IsHeld(slot())) ASSERT_TRUE(!transaction->reply && cluster().Step());
  EXPECT_EQ(Read("GET"), "$3\r\nnew\r\n");
  Settle();
}

TEST_F(HomeReadScenario, ClockOfTheCoordinatorCounts) {
  EXPECT_EQ(Do(home(0), 'c', "EXPIRE", {"1000"}), ":1\r\n");
  cluster().node(home(1)).clock().SetOffset(-3000);
  EXPECT_EQ(Read("TTL"), ":1000\r\n");
  EXPECT_EQ(stats().home_reads, 1U);
  EXPECT_EQ(Do(home(0), 'c', "SET", {"new"}), "+OK\r\n");
  Settle();
}

TEST_F(HomeReadScenario, LongReadIsForwardedAndItsSlotIsLeftOutForAWhile) {
  AddMembers();
  EXPECT_TRUE(Do(home(1), 'm', "SMEMBERS").starts_with("*300\r\n"));
  EXPECT_EQ(Read("GET"), "$3\r\nold\r\n");
  EXPECT_EQ(stats().home_reads, 0U);
  RunFor(3'000'000);
  EXPECT_EQ(Read("GET"), "$3\r\nold\r\n");
  EXPECT_EQ(stats().home_reads, 1U);
  Settle();
}

class ImpatientHomeReadScenario : public HomeReadScenario {
 protected:
  static Options WithShortTimeout() {
    Options options = WithHomeReads();
    options.shard.request_timeout_us = 800'000;
    return options;
  }

  ImpatientHomeReadScenario() : HomeReadScenario(WithShortTimeout()) {}
};

TEST_F(ImpatientHomeReadScenario, ReadIsForwardedIfItsGrantIsOverdue) {
  cluster().network().SetSlow(home(0), home(1), 300'000);
  const uint64_t forwarded = stats().forwarded;
  EXPECT_EQ(Read("GET"), "$3\r\nold\r\n");
  EXPECT_EQ(stats().forwarded, forwarded + 1);
  Settle();
}

TEST(LargeElementScenario, ItsSlotIsLeftToTheCoordinator) {
  Scenario s(Scenario::WithHomeReads());
  const std::string key = s.Key('c') + ":hash";
  const auto& stats = s.cluster().node(s.home(1)).ShardOf(s.slot()).stats();
  for (const size_t bytes : {100, 1'100'000}) {
    EXPECT_EQ(s.Await(s.Send(s.home(0), {"HSET", key, std::to_string(bytes), std::string(bytes, 'x')})),
              ":1\r\n");
    s.RunFor(3'000'000);
    EXPECT_EQ(s.Await(s.Send(s.home(1), {"HSTRLEN", key, std::to_string(bytes)})),
              ":" + std::to_string(bytes) + "\r\n");
    EXPECT_EQ(stats.home_reads, 1U);
  }
}

TEST_F(HomeReadScenario, CoordinatorThatNeedsMoreOrEvictsGetsAllReads) {
  using Setting = std::array<std::string, 3>;
  for (const auto& [name, value, usual] :
       {Setting{"read-quorum", "3", "2"}, Setting{"write-quorum", "3", "2"},
        Setting{"maxmemory-policy", "allkeys-lru", "noeviction"}}) {
    const uint64_t before = stats().home_reads;
    ASSERT_EQ(Await(Send(home(0), {"CONFIG", "SET", name, value})), "+OK\r\n");
    RunFor(1'000'000);
    EXPECT_EQ(Read("GET"), "$3\r\nold\r\n");
    EXPECT_EQ(stats().home_reads, before) << name;
    ASSERT_EQ(Await(Send(home(0), {"CONFIG", "SET", name, usual})), "+OK\r\n");
    RunFor(4'000'000);
    EXPECT_EQ(Read("GET"), "$3\r\nold\r\n");
    EXPECT_EQ(stats().home_reads, before + 1) << name;
  }
  Settle();
}

}  // namespace
}  // namespace orrery::simulation
