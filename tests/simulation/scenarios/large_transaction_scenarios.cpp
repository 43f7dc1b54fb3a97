// Scripts and transactions that read or write much (docs/internals/features.md).

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "simulation/scenarios/long_work_scenario.h"

namespace orrery::simulation {
namespace {

// Regression: a walk was one step once the script had changed a sorted set.
TEST_F(LongWorkScenario, WalkOverTheChangesOfAScriptTakesBreaks) {
  constexpr int kMembers = 1000;
  Await(Send(home(0), WithMembers("SADD", set_, kMembers)));
  RunFor(kNoticedUs);
  int paused_turns = 0;
  cluster().node(home(0)).machine().loop(0).OnTurnEnd(
      [&] { paused_turns += ShardOf(home(0)).context().IsPaused(slot()) ? 1 : 0; });
  const char* const script =
      "redis.call('SREM', KEYS[1], 7) redis.call('ZADD', KEYS[2], 1, 'x') return #redis.call('SMEMBERS', "
      "KEYS[1])";
  EXPECT_EQ(Await(Send(home(0), {"EVAL", script, "2", set_, set_ + ":ranking"})), ":999\r\n");
  EXPECT_GT(paused_turns, kMembers / 2);
}

TEST_F(LongWorkScenario, CommandThatNamesOneElementAgainAndAgainTakesBreaks) {
  constexpr int kTimes = 1000;
  Await(Send(home(0), {"XADD", set_, "1-1", "f", "v"}));
  Await(Send(home(0), {"XGROUP", "CREATE", set_, "g", "0"}));
  Await(Send(home(0), {"XREADGROUP", "GROUP", "g", "c", "STREAMS", set_, ">"}));
  RunFor(kNoticedUs);
  int paused_turns = 0;
  cluster().node(home(0)).machine().loop(0).OnTurnEnd(
      [&] { paused_turns += ShardOf(home(0)).context().IsPaused(slot()) ? 1 : 0; });
  Command acknowledge = {"XACK", set_, "g"};
  acknowledge.insert(acknowledge.end(), kTimes, "1-1");
  EXPECT_EQ(Await(Send(home(0), acknowledge)), ":1\r\n");
  EXPECT_GT(paused_turns, kTimes / 2);
}

class GuessBudgetScenario : public testing::Test, protected Scenario {
 protected:
  static Options WithSmallBudget() {
    Options options = Sizes();
    options.shard.guess_rows_max = 50;
    return options;
  }

  GuessBudgetScenario() : Scenario(WithSmallBudget()) {
    Await(Send(home(0), WithMembers("SADD", set_, 100)));
    RunFor(2'000'000);
  }
  std::string Run(const std::string& script) { return Await(Send(home(1), {"EVAL", script, "0", set_})); }
  void ExpectOneGuessAndOneGivenUp(const std::string& script, const std::string& reply) {
    const uint64_t given_up = Times("guess given up"), guessed = Times("reply of a step guessed");
    EXPECT_EQ(Run(script), reply);
    EXPECT_EQ(Times("guess given up"), given_up + 1);
    EXPECT_EQ(Times("reply of a step guessed"), guessed + 1);
  }

