// Short events that remove or change rows with large values (docs/internals/replication.md).

#include <algorithm>
#include <string>
#include <utility>

#include "simulation/scenarios/long_work_scenario.h"

namespace orrery::simulation {
namespace {

// Regression: only an event's own bytes counted, so a DEL could read gigabytes in one step.
class LargeRowScenario : public LongWorkScenario {
 protected:
  static constexpr uint64_t kRowsPerSlice = 2;
  static Options WithSmallSlices() {
    Options options = WithTinySteps();
    options.slots = 48;
    options.atomic_commands = commands::AtomicCommands::kAll;
    options.shard.slices = {.slice = 16, .unsliced_bytes_max = 20'000, .slice_bytes = 8000, .bulk_min = 4};
    options.shard.rows_between_breaks = 500;
    return options;
  }

  LargeRowScenario() : LongWorkScenario(WithSmallSlices()) {}
  // Returns the command that removes them.
  Command SetInOneSlot(int keys) {
    Command removal = {"DEL"};
    for (int i = 0; i < keys; ++i)
      Await(Send(home(0), {"SET", removal.emplace_back(set_ + std::to_string(i)), value_}));
    return removal;
  }
  std::string RunWatched(Command command) {
    RunFor(kNoticedUs);
    for (size_t node = 0; node < 3; ++node) WatchRowsPerTurn(node);
    const std::string reply = Await(Send(home(0), std::move(command)));
    RunFor(kNoticedUs);
    return reply;
  }
  void ExpectRowsOnAllNodes(uint64_t rows) {
    for (size_t node = 0; node < 3; ++node) EXPECT_EQ(ReplicaOf(node).row_count(), rows);
  }
  // Sets a string in each slot first. Returns the most events that a home applies in one turn.
  uint64_t EventsPerTurnOf(Command removal) {
    for (const SlotId id : cluster().slots()) Await(Send(home(0), {"SET", KeyIn(id), value_}));
    RunFor(kNoticedUs);
    const auto applied = [this] { return ShardOf(home(2)).stats().events_applied; };
    uint64_t most = 0;
    runtime::EventLoop& loop = cluster().node(home(2)).machine().loop(0);
    const auto watch = loop.OnTurnEnd([&, before = applied()]() mutable {
      most = std::max(most, applied() - std::exchange(before, applied()));
    });
    Await(Send(home(0), std::move(removal)));
    RunFor(kNoticedUs);
    loop.RemoveTurnEnd(watch);
    for (const SlotId id : cluster().slots()) EXPECT_EQ(ShardOf(home(2)).slots().At(id).row_count(), 0U);
    return most;
  }
  std::string KeyIn(SlotId id) { return cluster().KeysOf(id)[0] + ":large"; }

  const std::string value_ = std::string(5000, 'v');
};

TEST_F(LargeRowScenario, DelTakesSlices) {
  EXPECT_EQ(RunWatched(SetInOneSlot(20)), ":20\r\n");
  ExpectRowsOnAllNodes(0);
  EXPECT_EQ(most_rows_per_turn_, kRowsPerSlice);
}

TEST_F(LargeRowScenario, DelSurvivesACrashBetweenItsSlices) {
  const Command removal = SetInOneSlot(20);
  RunFor(kNoticedUs);
  Send(home(0), removal);
  RunUntil([this] { return ReplicaOf(home(2)).row_count() < 12; });
  Restart(home(2));
  EXPECT_TRUE(ReplicaOf(home(2)).has_unfinished_event());
  Settle();
  ExpectRowsOnAllNodes(0);
}

TEST_F(LargeRowScenario, DelTakesBreaks) {
  const Command removal = SetInOneSlot(70);
  const uint64_t breaks = Times("command paused");
  EXPECT_EQ(Await(Send(home(0), removal)), ":70\r\n");
  EXPECT_GT(Times("command paused"), breaks);
}

// The values that it reads use up the room for old rows, but its event is small.
TEST_F(LargeRowScenario, ScriptThatHasDroppedOldRowsReadsThemAgain) {
  SetInOneSlot(6);
  for (const char* name : {":x", ":y"}) Await(Send(home(0), {"SET", set_ + name, "small"}));
  const uint64_t reads = Times("old rows of an own event read again");
  const char* const script =
      "for i = 0, 5 do redis.call('STRLEN', KEYS[1] .. i) end "
      "return redis.call('DEL', KEYS[1] .. ':x', KEYS[1] .. ':y')";
  EXPECT_EQ(RunWatched({"EVAL", script, "1", set_}), ":2\r\n");
  EXPECT_GT(Times("old rows of an own event read again"), reads);
  ExpectRowsOnAllNodes(6);
}

TEST_F(LargeRowScenario, FlushTakesSlices) {
  SetInOneSlot(20);
  EXPECT_EQ(RunWatched({"FLUSHDB"}), "+OK\r\n");
  ExpectRowsOnAllNodes(0);
  EXPECT_EQ(most_rows_per_turn_, kRowsPerSlice);
}

TEST_F(LargeRowScenario, TrimTakesSlices) {
  const std::string stream = set_ + ":stream";
  for (int i = 0; i < 24; ++i) Await(Send(home(0), {"XADD", stream, "*", "field", value_}));
  const uint64_t rows = ReplicaOf(home(0)).row_count();
  EXPECT_EQ(RunWatched({"XTRIM", stream, "MAXLEN", "12"}), ":12\r\n");
  ExpectRowsOnAllNodes(rows - 12);
  EXPECT_EQ(most_rows_per_turn_, kRowsPerSlice);
}

// Two of the trims begin in one slice.
TEST_F(LargeRowScenario, SeveralTrimsTakeSlices) {
  Command script = {"EVAL",
                    "for _, key in ipairs(KEYS) do redis.call('XTRIM', key, 'MAXLEN', 4) end return 1", "3"};
  for (const char* name : {":x", ":y", ":z"}) {
    const std::string& stream = script.emplace_back(set_ + name);
    for (int i = 0; i < 12; ++i) Await(Send(home(0), {"XADD", stream, "*", "field", value_}));
  }
  const uint64_t rows = ReplicaOf(home(0)).row_count();
  EXPECT_EQ(RunWatched(script), ":1\r\n");
  ExpectRowsOnAllNodes(rows - 24);
  EXPECT_LE(most_rows_per_turn_, 2 * kRowsPerSlice);
}

TEST_F(LargeRowScenario, DelOfManySlotsTakesManyTurnsOnAHome) {
  Command removal = {"DEL"};
  for (const SlotId id : cluster().slots()) removal.push_back(KeyIn(id));
  EXPECT_LE(EventsPerTurnOf(removal), 8U);
}

TEST_F(LargeRowScenario, FlushOfManySlotsTakesManyTurnsOnAHome) {
  EXPECT_LE(EventsPerTurnOf({"FLUSHDB"}), 8U);
}

}  // namespace
}  // namespace orrery::simulation
