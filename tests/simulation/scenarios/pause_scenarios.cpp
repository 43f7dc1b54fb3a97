// Commands that must pause, although their slot has few rows (docs/internals/replication.md, long work).

#include <string>
#include <vector>

#include "simulation/scenarios/long_work_scenario.h"

namespace orrery::simulation {
namespace {

class UsualStepsScenario : public testing::Test, protected Scenario {};

TEST_F(UsualStepsScenario, ReadOfFewButLargeRowsPauses) {
  RunFor(kNoticedUs);
  EXPECT_EQ(Do(home(0), 'a', "SET", {std::string(3'000'000, '\x01')}), "+OK\r\n");
  const uint64_t paused = Times("command paused");
  EXPECT_EQ(Do(home(0), 'a', "BITCOUNT"), ":3000000\r\n");
  EXPECT_GT(Times("command paused"), paused);
}

// Regression: the loop stood still, and the node was taken for dead.
TEST(KeyWalkScenario, FewLargeStringsMakeItPause) {
  Options options = Scenario::Sizes();
  options.shard.rows_between_breaks = 100;
  Scenario s(options);
  s.RunFor(kNoticedUs);
  for (int i = 0; i < 40; ++i)
    EXPECT_EQ(s.Await(s.Send(s.home(0), {"SET", std::to_string(i) + s.Key('a'), std::string(6000, 'v')})),
              "+OK\r\n");
  const uint64_t paused = Times("command paused");
  EXPECT_TRUE(s.Await(s.Send(s.home(0), {"KEYS", "*"})).starts_with("*40\r\n"));
  EXPECT_GT(Times("command paused"), paused);
}

// The set is not in memory, and has lost all members but 1497, 1498 and 1499. The command must pause.
std::string ReplyAmongDeletedRows(std::vector<std::string> command) {
  Options options = Scenario::Sizes();
  options.shard.rows_between_breaks = 20;
  Scenario s(options);
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Await(s.Send(s.home(0), WithMembers("SADD", s.Key('m'), 1500))), ":1500\r\n");
  s.Settle();
  s.cluster().node(s.home(0)).StoreOf(s.slot()).ForgetCachedRows();
  EXPECT_EQ(s.Await(s.Send(s.home(0), WithMembers("SREM", s.Key('m'), 1497))), ":1497\r\n");
  const uint64_t paused = Times("command paused");
  command.insert(command.begin() + 1, s.Key('m'));
  std::string reply = s.Await(s.Send(s.home(0), command));
  EXPECT_GT(Times("command paused"), paused);
  return reply;
}

TEST(KeyWalkScenario, FewRowsAmongManyDeletedOnesMakeItPause) {
  for (const std::string& members :
       {ReplyAmongDeletedRows({"SMEMBERS"}), ReplyAmongDeletedRows({"SPOP", "3"})}) {
    EXPECT_TRUE(members.starts_with("*3\r\n"));
    for (const char* member : {"1497", "1498", "1499"}) EXPECT_NE(members.find(member), std::string::npos);
  }
}

TEST(KeyWalkScenario, FastCommandAmongManyDeletedRowsPauses) {
  EXPECT_TRUE(ReplyAmongDeletedRows({"SPOP"}).starts_with("$4\r\n149"));
}

TEST(KeyWalkScenario, ConsumerSkipsItsAcknowledgedEntriesWithoutAWalk) {
  Options options = Scenario::Sizes();
  options.shard.rows_between_breaks = 20;
  Scenario s(options);
  s.RunFor(kNoticedUs);
  const auto run = [&](const Command& command) { return s.Await(s.Send(s.home(0), command)); };
  const std::string stream = s.Key('m');
  Command acknowledge = {"XACK", stream, "g"};
  for (int ms = 1; ms <= 300; ++ms) {
    run({"XADD", stream, std::to_string(ms), "f", "v"});
    if (ms > 1 && ms < 300) acknowledge.push_back(std::to_string(ms));
  }
  run({"XGROUP", "CREATE", stream, "g", "0"});
  run({"XREADGROUP", "GROUP", "g", "c", "STREAMS", stream, ">"});
  s.Settle();
  s.cluster().node(s.home(0)).StoreOf(s.slot()).ForgetCachedRows();
  EXPECT_EQ(run(acknowledge), ":298\r\n");
  const uint64_t paused = Times("command paused");
  EXPECT_TRUE(
      run({"XPENDING", stream, "g", "(1-0", "+", "9", "c"}).starts_with("*1\r\n*4\r\n$5\r\n300-0\r\n"));
  EXPECT_EQ(Times("command paused"), paused);
  EXPECT_TRUE(run({"XPENDING", stream, "g", "(1-0", "+", "9"}).starts_with("*1\r\n"));
  EXPECT_GT(Times("command paused"), paused);
}

TEST(KeyWalkScenario, ManyDrawsFromFewRowsMakeItPause) {
  Options options = Scenario::Sizes();
  options.shard.rows_between_breaks = 200;
  Scenario s(options);
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Await(s.Send(s.home(0), WithMembers("SADD", s.Key('m'), 2))), ":2\r\n");
  ASSERT_FALSE(s.cluster().node(s.home(0)).StoreOf(s.slot()).MayLack(s.slot()));
  const uint64_t paused = Times("command paused");
  EXPECT_TRUE(s.Await(s.Send(s.home(0), {"SRANDMEMBER", s.Key('m'), "-1000"})).starts_with("*1000\r\n"));
  EXPECT_GT(Times("command paused"), paused);
}

