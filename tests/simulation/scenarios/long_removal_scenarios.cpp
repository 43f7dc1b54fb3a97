// Short events that remove many rows one by one (docs/internals/replication.md).

#include <string>
#include <utility>

#include "orrery/base/marks.h"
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

// The older flush has found the key, but its node then stalls.
TEST(FlushOrderScenario, WriteAfterAFlushSurvivesAnOlderFlush) {
  Scenario s;
  s.RunFor(kNoticedUs);
  const std::string key = s.Key('a') + ":kept";
  const size_t slow = s.away(0);
  s.Await(s.Send(s.home(0), {"SET", key, "old"}));
  s.RunFor(kNoticedUs);
  s.cluster().network().SetSlow(slow, s.home(0), 300'000);
  const Call* older = s.Send(slow, {"FLUSHDB"});
  s.RunFor(50'000);
  EXPECT_EQ(s.Await(s.Send(s.home(1), {"FLUSHDB"})), "+OK\r\n");
  EXPECT_EQ(s.Await(s.Send(s.home(1), {"SET", key, "new"})), "+OK\r\n");
  EXPECT_EQ(s.Await(older), "+OK\r\n");
  EXPECT_EQ(s.Await(s.Send(s.home(1), {"GET", key})), "$3\r\nnew\r\n");
}

// One home has many elements that the removals of the other side have not seen.
class UnseenRowsScenario : public LongWorkScenario {
 protected:
  static constexpr int kUnseen = 100, kRemovals = 20;
  static Options WithStreams() {
    Options options = WithTinySteps();
    options.r = options.w = 1;
    options.kinds = "mx";
    options.shard.slices = {.unsliced_max = 40, .slice = 10};
    return options;
  }

  UnseenRowsScenario() : LongWorkScenario(WithStreams()) { Part(); }
  void Part() {
    Isolate({adder_});
    RunFor(kNoticedUs);
  }
  // Returns how many rows the removals have read, also in the replay of the checkers.
  uint64_t Heal() {
    Mark::ResetAll();
    Isolate({adder_}, false);
    Settle();
    return Times("row read for a scope");
  }

  const size_t adder_ = home(2);
};

TEST_F(UnseenRowsScenario, ManyDelsReadThemOnce) {
  Await(Send(adder_, WithMembers("SADD", set_, kUnseen)));
  for (int i = 0; i < kRemovals; ++i) {
    Do(home(0), 'm', "SADD", {"own"});
    EXPECT_EQ(Do(home(0), 'm', "DEL"), ":1\r\n");
  }
  EXPECT_LT(Heal(), kUnseen * kRemovals / 2);
  EXPECT_EQ(Do(adder_, 'm', "SCARD"), ":100\r\n");
}

TEST_F(UnseenRowsScenario, ManyTrimsReadThemOnceAndInSlices) {
  constexpr int kTrimmed = 10;
  for (int i = 0; i < kUnseen; ++i) Do(adder_, 'x', "XADD", {"*", "f", "v"});
  for (int i = 0; i < kRemovals; ++i) {
    for (int entry = 0; entry < kTrimmed; ++entry) Do(home(0), 'x', "XADD", {"*", "f", "v"});
    EXPECT_EQ(Do(home(0), 'x', "XTRIM", {"MAXLEN", "0"}), ":10\r\n");
  }
  EXPECT_LT(Heal(), kUnseen * kRemovals / 2);
  EXPECT_GT(Times("removal applied in slices"), 0U);
  EXPECT_EQ(Do(adder_, 'x', "XLEN"), ":100\r\n");
}

TEST_F(UnseenRowsScenario, ADelThatHasSeenThemRemovesThem) {
  Await(Send(adder_, WithMembers("SADD", set_, kUnseen)));
  Do(home(0), 'm', "SADD", {"own"});
  Do(home(0), 'm', "DEL");
  Isolate({adder_}, false);
  RunFor(kNoticedUs);
  Part();
  Do(adder_, 'x', "XADD", {"*", "f", "v"});
  EXPECT_EQ(Do(home(0), 'm', "DEL"), ":1\r\n");
  Heal();
  EXPECT_EQ(Do(adder_, 'm', "SCARD"), ":0\r\n");
}

/// A stream that has lost all but the first and the last 10 of 220 entries.
class DeletedRowsScenario : public UnseenRowsScenario {
 protected:
  DeletedRowsScenario() {
    Heal();
    Command deletion = {"XDEL", Key('x')};
    for (int ms = 1; ms <= 220; ++ms) {
      Do(home(0), 'x', "XADD", {std::to_string(ms), "f", "v"});
      if (ms > 10 && ms <= 210) deletion.push_back(std::to_string(ms));
    }
    Settle();
    cluster().node(adder_).StoreOf(slot()).ForgetCachedRows();
    EXPECT_EQ(Await(Send(home(0), deletion)), ":200\r\n");
    RunUntil([this] { return ReplicaOf(adder_).row_count() == 21; });
    Mark::ResetAll();
  }
};

TEST_F(DeletedRowsScenario, TrimPassesThemInSlices) {
  EXPECT_EQ(Do(home(0), 'x', "XTRIM", {"MAXLEN", "9"}), ":11\r\n");
  Settle();
  EXPECT_GT(Times("trim applied in slices"), 3U);
}

TEST_F(DeletedRowsScenario, RemovalThatHasNotSeenAllPassesThemInSlices) {
  Part();
  Do(adder_, 'm', "SADD", {"unseen"});
  EXPECT_EQ(Do(home(0), 'x', "DEL"), ":1\r\n");
  Heal();
  EXPECT_GT(Times("removal applied in slices"), 3U);
  EXPECT_EQ(ReplicaOf(adder_).row_count(), 1U);
}

}  // namespace
}  // namespace orrery::simulation
