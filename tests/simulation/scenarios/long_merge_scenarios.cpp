// Merges that are applied in slices (docs/internals/replication.md).

#include <string>

#include "simulation/scenarios/long_work_scenario.h"

namespace orrery::simulation {
namespace {

// The third home has missed a large set, and no backlog has it any more.
class LongMergeScenario : public LongWorkScenario {
 protected:
  static constexpr int kMembers = 2000;

  LongMergeScenario() {
    cluster().CrashNode(behind_, SIZE_MAX, 1000);
    RunFor(kNoticedUs);
    Await(Send(home(0), WithMembers("SADD", set_, kMembers)));
    RunFor(kNoticedUs);
    Restart(home(0));
    Restart(home(1));
    RunFor(kNoticedUs);
    cluster().StartNode(behind_);
    RunUntil([this] { return IsWalking() && HasMergeSlices(behind_); });
  }
  bool IsWalking() { return ShardOf(behind_).context().walked.Contains(slot()); }
  void ExpectAtRest(uint64_t rows) {
    Settle();
    EXPECT_EQ(ReplicaOf(behind_).row_count(), rows);
    EXPECT_FALSE(HasMergeSlices(behind_));
  }

  const size_t behind_ = home(2);
};

TEST_F(LongMergeScenario, LoopAnswersMeanwhile) {
  const Call* call = Send(behind_, {"PING"});
  RunUntil([call] { return call->reply.has_value(); });
  EXPECT_EQ(Seen(*call), "+PONG\r\n");
  EXPECT_TRUE(ShardOf(behind_).context().IsOccupied(slot()));
  ExpectAtRest(kMembers);
}

TEST_F(LongMergeScenario, CrashDuringTheWalkLeavesNothing) {
  Restart(behind_);
  EXPECT_EQ(ReplicaOf(behind_).row_count(), 0u);
  EXPECT_FALSE(HasMergeSlices(behind_));
  ExpectAtRest(kMembers);
}

TEST_F(LongMergeScenario, MergeSurvivesACrashBetweenItsSlicesWhole) {
  RunUntil([this] { return ReplicaOf(behind_).row_count() >= 10; });
  Restart(behind_);
  EXPECT_TRUE(ReplicaOf(behind_).has_unfinished_merge());
  ExpectAtRest(kMembers);
  EXPECT_EQ(ShardOf(behind_).stats().merges_done, 0u);
}

// The coordinator is a new actor, so its event has no gap before it.
TEST_F(LongMergeScenario, RemovalWaitsForTheWalk) {
  const uint64_t waited = Times("event waited for an occupied slot");
  cluster().PauseNode(behind_);
  EXPECT_EQ(Do(home(0), 'm', "DEL"), ":1\r\n");
  const auto events = ReplicaOf(home(0)).backlog().Of(cluster().node(home(0)).actor(), 0, 1);
  ASSERT_TRUE(events);
  cluster().ResumeNode(behind_);
  ASSERT_TRUE(IsWalking());
  // The coordinator's link may not be up yet.
  ShardOf(behind_).OnMessage(cluster().node(home(0)).id(), replication::EventMessage{0, events->front()});
  ExpectAtRest(0);
  EXPECT_GT(Times("event waited for an occupied slot"), waited);
}

// The image of a slot takes many round trips, and the backlogs have only the last few events.
class SlowImageScenario : public LongWorkScenario {
 protected:
  static Options WithShortBacklogs() {
    Options options = WithTinySteps();
    options.shard.slices = {.unsliced_max = 16, .slice = 16};
    options.shard.backlog_bytes_max = 600;
    options.shard.merge_part_bytes = 64;
    return options;
  }

  SlowImageScenario() : LongWorkScenario(WithShortBacklogs()) {}
  void WriteWithoutTheFirstHome() {
    RunFor(kNoticedUs);
    EXPECT_EQ(Await(Send(home(1), WithMembers("SADD", set_, 1000))), ":1000\r\n");
    for (int i = 0; i < 20; ++i) Count();
    RunFor(kNoticedUs);
  }
  /// Begins when both links are up, because the home can keep only the events that reach it.
  void WriteDuringAMerge() {
    RunUntil(
        [this] { return StatsOf(home(0)).merge_bytes > 0 && ShardOf(home(0)).context().linked.size() == 2; });
    while (StatsOf(home(0)).merges_done == 0 && !HasFailure()) Count();
  }
  void Count() { EXPECT_TRUE(Do(home(1), 'b', "INCR").starts_with(':')); }
  const replication::ShardStats& StatsOf(size_t node) { return ShardOf(node).stats(); }
};

TEST_F(SlowImageScenario, OneMergeIsEnoughWhileWritesGoOn) {
  cluster().CrashNode(home(0), SIZE_MAX, 1000);
  WriteWithoutTheFirstHome();
  cluster().StartNode(home(0));
  WriteDuringAMerge();
  Settle();
  EXPECT_EQ(StatsOf(home(0)).merges_done, 1U);
}

TEST_F(SlowImageScenario, AnOldRequestDoesNotStopTheHandOver) {
  cluster().PauseNode(home(0));
  Send(home(1), 'b', "INCR");
  WriteWithoutTheFirstHome();
  cluster().ResumeNode(home(0));
  WriteDuringAMerge();
  EXPECT_GT(StatsOf(home(0)).handed_over, 0U);
  Settle();
}

TEST_F(SlowImageScenario, AReturningHomeCatchesUpBeforeOthersMergeFromIt) {
  Do(home(0), 'a', "SET", {"everywhere"});
  Isolate({home(0)});
  Send(home(0), 'a', "SET", {"only here"});
  RunFor(5'000);
  cluster().CrashNode(home(0), SIZE_MAX, 1000);
  WriteWithoutTheFirstHome();
  Isolate({home(0)}, false);  // only now, because a dead node's last bytes may still arrive
  cluster().StartNode(home(0));
  RunUntil([this] { return StatsOf(home(1)).merge_bytes > 0; });
  EXPECT_EQ(StatsOf(home(0)).merges_done, 1U);
  Settle();
}

}  // namespace
}  // namespace orrery::simulation