TEST(KeyWalkScenario, ManyArgumentsThatTouchNoRowMakeItPause) {
  Options options = Scenario::Sizes();
  options.shard.rows_between_breaks = 200;
  Scenario s(options);
  s.RunFor(kNoticedUs);
  Command fields = {"BITFIELD", s.Key('a')}, places = {"GEOADD", s.Key('a')};
  for (int i = 0; i < 1000; ++i) {
    fields.insert(fields.end(), {"GET", "u8", "0"});
    places.insert(places.end(), {i < 999 ? "0" : "200", "0", "m"});
  }
  for (const auto& [command, reply] :
       {std::pair(fields, "*1000\r\n"), std::pair(places, "-ERR invalid longitude")}) {
    const uint64_t paused = Times("command paused");
    EXPECT_TRUE(s.Await(s.Send(s.home(0), command)).starts_with(reply));
    EXPECT_GT(Times("command paused"), paused) << command[0];
  }
}

TEST(KeyWalkScenario, ComparisonOfTwoSmallStringsPauses) {
  Scenario s(Scenario::WithHomeReads());
  s.RunFor(kNoticedUs);
  const std::string first = s.Key('a') + ":first", second = s.Key('a') + ":second";
  const std::string common(2000, 'c');
  EXPECT_EQ(s.Await(s.Send(s.home(0), {"MSET", first, "a" + common, second, common + "b"})), "+OK\r\n");
  const uint64_t paused = Times("command paused");
  EXPECT_EQ(s.Await(s.Send(s.home(1), {"LCS", first, second, "LEN"})), ":2000\r\n");
  EXPECT_GT(Times("command paused"), paused);
}

TEST(SparseStringScenario, SourceInAnotherSlotMakesACommandPause) {
  Options options = Scenario::Sizes();
  options.slots = 2;
  Scenario s(options);
  s.RunFor(kNoticedUs);
  const std::string sparse = s.cluster().KeysOf(s.cluster().slots()[1])[0] + ":sparse";
  EXPECT_EQ(s.Await(s.Send(s.home(0), {"SETRANGE", sparse, "30000000", "x"})), ":30000001\r\n");
  const uint64_t paused = Times("command paused");
  EXPECT_EQ(s.Await(s.Send(s.home(0), {"BITOP", "XOR", s.Key('a'), sparse, sparse})), ":30000001\r\n");
  EXPECT_GT(Times("command paused"), paused);
}

TEST(SparseStringScenario, CommandsOnOtherKindsOfValuesReadOnlyItsStart) {
  Scenario s;
  s.RunFor(kNoticedUs);
  const std::string sparse = s.Key('a') + ":sparse";
  EXPECT_EQ(s.Await(s.Send(s.home(0), {"SETRANGE", sparse, "30000000", "x"})), ":30000001\r\n");
  const uint64_t paused = Times("command paused");
  for (const Command& command : {Command{"PFADD", sparse, "x"}, Command{"PFCOUNT", sparse}})
    EXPECT_TRUE(s.Await(s.Send(s.home(0), command)).starts_with("-WRONGTYPE Key is not a valid HyperLogLog"));
  EXPECT_EQ(s.Await(s.Send(s.home(0), {"INCRBYFLOAT", sparse, "1"})), "-ERR value is not a valid float\r\n");
  EXPECT_EQ(Times("command paused"), paused);
}

// DGET reads the value as GET does, and then copies it.
TEST(SparseStringScenario, ReplyOfDgetGrowsWithBreaks) {
  int turns = 0;
  Options options = Scenario::Sizes();
  options.loops = 1;
  Scenario s(options);
  s.RunFor(kNoticedUs);
  const std::string sparse = s.Key('a') + ":sparse";
  EXPECT_EQ(s.Await(s.Send(s.home(0), {"SETRANGE", sparse, "30000000", "x"})), ":30000001\r\n");
  s.cluster().node(s.home(0)).machine().loop(0).OnTurnEnd([&turns] { ++turns; });
  const auto turns_of = [&](const std::string& name) {
    s.RunFor(kNoticedUs);
    turns = 0;
    EXPECT_TRUE(s.Await(s.Send(s.home(0), {name, sparse})).ends_with(std::string("\0x\r\n", 4)));
    return turns;
  };
  const int for_get = turns_of("GET");
  EXPECT_GT(turns_of("DGET"), for_get + 8);
}

TEST(SparseStringScenario, ReadOfItPausesAfterARestart) {
  Scenario s;
  s.RunFor(kNoticedUs);
  const std::string sparse = s.Key('a') + ":sparse";
  EXPECT_EQ(s.Await(s.Send(s.home(0), {"SETRANGE", sparse, "30000000", "x"})), ":30000001\r\n");
  s.RunFor(kNoticedUs);
  for (size_t home = 0; home < 3; ++home) {
    s.cluster().CrashNode(s.home(home), SIZE_MAX, 1000);
    s.RunFor(kNoticedUs);
    s.cluster().StartNode(s.home(home));
    s.RunFor(kNoticedUs);
  }
  const uint64_t paused = Times("command paused");
  EXPECT_EQ(s.Await(s.Send(s.home(0), {"GET", sparse})).size(), 30'000'014U);
  EXPECT_GT(Times("command paused"), paused);
}

TEST_F(UsualStepsScenario, LargeStringTravelsInPiecesAndIsAppliedInSlices) {
  RunFor(kNoticedUs);
  const uint64_t pieces = Times("piece of a long message sent"), sliced = Times("event applied in slices");
  EXPECT_EQ(Do(home(1), 'a', "SET", {std::string(8'400'000, '\x01')}), "+OK\r\n");
  EXPECT_EQ(Do(home(2), 'a', "BITCOUNT"), ":8400000\r\n");
  EXPECT_GT(Times("piece of a long message sent"), pieces);
  EXPECT_GT(Times("event applied in slices"), sliced);
}

}  // namespace
}  // namespace orrery::simulation
