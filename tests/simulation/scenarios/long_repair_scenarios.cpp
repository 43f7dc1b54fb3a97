// Repairs of slots that are too large for one step (docs/internals/storage.md).

#include <string>

#include "simulation/scenarios/long_work_scenario.h"

namespace orrery::simulation {
namespace {

// The coordinator cannot read one row of a large set, and has begun to store the joined rows.
class LongRepairScenario : public LongWorkScenario {
 protected:
  static constexpr int kMembers = 500;
  // With these, each phase lasts about a second and a half.
  static Options WithRests() {
    Options options = WithTinySteps();
    options.shard.rest_us_min = 3000;
    options.shard.backlog_bytes_max = 600;  // only the last few events
    return options;
  }

  LongRepairScenario() : LongWorkScenario(WithRests()) {
    Send(damaged_, WithMembers("SADD", set_, kMembers));
    RunFor(5 * kNoticedUs);
    storage::RowStore& store = *ShardOf(damaged_).context().store;
    const std::string prefix = storage::WithSlot(slot(), storage::KeyPrefix(0, set_));
    EXPECT_EQ(ReplicaOf(damaged_).row_count(), uint64_t{kMembers});
    const std::string row(store.Scan(storage::Table::kRows, prefix)->key());
    cluster().node(damaged_).StoreOf(slot()).ForgetCachedRows();
    cluster().node(damaged_).disk().CorruptValue(storage::Table::kRows, row);
    EXPECT_TRUE(Do(damaged_, 'm', "SMEMBERS").starts_with("-CLUSTERDOWN"));
    RunUntil([this] { return ReplicaOf(damaged_).is_aside() && HasMergeSlices(damaged_); });
  }
  void ExpectAtRest(uint64_t rows) {
    Settle();
    EXPECT_EQ(ReplicaOf(damaged_).row_count(), rows);
    EXPECT_FALSE(HasMergeSlices(damaged_));
  }