  const std::string set_ = Key('a') + ":set";
};

TEST_F(GuessBudgetScenario, GuessesGoOnAfterALongRead) {
  ExpectOneGuessAndOneGivenUp(
      "local all = redis.call('SMEMBERS', ARGV[1]) return #all + redis.call('SADD', ARGV[1], 'x')",
      ":101\r\n");
}

TEST_F(GuessBudgetScenario, GuessesEndWithALongWrite) {
  const uint64_t guessed = Times("reply of a step guessed");
  EXPECT_EQ(
      Run("local n = redis.call('COPY', ARGV[1], ARGV[1] .. 2) return n + redis.call('SCARD', ARGV[1] .. 2)"),
      ":101\r\n");
  EXPECT_EQ(Times("reply of a step guessed"), guessed);
}

TEST_F(GuessBudgetScenario, OnlyFastCommandsAreGuessedOnALargeString) {
  Await(Send(home(0), {"SETBIT", set_ + "2", "8000000", "1"}));
  RunFor(2'000'000);
  ExpectOneGuessAndOneGivenUp(
      "local key = ARGV[1] .. 2 return redis.call('BITCOUNT', key) + redis.call('STRLEN', key)",
      ":1000002\r\n");
}

// Regression: after a restart, the set counted as a large string. So scripts waited for each such command.
TEST_F(GuessBudgetScenario, ShortReadsOfACollectionAreGuessedAfterARestart) {
  Await(Send(home(0), WithMembers("RPUSH", set_ + "2", 5)));
  RunFor(kNoticedUs);
  cluster().CrashNode(home(1), SIZE_MAX, 1000);
  cluster().StartNode(home(1));
  RunFor(kNoticedUs);
  const std::string script = "return #redis.call('LRANGE', ARGV[1] .. 2, 0, 1)";
  EXPECT_EQ(Run(script), ":2\r\n");  // loads the rows
  const uint64_t guessed = Times("reply of a step guessed");
  EXPECT_EQ(Run(script), ":2\r\n");
  EXPECT_EQ(Times("reply of a step guessed"), guessed + 1);
}

constexpr char kSetAll[] =
    "for _, key in ipairs(KEYS) do redis.call('SET', key, string.rep('x', ARGV[1])) end return 1";

std::string KeyIn(Scenario* s, SlotId slot) {
  return s->cluster().KeysOf(slot)[0] + ":part";
}

/// The slots that the node coordinates, apart from the scenario's own.
std::vector<SlotId> SlotsAt(Scenario* s, size_t node) {
  std::vector<SlotId> slots = s->cluster().slots();
  std::erase_if(slots, [&](SlotId slot) {
    return slot == s->slot() || s->cluster().IndexOf(s->cluster().Homes(slot)[0]) != node;
  });
  return slots;
}

/// A large commit travels in pieces, which the trace does not name.
void RunUntilAnchorHasRows(Scenario* s) {
  const uint64_t until_us = s->cluster().scheduler().now_us() + kNoticedUs;
  while (s->cluster().node(s->home(0)).ShardOf(s->slot()).slots().At(s->slot()).row_count() == 0)
    ASSERT_TRUE(s->cluster().scheduler().now_us() < until_us && s->cluster().Step());
}

/// A script fills two sets. The slot of the second is not the anchor.
class LargePartScenario : public LongWorkScenario {
 protected:
  const Call* RunUntilPartHasPieces() {
    const char* const script =
        "for _, key in ipairs(KEYS) do for i = 1, 300 do redis.call('SADD', key, i) end end return 1";
    const Call* call = Send(leader_, {"EVAL", script, "2", set_, KeyIn(this, other_)});
    RunUntil([this] { return HasPieces(); });
    return call;
  }
  const replication::ShardContext& Holder() { return cluster().node(holder_).ShardOf(other_).context(); }
  bool HasPieces() { return HasEventPieces(holder_, other_); }

