// Short events that remove many rows one by one (docs/internals/replication.md).

#include <string>
#include <utility>

#include "simulation/scenarios/long_work_scenario.h"

namespace orrery::simulation {
namespace {

class LongRemovalScenario : public LongWorkScenario {
 protected:
  static constexpr int kMembers = 200;
  static Options WithLoneWrites() {
    Options options = WithTinySteps();
    options.r = options.w = 1;
    return options;
  }

  LongRemovalScenario() : LongWorkScenario(WithLoneWrites()) {
    Await(Send(home(0), WithMembers("SADD", set_, kMembers)));
    RunFor(kNoticedUs);
  }
  // The removal is on its way to a home that has added a member which the remover has not seen.
  void RemoveDuringAPartition(Command removal) {
    Isolate({adder_});
    RunFor(kNoticedUs);
    EXPECT_EQ(Do(adder_, 'm', "SADD", {"concurrent"}), ":1\r\n");
    EXPECT_FALSE(Await(Send(home(0), std::move(removal))).starts_with("-"));
    Isolate({adder_}, false);
  }
  void ExpectOnlyTheConcurrentMember() {
    Settle();
    EXPECT_EQ(ReplicaOf(adder_).row_count(), 1U);
    EXPECT_EQ(Do(adder_, 'm', "SMEMBERS"), "*1\r\n$10\r\nconcurrent\r\n");
  }

  const size_t adder_ = home(2);
};

TEST_F(LongRemovalScenario, DelTakesOneSliceInEachTurn) {
  RemoveDuringAPartition({"DEL", set_});
  WatchRowsPerTurn(adder_);
  ExpectOnlyTheConcurrentMember();
  EXPECT_EQ(most_rows_per_turn_, 1U);
}

TEST_F(LongRemovalScenario, FlushTakesOneSliceInEachTurn) {
  RemoveDuringAPartition({"FLUSHALL"});
  WatchRowsPerTurn(adder_);
  ExpectOnlyTheConcurrentMember();
  EXPECT_EQ(most_rows_per_turn_, 1U);
}

TEST_F(LongRemovalScenario, FlushSurvivesACrashBetweenItsSlices) {
  RemoveDuringAPartition({"FLUSHDB"});
  RunUntil([this] { return ReplicaOf(adder_).row_count() < kMembers - 10; });
  Restart(adder_);
  EXPECT_TRUE(ReplicaOf(adder_).has_unfinished_event());
  ExpectOnlyTheConcurrentMember();
}

TEST_F(LongRemovalScenario, FlushOfManyKeysTakesOneInEachTurn) {
  Do(home(0), 'm', "DEL");
  for (const char key : {'a', 'c'}) Do(home(0), key, "SET", {"1"});
  WatchRowsPerTurn(home(0));
  EXPECT_EQ(Await(Send(home(0), {"FLUSHDB"})), "+OK\r\n");
  Settle();
  EXPECT_EQ(ReplicaOf(home(0)).row_count(), 0U);
  EXPECT_EQ(most_rows_per_turn_, 1U);
}

}  // namespace
}  // namespace orrery::simulation