  const size_t damaged_ = home(0);
};

TEST_F(LongRepairScenario, EachTurnWritesOneSlice) {
  WatchRowsPerTurn(damaged_);
  ExpectAtRest(kMembers);
  EXPECT_EQ(most_rows_per_turn_, 2U);  // the last joined row comes with the first slice
}

TEST_F(LongRepairScenario, AnotherHomeServesTheSlotMeanwhile) {
  EXPECT_EQ(Do(damaged_, 'm', "SADD", {"during the join"}), ":1\r\n");
  EXPECT_EQ(ShardOf(damaged_).stats().handed_over, 1U);
  RunUntil([this] { return ReplicaOf(damaged_).has_unfinished_merge(); });
  EXPECT_EQ(Do(damaged_, 'm', "SADD", {"during the slices"}), ":1\r\n");
  EXPECT_EQ(ShardOf(damaged_).stats().handed_over, 2U);
  ExpectAtRest(kMembers + 2);
}

TEST_F(LongRepairScenario, NodeIsBusyUntilTheLastSlice) {
  RunUntil([this] { return ReplicaOf(damaged_).has_unfinished_merge(); });
  EXPECT_TRUE(ShardOf(damaged_).catch_up().is_busy());
  ExpectAtRest(kMembers);
}

TEST_F(LongRepairScenario, NoMergeFollowsThoughWritesGoOn) {
  const uint64_t merges = ShardOf(damaged_).stats().merges_done;
  const auto write = [this](int times) {
    for (int i = 0; i < times; ++i) EXPECT_TRUE(Do(home(1), 'b', "INCR").starts_with(':'));
  };
  write(20);
  ASSERT_TRUE(ReplicaOf(damaged_).is_aside());
  RunUntil([this] { return ReplicaOf(damaged_).has_unfinished_merge(); });
  write(100);
  ASSERT_TRUE(ReplicaOf(damaged_).has_unfinished_merge());
  ExpectAtRest(kMembers + 1);
  EXPECT_EQ(ShardOf(damaged_).stats().merges_done, merges);
}

// A probe that only the damaged home gets would be repeated after a tick.
TEST_F(LongRepairScenario, ReadsDoNotWaitForTheDamagedHome) {
  EXPECT_EQ(Do(damaged_, 'a', "GET"), "$-1\r\n");
  const uint64_t begun_us = cluster().scheduler().now_us();
  ASSERT_TRUE(ReplicaOf(damaged_).is_aside());
  const Call* read = Send(damaged_, 'a', "GET");
  RunUntil([read] { return read->reply.has_value(); });
  EXPECT_LT(cluster().scheduler().now_us() - begun_us, 30'000U);
  ExpectAtRest(kMembers);
}

// It could overtake the earlier one.
TEST_F(LongRepairScenario, LaterCommandDoesNotGoToAHomeThatHasReturned) {
  const size_t second = home(1), third = home(2);
  const replication::ShardContext& context = ShardOf(damaged_).context();
  const NodeId second_id = cluster().node(second).id();
  Cut(damaged_, second);
  RunUntil([&] { return !context.InReach(second_id); });
  cluster().PauseNode(third);
  Send(damaged_, 'm', "SADD", {"first"});
  RunUntil([&] { return context.stats.handed_over == 1; });
  Cut(damaged_, second, false);
  RunUntil([&] { return ShardOf(damaged_).catch_up().Ahead(slot()) == second_id; });
  Send(damaged_, 'm', "SADD", {"second"});
  RunFor(20'000);
  ASSERT_TRUE(ShardOf(damaged_).catch_up().Merging(slot()));
  EXPECT_EQ(context.stats.handed_over, 1U);
  cluster().ResumeNode(third);
  Settle();
}

// Regression: it went to the end of the queue.
TEST_F(LongRepairScenario, CommandThatComesBackRunsBeforeThoseThatWaitedForIt) {
  const size_t second = home(1);
  const uint64_t came_back = Times("handed command comes back");
  RunUntil([this] { return ReplicaOf(damaged_).row_count() > kMembers - 20; });
  cluster().PauseNode(second);
  const Call* earlier = Send(damaged_, 'a', "SET", {"earlier"});
  RunUntil([this] { return !ReplicaOf(damaged_).is_unfinished(); });
  ASSERT_EQ(ShardOf(damaged_).stats().handed_over, 1U);
  const Call* later = Send(damaged_, 'a', "SET", {"later"});
  RunFor(ShardOf(damaged_).context().options.forward_age_max_ms * 1000 + 20'000);
  cluster().ResumeNode(second);
  EXPECT_EQ(Await(earlier), "+OK\r\n");
  EXPECT_EQ(Await(later), "+OK\r\n");
  EXPECT_GT(Times("handed command comes back"), came_back);
  EXPECT_EQ(Do(damaged_, 'a', "GET"), "$5\r\nlater\r\n");
  Settle();
}

TEST_F(LongRepairScenario, BlockingClientDoesNotHoldUpTheOthers) {
  Send(damaged_, {"BLPOP", Key('l'), "2"});
  RunFor(20'000);
  Send(damaged_, 'm', "SADD", {"new"});
  RunFor(20'000);
  EXPECT_EQ(ShardOf(damaged_).stats().handed_over, 1U);
  ExpectAtRest(kMembers + 1);
}

TEST_F(LongRepairScenario, CrashDuringTheJoinLeavesTheOldRows) {
  Restart(damaged_);
  EXPECT_EQ(ReplicaOf(damaged_).row_count(), uint64_t{kMembers});
  EXPECT_FALSE(HasMergeSlices(damaged_));
  RunFor(kNoticedUs);
  Do(damaged_, 'm', "SMEMBERS");  // finds the damage again
  ExpectAtRest(kMembers);
}

TEST_F(LongRepairScenario, RepairSurvivesACrashBetweenItsSlicesWhole) {
  RunUntil([this] { return ReplicaOf(damaged_).row_count() >= 10; });
  Restart(damaged_);
  EXPECT_TRUE(ReplicaOf(damaged_).has_unfinished_merge());
  ExpectAtRest(kMembers);
  EXPECT_EQ(ShardOf(damaged_).stats().corrupt_slots, 0U);
}

}  // namespace
}  // namespace orrery::simulation