  const SlotId other_ = cluster().slots()[cluster().slots()[0] == slot() ? 1 : 0];
  const size_t holder_ = cluster().IndexOf(cluster().Homes(other_)[0]);
  const size_t leader_ = holder_ == home(2) ? home(1) : home(2);
};

// Regression: the step that applied a part also encoded and stored it, and took no break.
TEST_F(LargePartScenario, PartIsStoredBeforeTheCommit) {
  const Call* call = RunUntilPartHasPieces();
  EXPECT_TRUE(ReplicaOf(home(0)).clock().empty());
  EXPECT_EQ(Await(call), ":1\r\n");
  Settle();
  EXPECT_EQ(Holder().slots->At(other_).row_count(), 300U);
  EXPECT_FALSE(HasPieces());
}

TEST_F(LargePartScenario, PiecesGoWithTheirHold) {
  RunUntilPartHasPieces();
  cluster().CrashNode(leader_, SIZE_MAX, 1000);
  RunUntil([this] { return !cluster().node(holder_).ShardOf(other_).coordinator().holds().IsHeld(other_); });
  EXPECT_FALSE(HasPieces());
  EXPECT_EQ(Holder().slots->At(other_).row_count(), 0U);
}

TEST(LargeTransactionScenario, PartsArriveAFewAtATime) {
  Options options = Scenario::Sizes();
  options.nodes = options.loops = 1;
  options.slots = 20;
  options.shard.part_bytes_at_once = 1;
  Scenario s(options);
  s.RunFor(kNoticedUs);
  Command script = {"EVAL", kSetAll, "20"};
  for (const SlotId slot : s.cluster().slots()) script.push_back(KeyIn(&s, slot));
  script.emplace_back("1");
  ptrdiff_t written = 0, most_per_turn = 0;
  s.cluster().node(0).machine().loop(0).OnTurnEnd([&] {
    const ptrdiff_t now = std::ranges::count_if(s.cluster().slots(), [&](SlotId slot) {
      return s.cluster().node(0).ShardOf(slot).slots().At(slot).row_count() > 0;
    });
    most_per_turn = std::max(most_per_turn, now - std::exchange(written, now));
  });
  EXPECT_EQ(s.Await(s.Send(0, script)), ":1\r\n");
  EXPECT_EQ(written, 20);
  EXPECT_EQ(most_per_turn, 1);
}

// Regression: all slots ran their parts in one turn.
TEST(LargeTransactionScenario, CommandWithManyKeysTakesItsSlotsAFewAtATime) {
  constexpr int kKeysPerSlot = 600;
  const std::string value(200, 'v');  // too much to run in place
  for (const char* const name : {"MSET", "MSETNX"}) {
    Options options = Scenario::Sizes();
    options.nodes = options.loops = 1;
    options.slots = 10;
    Scenario s(options);
    s.RunFor(kNoticedUs);
    Command command = {name};
    for (const SlotId slot : s.cluster().slots()) {
      for (int i = 0; i < kKeysPerSlot; ++i)
        command.insert(command.end(), {KeyIn(&s, slot) + std::to_string(i), value});
    }
    size_t held = 0, most_per_turn = 0;
    s.cluster().node(0).machine().loop(0).OnTurnEnd([&] {
      const size_t before = std::exchange(held, s.cluster().node(0).ShardOf(s.slot()).held_slots());
      most_per_turn = std::max(most_per_turn, held - std::min(held, before));
    });
    EXPECT_FALSE(s.Await(s.Send(0, command)).starts_with('-')) << name;
    EXPECT_EQ(s.Await(s.Send(0, {"DBSIZE"})), ":6000\r\n") << name;
    EXPECT_EQ(most_per_turn, 2u) << name;
  }
}

TEST(LargeTransactionScenario, CommandWithManyKeysIsAtomicWithoutAReadQuorum) {
  Options options = Scenario::Sizes();
  options.nodes = options.r = 3;
  options.slots = 2;
  Scenario s(options);
  s.Isolate({s.home(2)});
  s.RunFor(kNoticedUs);
  Command command = {"MSET"};
  for (size_t i = 0; i < 3000; ++i)
    command.insert(command.end(), {KeyIn(&s, s.cluster().slots()[i % 2]) + std::to_string(i), "v"});
  const uint64_t given_up = Times("MSET without a transaction");
  EXPECT_EQ(s.Await(s.Send(s.home(0), command)), "+OK\r\n");
  EXPECT_EQ(Times("MSET without a transaction"), given_up);
}

// It takes a hold, unless no home is in reach.
TEST(LargeTransactionScenario, MultiWithALargeValueInOneSlot) {
  Scenario s;
  const std::string key = KeyIn(&s, s.slot()), value(size_t{5} << 20, 'v');
  const uint64_t before = Times("large batch takes a hold");
  const std::string replies = "$5242880\r\n" + value + "\r\n:5242880\r\n";
  EXPECT_TRUE(s.Await(s.Send(s.away(0), {"MULTI", "SET", key, value, ";", "GET", key, ";", "STRLEN", key})) ==
              "*3\r\n+OK\r\n" + replies);
  EXPECT_EQ(Times("large batch takes a hold"), before + 1);
  EXPECT_TRUE(s.Await(s.Send(s.away(0), {"MULTI", "GET", key, ";", "STRLEN", key})) == "*2\r\n" + replies);
  s.Isolate({s.away(0), s.away(1)});
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Await(s.Send(s.away(0), {"MULTI", "SET", key, value})), "*1\r\n+OK\r\n");
}

// With a hold, each row would count 128 bytes more.
TEST(LargeTransactionScenario, MultiInOneSlotHasTheLimitOfACommand) {
  Options options = Scenario::Sizes();
  options.shard.event_bytes_max = size_t{6} << 20;
  Scenario s(options);
  const std::string key = KeyIn(&s, s.slot());
  Command multi = WithMembers("SADD", key + ":set", 8000);
  multi.insert(multi.begin(), {"MULTI", "SET", key, std::string(size_t{5} << 20, 'v'), ";"});
  EXPECT_EQ(s.Await(s.Send(s.away(0), multi)), "*2\r\n+OK\r\n:8000\r\n");
}

// The delivery takes several times as long as a lease. After a minute, the script no longer counts as long
// work, for which leases would wait.
TEST(LargeTransactionScenario, HoldsLastUntilTheirPartsHaveCome) {
  Options options = Scenario::Sizes();
  options.slots = 40;
  options.shard.takes_guesses = false;
  Scenario s(options);
  s.RunFor(kNoticedUs);
  s.cluster().network().SetAllSlow(50'000);
  const std::string wait = "for i = 1, 650 do local value = redis.call('GET', KEYS[1]) end ";
  Command script = {"EVAL", wait + kSetAll, "40"};
  for (const SlotId slot : s.cluster().slots()) script.push_back(KeyIn(&s, slot));
  script.emplace_back("200000");
  const uint64_t lapsed = Times("slot goes on under a new actor");
  s.Send(s.away(0), script);
  s.RunFor(90'000'000);
  EXPECT_EQ(Times("slot goes on under a new actor"), lapsed);
  EXPECT_EQ(s.Await(s.Send(0, {"STRLEN", script[42]})), ":200000\r\n");
}

// The first part goes to a node that counts as up, but answers nothing. The record is so large that
// recovery does not hurry.
TEST(LargeTransactionScenario, SilentSlotDoesNotHoldUpTheOtherParts) {
  Options options = Scenario::Sizes();
  options.slots = 40;
  Scenario s(options);
  s.RunFor(kNoticedUs);
  const size_t leader = s.away(0);
  std::vector<SlotId> others = SlotsAt(&s, s.home(1));
  const SlotId silent = *std::ranges::min_element(others);
  others = SlotsAt(&s, leader);
  const SlotId healthy = *std::ranges::max_element(others);
  ASSERT_LT(silent, healthy);
  s.Send(leader,
         {"EVAL", kSetAll, "3", s.Key('a') + ":part", KeyIn(&s, silent), KeyIn(&s, healthy), "3500000"});
  RunUntilAnchorHasRows(&s);
  for (const size_t sender : {leader, s.home(0)}) s.cluster().network().SetSlow(sender, s.home(1), 900'000);
  s.RunFor(600'000);
  EXPECT_GT(s.cluster().node(leader).ShardOf(healthy).slots().At(healthy).row_count(), 0U);
}

class RecordPiecesScenario : public LongWorkScenario {
 protected:
  static Options WithSmallPieces() {
    Options options = Sizes();
    options.slots = 20;
    options.shard.record_piece_bytes = kPieceBytes;
    options.shard.slices.unsliced_bytes_max = options.shard.slices.slice_bytes = 2 * kPieceBytes;
    return options;
  }

  RecordPiecesScenario() : LongWorkScenario(WithSmallPieces()) {}
  const Call* SetAll(size_t leader, const std::string& before = "") {
    Command script = {"EVAL", before + kSetAll, "20"};
    for (const SlotId slot : cluster().slots()) script.push_back(KeyIn(this, slot));
    script.emplace_back("300");
    return Send(leader, script);
  }
  uint64_t RowsOfAnchor() { return ReplicaOf(home(1)).row_count(); }
  void ExpectAllPartsAndNoRecord() {
    RunFor(2 * kNoticedUs);
    for (const SlotId slot : cluster().slots())
      EXPECT_EQ(Await(Send(home(1), {"STRLEN", KeyIn(this, slot)})), ":300\r\n") << slot;
    EXPECT_EQ(RowsOfAnchor(), 1U);
  }

  static constexpr size_t kPieceBytes = 500;
};

TEST_F(RecordPiecesScenario, AreWrittenAFewInEachTurnAndGoWithTheRecord) {
  uint64_t most_rows = 0, most_per_turn = 0;
  cluster().node(home(1)).machine().loop(slot() % Sizes().loops).OnTurnEnd([&] {
    if (RowsOfAnchor() > most_rows)
      most_per_turn = std::max(most_per_turn, RowsOfAnchor() - std::exchange(most_rows, RowsOfAnchor()));
  });
  EXPECT_EQ(Await(SetAll(away(0))), ":1\r\n");
  ExpectAllPartsAndNoRecord();
  EXPECT_GT(most_rows, size_t{19} * 300 / kPieceBytes);
  EXPECT_LE(most_per_turn, 4U);
}

TEST_F(RecordPiecesScenario, AreDeliveredAfterTheLossOfLeaderAndCoordinator) {
  const uint64_t read = Times("piece of a commit record read");
  SetAll(away(0));
  RunUntilAnchorHasRows(this);
  cluster().CrashNode(away(0), SIZE_MAX, 1000);
  RunUntil([&] { return Times("piece of a commit record read") >= read + 2; });
  cluster().CrashNode(home(0), SIZE_MAX, 1000);
  ExpectAllPartsAndNoRecord();
}

TEST_F(RecordPiecesScenario, SurviveTheFlushOfTheirTransactionAndARestartOfAllNodes) {
  EXPECT_EQ(Await(Send(home(0), {"SET", KeyIn(this, slot()) + ":old", "1"})), "+OK\r\n");
  const uint64_t read = Times("piece of a commit record read");
  SetAll(away(0), "redis.call('GET', KEYS[1]) redis.call('FLUSHALL') ");
  RunUntil([this] { return ShardOf(home(1)).context().slots->IsUnfinished(slot()); });
  for (const size_t node : cluster().members()) Restart(node);
  ExpectAllPartsAndNoRecord();
  EXPECT_GT(Times("piece of a commit record read"), read);
}

// The leader is no home of the anchor, so it sees nothing of the event that it waits for.
TEST(LargeTransactionScenario, CommitGetsTimeForThePiecesOfItsRecord) {
  Options options = Scenario::Sizes();
  options.slots = 40;
  options.shard.request_timeout_us = 20'000;
  Scenario s(options);
  s.RunFor(kNoticedUs);
  const size_t leader = s.away(0);
  const Call* call = s.Send(
      leader, {"EVAL", kSetAll, "2", s.Key('a') + ":part", KeyIn(&s, SlotsAt(&s, leader).at(0)), "3000000"});
  s.RunUntilTraced(" Commit ");
  s.cluster().network().SetSlow(s.home(0), leader, 650'000);
  EXPECT_EQ(s.Await(call), ":1\r\n");
}

// Both transactions have the same anchor, so their records share a row. Only the small one loses its leader.
TEST(LargeTransactionScenario, RecoveryOfASmallRecordLeavesALargeOneToItsLeader) {
  Options options = Scenario::Sizes();
  options.slots = 40;
  Scenario s(options);
  s.RunFor(kNoticedUs);
  const size_t anchor = s.home(0), leader = s.away(0), lost_leader = s.away(1);
  const auto send = [&](size_t entry, size_t other, const std::string& bytes) {
    return s.Send(entry,
                  {"EVAL", kSetAll, "2", s.Key('a') + bytes, KeyIn(&s, SlotsAt(&s, other).at(0)), bytes});
  };
  const uint64_t recovered = Times("transaction finished from its commit record");
  const Call* large = send(leader, s.home(1), "8000000");
  RunUntilAnchorHasRows(&s);
  s.cluster().network().SetSlow(leader, s.home(1), 400'000);
  send(lost_leader, anchor, "1");
  s.RunUntilTraced(" Commit ");
  s.cluster().CrashNode(lost_leader, SIZE_MAX, 1000);
  s.RunFor(300'000);
  EXPECT_FALSE(large->succeeded());
  EXPECT_EQ(Times("transaction finished from its commit record"), recovered + 1);
  EXPECT_EQ(s.Await(large), ":1\r\n");
}

}  // namespace
}  // namespace orrery::simulation
