// Commands that pause, and events that are applied in slices (docs/internals/replication.md).

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "simulation/scenarios/long_work_scenario.h"
#include "simulation/transactions/batches.h"

namespace orrery::simulation {
namespace {

TEST_F(LongWorkScenario, EventSurvivesACrashBetweenItsSlicesWhole) {
  Send(home(0), WithMembers("SADD", set_, 100));
  RunUntil([this] { return ReplicaOf(home(0)).row_count() >= 10; });
  ASSERT_TRUE(ReplicaOf(home(0)).is_unfinished());
  const uint64_t resumed = Times("unfinished event resumed after a start");
  for (size_t node = 0; node < 3; ++node) cluster().CrashNode(node, SIZE_MAX, 1000);
  for (size_t node = 0; node < 3; ++node) cluster().StartNode(node);
  RunFor(kNoticedUs);
  EXPECT_GT(Times("unfinished event resumed after a start"), resumed);
  EXPECT_EQ(Do(home(1), 'm', "SCARD"), ":100\r\n");
  Settle();
}

// Regression: only the number of rows decided whether a command could pause.
TEST(LargeElementsScenario, ReadOfAFewLargeRowsPauses) {
  Scenario s;
  s.RunFor(kNoticedUs);
  const auto pauses = [&s](const Command& read) {
    s.RunFor(kNoticedUs);
    const uint64_t before = Times("command paused");
    EXPECT_TRUE(s.Await(s.Send(s.home(0), read)).starts_with("*40\r\n"));
    return Times("command paused") > before;
  };
  const std::string large(60'000, 'x'), list = s.Key('a') + ":list", set = s.Key('a') + large;
  for (int i = 0; i < 40; ++i) s.Await(s.Send(s.home(0), {"RPUSH", list, large}));
  EXPECT_TRUE(pauses({"LRANGE", list, "0", "-1"}));
  s.Await(s.Send(s.home(0), WithMembers("SADD", set, 40)));
  EXPECT_TRUE(pauses({"SMEMBERS", set}));
}

TEST_F(LongWorkScenario, EachStepAfterABreakMayGiveSignsOfLife) {
  Send(home(0), WithMembers("SADD", set_, 10));
  RunFor(kNoticedUs);
  const uint64_t paused = Times("command paused"), attended = Times("long step with signs of life");
  EXPECT_TRUE(Do(home(0), 'm', "SMEMBERS").starts_with("*10"));
  EXPECT_GT(Times("command paused"), paused);
  EXPECT_GT(Times("long step with signs of life"), attended);
  Settle();
}

class BulkScenario : public LongWorkScenario {
 protected:
  static Options WithSmallShares(size_t put_off_bytes_max) {
    Options options = WithTinySteps();
    options.shard.slices = {
        .unsliced_max = 100, .slice = 2, .bulk_min = 2, .put_off_bytes_max = put_off_bytes_max};
    options.shard.rows_between_breaks = 1000;
    options.kinds += "v";
    options.keys_per_slot = options.kinds.size();
    return options;
  }

  explicit BulkScenario(size_t put_off_bytes_max = SIZE_MAX)
      : LongWorkScenario(WithSmallShares(put_off_bytes_max)) {}

  // The small commands pile up behind the slices of a large one, and so do their events at a late home.
  void RunPipeline() {
    for (size_t node = 0; node < 3; ++node) WatchTurns(node);
    cluster().node(home(2)).Pause();
    Send(home(0), WithMembers("SADD", set_, kSlicedRows));
    RunUntil([this] { return ReplicaOf(home(0)).is_unfinished(); });
    for (int i = 0; i < 10; ++i)
      Send(home(0), {"SADD", set_, "a" + std::to_string(i), "b" + std::to_string(i)});
    RunUntil([this] { return ReplicaOf(home(1)).row_count() == kSlicedRows + 20; });
    cluster().node(home(2)).Resume();
    RunUntil([this] { return ReplicaOf(home(2)).row_count() == kSlicedRows + 20; });
  }

  uint64_t most_pipelined_rows_ = 0;  // that the small commands have added in two successive turns

 private:
  static constexpr uint64_t kSlicedRows = 200;

  void WatchTurns(size_t node) {
    WatchRowsPerTurn(node);
    auto watch = [this, node, before = kSlicedRows, before_that = kSlicedRows]() mutable {
      const uint64_t rows = std::max(ReplicaOf(node).row_count(), kSlicedRows);
      most_pipelined_rows_ =
          std::max(most_pipelined_rows_, rows - std::exchange(before_that, std::exchange(before, rows)));
    };
    cluster().node(node).machine().loop(0).OnTurnEnd(watch);
  }
};

TEST_F(BulkScenario, EveryOtherTurnTakesOneEventOfAPipeline) {
  RunPipeline();
  EXPECT_EQ(most_rows_per_turn_, 2U);
  EXPECT_EQ(most_pipelined_rows_, 2U);
  Settle();
}

class LaggingHomeScenario : public BulkScenario {
 protected:
  LaggingHomeScenario() : BulkScenario(1) {}
};

TEST_F(LaggingHomeScenario, TakesAllEventsThatExceedItsMemory) {
  RunPipeline();
  EXPECT_EQ(most_pipelined_rows_, 20U);
  Settle();
}

TEST_F(BulkScenario, WaitingReaderGetsTheEntriesThatTheNextCommandRemoves) {
  const Call* read = Send(home(1), {"XREAD", "BLOCK", "3000", "STREAMS", Key('v'), "0"});
  RunFor(100'000);
  Send(home(0), WithMembers("SADD", set_, 200));
  RunUntil([this] { return ReplicaOf(home(0)).is_unfinished(); });
  const uint64_t used_up = Times("slot has used up its share of the turn");
  Send(home(0), 'v', "XADD", {"1", "last", "words"});
  EXPECT_EQ(Do(home(0), 'v', "DEL"), ":1\r\n");
  EXPECT_GT(Times("slot has used up its share of the turn"), used_up);
  EXPECT_NE(Await(read).find("words"), std::string::npos);
  Settle();
}

/// A stream of 601 entries. All but the last are pending for the consumer c.
class PendingScenario : public BulkScenario {
 protected:
  PendingScenario() {
    Await(Send(home(0), {"XGROUP", "CREATE", stream_, "g", "0", "MKSTREAM"}));
    for (int i = 1; i <= 601; ++i) Await(Send(home(0), {"XADD", stream_, std::to_string(i), "f", "v"}));
    Await(Send(home(0), {"XREADGROUP", "GROUP", "g", "c", "COUNT", "600", "STREAMS", stream_, ">"}));
  }

  const std::string stream_ = Key('v');
};

// Regression: a command took no breaks once it had scanned an index.
TEST_F(PendingScenario, CommandOnManyEntriesTakesBreaks) {
  Await(Send(home(0), {"XREADGROUP", "GROUP", "g", "other", "STREAMS", stream_, ">"}));
  const Call* removal = Send(home(0), {"XGROUP", "DELCONSUMER", stream_, "g", "c"});
  RunUntil([this] { return ShardOf(home(0)).context().IsPaused(slot()); });
  EXPECT_EQ(Await(removal), ":600\r\n");
}

// The rows that stay lie before the range, and are too many to count again.
TEST_F(PendingScenario, RangeBesideManyEntriesIsRemovedInSlices) {
  const uint64_t sliced = Times("trim applied in slices");
  EXPECT_EQ(Await(Send(home(0), {"XGROUP", "DESTROY", stream_, "g"})), ":1\r\n");
  Settle();
  EXPECT_GT(Times("trim applied in slices"), sliced);
}

class RestScenario : public LongWorkScenario {
 protected:
  static constexpr uint64_t kRestUs = 50'000;
  static Options WithRests() {
    Options options = WithTinySteps();
    options.shard.rest_us_min = kRestUs;
    return options;
  }

  RestScenario() : LongWorkScenario(WithRests()) {}
};

TEST_F(RestScenario, TurnsForOtherSlotsApplyNoSlices) {
  const std::string other = cluster().KeysOf(cluster().slots()[1])[0];
  Send(home(0), WithMembers("SADD", set_, 10));
  for (int i = 0; i < 1000 && ReplicaOf(home(0)).row_count() == 0; ++i) RunFor(kRestUs / 2);
  ASSERT_EQ(ReplicaOf(home(0)).row_count(), 1u);
  const uint64_t begun_us = cluster().scheduler().now_us();
  for (int i = 0; i < 5; ++i) EXPECT_EQ(Await(Send(home(0), {"GET", other})), "$-1\r\n");
  EXPECT_LE(ReplicaOf(home(0)).row_count(), 2 + (cluster().scheduler().now_us() - begun_us) / kRestUs);
  RunFor(kNoticedUs);
  EXPECT_EQ(ReplicaOf(home(0)).row_count(), 10u);
  Settle();
}

// The breaks add up to eight seconds. That is longer than a simulated client waits for its reply.
TEST_F(RestScenario, ScriptIsNotTakenForBusyBecauseOfItsBreaks) {
  const uint64_t returned = Times("batch does not fit one slot");
  const uint64_t overstayed = Times("script has ended after its budget");
  Send(home(0), {"EVAL", "for i = 1, 4e7 do end return redis.call('incr', KEYS[1])", "1", Key('a')});
  RunFor(6'000'000);
  ASSERT_EQ(Times("batch does not fit one slot"), returned);
  ASSERT_TRUE(ShardOf(home(0)).context().IsPaused(slot()));
  RunFor(6'000'000);
  EXPECT_EQ(ReplicaOf(home(1)).row_count(), 1u);
  EXPECT_EQ(Times("batch does not fit one slot"), returned);
  EXPECT_EQ(Times("script has ended after its budget"), overstayed);
}

class IndexAheadScenario : public LongWorkScenario {
 protected:
  // A stretch has five changes, and a slice two.
  static Options WithShortStretches() {
    Options options = WithTinySteps();
    options.shard.slices = {.unsliced_max = 1, .slice = 5, .index_edit_bytes = 1};
    return options;
  }

  IndexAheadScenario() : LongWorkScenario(WithShortStretches()) {}
  // Gives the members 0 to 59 their numbers, times this factor, as scores.
  const Call* Score(int factor) {
    Command command = {"ZADD", Key('h')};
    for (int i = 0; i < 60; ++i)
      command.insert(command.end(), {std::to_string(i * factor), std::to_string(i)});
    return Send(home(0), command);
  }
  void ExpectRanks(int first, int step) {
    std::string expected = "*60\r\n";
    for (int i = 0; i < 60; ++i) {
      const std::string member = std::to_string(first + i * step);
      expected += "$" + std::to_string(member.size()) + "\r\n" + member + "\r\n";
    }
    EXPECT_EQ(Do(home(0), 'h', "ZRANGE", {"0", "-1"}), expected);
  }
};

TEST_F(IndexAheadScenario, SortedSetHasTheOrderOfItsRows) {
  const uint64_t edited = Times("index edited ahead of its rows");
  EXPECT_EQ(Await(Score(1)), ":60\r\n");
  ExpectRanks(0, 1);
  EXPECT_GT(Times("index edited ahead of its rows"), edited);
  EXPECT_EQ(Await(Score(-1)), ":0\r\n");
  ExpectRanks(59, -1);
  EXPECT_EQ(Do(home(0), 'h', "ZREMRANGEBYRANK", {"0", "29"}), ":30\r\n");
  EXPECT_EQ(Do(home(0), 'h', "ZRANK", {"0"}), ":29\r\n");
  Settle();
}

TEST_F(IndexAheadScenario, EditsWithoutTheirRowsSurviveACrash) {
  Await(Score(1));
  RunFor(kNoticedUs);
  const uint64_t edited = Times("index edited ahead of its rows");
  const uint64_t resumed = Times("unfinished event resumed after a start");
  Score(-1);
  RunUntil([&] { return Times("index edited ahead of its rows") > edited + 20; });
  for (size_t node = 0; node < 3; ++node) cluster().CrashNode(node, SIZE_MAX, 1000);
  for (size_t node = 0; node < 3; ++node) cluster().StartNode(node);
  RunFor(kNoticedUs);
  EXPECT_GT(Times("unfinished event resumed after a start"), resumed);
  ExpectRanks(59, -1);
  Settle();
}

class LongTrimScenario : public LongWorkScenario {
 protected:
  static Options WithStreams() {
    Options options = WithTinySteps();
    options.kinds = "my";
    return options;
  }

  LongTrimScenario() : LongWorkScenario(WithStreams()) {}
};

TEST_F(LongTrimScenario, SurvivesACrashBetweenItsSlices) {
  for (int i = 0; i < 300; ++i) Do(home(0), 'y', "XADD", {"*", "f", std::to_string(i)});
  RunFor(kNoticedUs);
  Send(home(0), {"XTRIM", Key('y'), "MAXLEN", "100"});
  RunUntil([this] { return ReplicaOf(home(1)).row_count() <= 290; });
  ASSERT_TRUE(ReplicaOf(home(1)).is_unfinished());
  cluster().CrashNode(home(1), SIZE_MAX, 1000);
  cluster().StartNode(home(1));
  RunFor(kNoticedUs);
  EXPECT_EQ(Do(home(1), 'y', "XLEN"), ":100\r\n");
  EXPECT_EQ(ReplicaOf(home(1)).digest(), ReplicaOf(home(0)).digest());
  Settle();
}

TEST_F(LongWorkScenario, NextCommandSeesAllSlices) {
  const Call* add = Send(home(1), WithMembers("SADD", set_, 100));
  const Call* count = Send(home(1), 'm', "SCARD");
  const Call* remove = Send(home(1), 'm', "SREM", {"99"});
  EXPECT_EQ(Await(add), ":100\r\n");
  EXPECT_EQ(Await(count), ":100\r\n");
  EXPECT_EQ(Await(remove), ":1\r\n");
  Settle();
}

TEST_F(LongWorkScenario, OtherSlotsAreServedMeanwhile) {
  const std::string other = cluster().KeysOf(cluster().slots()[1])[0];
  Send(home(0), WithMembers("SADD", set_, 10'000));
  RunUntil([this] { return ShardOf(home(0)).context().IsPaused(slot()); });
  EXPECT_EQ(Await(Send(home(0), {"SET", other, "1"})), "+OK\r\n");
  EXPECT_TRUE(ShardOf(home(0)).context().IsPaused(slot()));

  RunUntil([this] { return ReplicaOf(home(0)).is_unfinished(); });
  EXPECT_EQ(Await(Send(home(0), {"GET", other})), "$1\r\n1\r\n");
  EXPECT_TRUE(ReplicaOf(home(0)).is_unfinished());
  Settle();
}

TEST_F(LongWorkScenario, EventOfAnotherCoordinatorWaitsForAPausedCommand) {
  EXPECT_EQ(Do(home(0), 'm', "SADD", {"0"}), ":1\r\n");
  Send(home(0), WithMembers("SMISMEMBER", set_, 8000));
  RunUntil([this] { return ShardOf(home(0)).context().IsPaused(slot()); });
  cluster().PauseNode(home(0));
  RunFor(kNoticedUs);
  EXPECT_EQ(Do(home(1), 'm', "SADD", {"7999"}), ":1\r\n");
  const auto events = ReplicaOf(home(1)).backlog().Of(cluster().node(home(1)).actor(), 0, 1);
  ASSERT_TRUE(events);
  cluster().ResumeNode(home(0));
  ASSERT_TRUE(ShardOf(home(0)).context().IsPaused(slot()));
  ShardOf(home(0)).OnMessage(cluster().node(home(1)).id(), replication::EventMessage{0, events->front()});
  ASSERT_EQ(ReplicaOf(home(0)).row_count(), 1u);
  RunUntil([this] { return ReplicaOf(home(0)).row_count() == 2; });
  Settle();
}

TEST_F(LongWorkScenario, LongScriptPausesAtItsCoordinator) {
  const std::string other = cluster().KeysOf(cluster().slots()[1])[0];
  const uint64_t returned = Times("batch does not fit one slot");
  const Call* script =
      Send(home(1), {"EVAL", "for i = 1, 4e7 do end return redis.call('incr', KEYS[1])", "1", Key('a')});
  RunUntil([this] { return ShardOf(home(0)).context().IsPaused(slot()); });
  EXPECT_EQ(Await(Send(home(0), {"SET", other, "1"})), "+OK\r\n");
  EXPECT_EQ(Await(script), ":1\r\n");
  EXPECT_EQ(Times("batch does not fit one slot"), returned);
}

TEST_F(LongWorkScenario, DumpTakesBreaksWhileItEncodes) {
  constexpr int kMembers = 1000;
  Await(Send(home(0), WithMembers("SADD", set_, kMembers)));
  Settle();
  const auto steps_of = [this](const std::string& name) {
    Send(home(0), {name, set_});
    RunUntil([this] { return ShardOf(home(0)).context().IsPaused(slot()); });
    int steps = 0;
    RunUntil([&] { return ++steps, !ShardOf(home(0)).context().IsPaused(slot()); });
    return steps;
  };
  const int reading = steps_of("SMEMBERS");
  EXPECT_GT(steps_of("DUMP"), reading + kMembers / 2);
}

TEST_F(LongWorkScenario, ImageWaitsForTheLastSlice) {
  Send(home(0), WithMembers("SADD", set_, 3000));
  RunUntil([this] { return ReplicaOf(home(0)).is_unfinished(); });
  MergeFromFirstHome();
  RunFor(kNoticedUs);
  EXPECT_EQ(ShardOf(home(2)).stats().merges_done, 1u);
  EXPECT_EQ(ReplicaOf(home(2)).row_count(), 3000u);
  Settle();
}

TEST_F(LongWorkScenario, LateSlicesDoNotBringBackWhatAMergeHasRemoved) {
  Send(home(0), WithMembers("SADD", set_, 3000));
  RunUntil([this] { return ReplicaOf(home(2)).is_unfinished(); });
  cluster().PauseNode(home(2));
  EXPECT_EQ(Await(Send(home(0), WithMembers("SREM", set_, 2990))), ":2990\r\n");
  RunUntil([this] { return !ReplicaOf(home(0)).is_unfinished(); });
  cluster().ResumeNode(home(2));
  MergeFromFirstHome();
  WatchRowsPerTurn(home(2));
  RunUntil([this] { return ShardOf(home(2)).stats().merges_done > 0; });
  RunFor(kNoticedUs);
  EXPECT_EQ(ReplicaOf(home(2)).row_count(), 10u);
  EXPECT_LE(most_rows_per_turn_, 2U) << "the image has not waited for the slices";
  Settle();
}

TEST_F(LongWorkScenario, NoLimitEndsALongCommandOrThoseBehindIt) {
  EXPECT_EQ(Do(home(0), 'm', "SADD", {"0"}), ":1\r\n");
  const uint64_t begun_us = cluster().scheduler().now_us();
  const Call* slow = Send(home(1), WithMembers("SMISMEMBER", set_, 16000));
  const Call* behind = Send(home(1), 'm', "SADD", {"1"});
  // Turns take almost no time here, so the coordinator gets only a sliver of it.
  while (!slow->reply && !slow->given_up && cluster().failure().empty()) {
    cluster().PauseNode(home(0));
    RunFor(50'000);
    cluster().ResumeNode(home(0));
    RunFor(100);
  }
  EXPECT_TRUE(Await(slow).starts_with("*16000\r\n:1\r\n:0\r\n"));
  EXPECT_EQ(Await(behind), ":1\r\n");
  EXPECT_GT(cluster().scheduler().now_us() - begun_us, 2 * cluster().options().shard.request_timeout_us);
  Settle();
}

class RefusedTransactionScenario : public LongWorkScenario {
 protected:
  static Options WithSmallEvents() {
    Options options = WithTinySteps();
    options.shard.event_bytes_max = 10'000;
    return options;
  }
  RefusedTransactionScenario() : LongWorkScenario(WithSmallEvents()) {}
};

// Regression: they held the slot for a minute after the client had got the error.
TEST_F(RefusedTransactionScenario, ItsWaitingStepsDoNotRun) {
  constexpr size_t kReads = 100;
  EXPECT_EQ(Await(Send(home(0), WithMembers("SADD", set_, 100))), ":100\r\n");
  std::vector<Command> commands(kReads, {"SMEMBERS", set_});
  commands.push_back({"SET", cluster().KeysOf(cluster().slots()[1])[0] + ":large", std::string(11'000, 'x')});
  const uint64_t paused_before = Times("command paused");
  EXPECT_TRUE(Await(Send(home(1), Multi(commands))).starts_with("-ERR"));
  EXPECT_EQ(Do(home(0), 'm', "SCARD"), ":100\r\n");
  EXPECT_LT(Times("command paused") - paused_before, kReads / 2);
}

class SlowStoreScenario : public LongWorkScenario {
 protected:
  static constexpr uint64_t kTimeoutUs = 1'000'000;
  static Options WithShortTimeout() {
    Options options = WithTinySteps();
    options.shard.request_timeout_us = kTimeoutUs;
    return options;
  }

  SlowStoreScenario() : LongWorkScenario(WithShortTimeout()) {}
};

TEST_F(SlowStoreScenario, HomesTakeALargeEventSlowlyAndItsTimeLimitWaits) {
  for (const size_t node : {home(1), home(2)}) cluster().node(node).disk().SetBehind(true);
  const Call* add = Send(home(0), WithMembers("SADD", set_, 250));
  RunFor(kTimeoutUs);
  EXPECT_EQ(Await(Send(home(1), {"SET", cluster().KeysOf(cluster().slots()[1])[0], "1"})), "+OK\r\n");
  EXPECT_TRUE(ReplicaOf(home(1)).clock().empty());
  EXPECT_EQ(Await(add), ":250\r\n");
  EXPECT_GT(add->replied_us - add->invoked_us, 2 * kTimeoutUs);
  Settle();
}

TEST_F(SlowStoreScenario, LongWorkWaitsForEachShortBacklogOfTheStore) {
  const Call* add = Send(home(0), WithMembers("SADD", set_, 1000));
  const auto rows = [this] { return ReplicaOf(home(1)).row_count(); };
  RunUntil([&] { return rows() > 0; });
  for (int backlog = 0; backlog < 3; ++backlog) {
    const uint64_t before = rows();
    cluster().node(home(1)).disk().SetBehind(true);
    RunFor(kTimeoutUs / 2);
    EXPECT_LE(rows(), before + 1);
    cluster().node(home(1)).disk().SetBehind(false);
    RunUntil([&] { return rows() > before + 10; });
  }
  EXPECT_EQ(Await(add), ":1000\r\n");
  Settle();
}

TEST_F(LongWorkScenario, CrashWhileAnEventIsStoredAheadLeavesNothing) {
  const auto has_pieces = [this] { return HasEventPieces(home(2), slot()); };
  Send(home(0), WithMembers("SADD", set_, 1000));
  RunUntil(has_pieces);
  ASSERT_TRUE(ReplicaOf(home(2)).clock().empty());
  cluster().CrashNode(home(2), SIZE_MAX, 1000);
  cluster().StartNode(home(2));
  EXPECT_FALSE(has_pieces());
  Settle();
  EXPECT_EQ(ReplicaOf(home(2)).row_count(), 1000u);
  EXPECT_FALSE(has_pieces());
}

TEST_F(LongWorkScenario, ScopeThatIsRepeatedAfterACrashLosesNothing) {
  Await(Send(home(0), WithMembers("SADD", set_, 200)));
  Settle();
  const char* const refill =
      "redis.call('del', KEYS[1]) for i = 1, 100 do redis.call('sadd', KEYS[1], i) end";
  Send(home(0), {"EVAL", refill, "1", set_});
  RunUntil([this] { return ReplicaOf(home(0)).row_count() < 200; });
  RunUntil([this] { return ReplicaOf(home(0)).row_count() >= 10; });
  cluster().CrashNode(home(0), SIZE_MAX, 1000);
  cluster().StartNode(home(0));
  EXPECT_TRUE(ReplicaOf(home(0)).has_unfinished_event());
  Settle();
  EXPECT_EQ(ReplicaOf(home(0)).row_count(), 100u);
}

// Regression: each round over the slots purged only a thousand rows of a slot.
TEST(ExpiryScenario, PurgesGoOnUntilTheSlotIsClean) {
  Scenario s;
  s.RunFor(kNoticedUs);
  const auto rows = [&] {
    return s.cluster().node(s.home(0)).ShardOf(s.slot()).slots().At(s.slot()).row_count();
  };
  Command command = {"MSETEX", "3000"};
  for (int i = 0; i < 3000; ++i) command.insert(command.end(), {s.Key('e') + std::to_string(i), "v"});
  command.insert(command.end(), {"PX", "100"});
  EXPECT_EQ(s.Await(s.Send(s.home(0), std::move(command))), ":1\r\n");
  for (int tick = 0; tick < 100 && rows() == 3000; ++tick) s.RunFor(100'000);
  s.RunFor(100'000);
  EXPECT_EQ(rows(), 0u);
  s.Settle();
}

// In between, the sweeper knows the deadline and does not look at the slot.
TEST(ExpiryScenario, SlotIsPurgedLongAfterItsFirstSweep) {
  Scenario s;
  s.RunFor(kNoticedUs);
  const replication::SlotReplica& replica =
      s.cluster().node(s.home(0)).ShardOf(s.slot()).slots().At(s.slot());
  EXPECT_EQ(s.Do(s.home(0), 'e', "SET", {"v", "PX", "9000"}), "+OK\r\n");
  s.RunFor(kNoticedUs);
  EXPECT_EQ(replica.row_count(), 1u);
  s.RunFor(kNoticedUs);
  EXPECT_EQ(replica.row_count(), 0u);
  s.Settle();
}

}  // namespace
}  // namespace orrery::simulation
