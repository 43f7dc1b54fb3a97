#include <gtest/gtest.h>

#include <algorithm>

#include "commands/across_slots/slot_split.h"
#include "commands/fake_cluster.h"
#include "commands/reply_bytes.h"

namespace orrery::commands {
namespace {

using replication::Outcome;
using replication::Response;

Response Fails(const std::string& detail) {
  return {Outcome::kClusterDown, detail};
}

/// Builds a call from a command name, keys, and the arguments between them.
std::vector<std::string_view> Call(std::string_view name, const std::vector<std::string>& words) {
  std::vector<std::string_view> args = {name};
  args.append_range(words);
  return args;
}

TEST(SplitTest, ACommandWithManyKeysSendsAFewAtATime) {
  FakeCluster cluster;
  std::vector<std::string> keys;
  std::vector<std::string> pairs;
  std::string values = "*3000\r\n";
  for (int i = 1000; i < 4000; ++i) {
    keys.push_back("key" + std::to_string(i));
    pairs.insert(pairs.end(), {keys.back(), std::to_string(i)});
    values += "$4\r\n" + pairs.back() + "\r\n";
  }
  EXPECT_EQ(cluster.Run(Call("MSETNX", pairs)), ":1\r\n");
  EXPECT_EQ(cluster.Run(Call("MGET", keys)), values);
  EXPECT_EQ(cluster.Run(Call("MSET", pairs)), "+OK\r\n");
  EXPECT_EQ(cluster.Run(Call("MGET", keys)), values);
  EXPECT_EQ(cluster.Run(Call("DEL", keys)), ":3000\r\n");
  EXPECT_LE(cluster.in_flight_max(), 1024u);
  // Otherwise the client's next command could overtake the last keys.
  EXPECT_TRUE(
      Dispatcher::RunsAlone(*CommandTable::Get().Find("DEL"), Call("DEL", keys), AtomicCommands::kNone));
}

TEST(SplitTest, ACommandWithLongValuesSendsAFewAtATime) {
  FakeCluster cluster;
  std::vector<std::string> pairs;
  for (int i = 0; i < 8; ++i)
    pairs.insert(pairs.end(), {std::to_string(i), std::string(size_t{3} << 19, 'v')});
  EXPECT_EQ(cluster.Run(Call("MSET", pairs)), "+OK\r\n");
  EXPECT_EQ(cluster.in_flight_max(), 3u);
  EXPECT_TRUE(
      Dispatcher::RunsAlone(*CommandTable::Get().Find("MSET"), Call("MSET", pairs), AtomicCommands::kNone));
}

TEST(SplitTest, AnMgetSendsFewKeysAtFirstIfEarlierOnesHadLongValues) {
  FakeCluster cluster;
  std::vector<std::string> short_ones, long_ones;
  for (int i = 0; i < 300; ++i) {
    short_ones.push_back("short" + std::to_string(i));
    long_ones.push_back("long" + std::to_string(i));
    cluster.Run(Call("SET", {long_ones.back(), std::string(70'000, 'v')}));
  }
  const auto first_round = [&](const std::vector<std::string>& keys) {
    cluster.ForgetInFlightMax();
    EXPECT_TRUE(cluster.Run(Call("MGET", keys)).starts_with("*" + std::to_string(keys.size())));
    return cluster.in_flight_max();
  };
  EXPECT_LE(first_round(long_ones), 66u);
  for (int i = 0; i < 20; ++i) first_round(short_ones);
  EXPECT_GE(first_round(short_ones), 290u);
  first_round(long_ones);
  for (int i = 0; i < 20; ++i) first_round({short_ones.begin(), short_ones.begin() + 10});
  EXPECT_LE(first_round(long_ones), 66u);
}

// Each of the three phases takes several turns. The caller's arguments are gone by then.
TEST(SplitTest, GroupsAndJoinsInSlices) {
  FakeCluster cluster;
  const std::string large(size_t{9} << 20, 'v');
  cluster.Run({"mset", "{7}", large, "{8}", "small"});
  std::vector<std::string> keys = {"{7}"};
  std::string values = "*40001\r\n" + Bulk(large);
  for (int i = 0; i < 40'000; ++i) {
    keys.push_back(i % 2 == 0 ? "{8}" : "{" + std::to_string(i % 100) + "}absent");
    values += i % 2 == 0 ? Bulk("small") : "$-1\r\n";
  }
  cluster.ClearLog();
  std::optional<std::string> reply;
  cluster.Start(Call("MGET", keys), &reply);
  for (std::string& key : keys) key.assign(key.size(), 'x');
  for (int turn = 0; turn < 2; ++turn) ASSERT_TRUE(cluster.Step());
  EXPECT_TRUE(cluster.log().empty());
  cluster.Settle();
  EXPECT_TRUE(reply == values);
}

TEST(SplitTest, PartsBorrowLongValues) {
  const auto words = std::make_shared<const std::vector<std::string>>(
      std::vector<std::string>{"MSET", "a", std::string(5000, 'a'), "b", "short"});
  const SharedStringsPtr shared = ShareStrings({words->begin(), words->end()}, words);
  const CommandSpec& mset = *CommandTable::Get().Find("mset");
  const std::vector<SlotPart> parts = SplitBySlot(mset, shared->strings);
  EXPECT_EQ(PartArguments(mset.keys, shared->strings, parts[0], shared)[2].data(), (*words)[2].data());
  EXPECT_EQ(PartArguments(mset.keys, shared->strings, parts[1], shared).shared(), nullptr);
}

TEST(SplitTest, RepliesAreInTheOrderOfTheKeysWhateverTheOrderOfArrival) {
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    SCOPED_TRACE(seed);
    FakeCluster cluster(seed);
    std::vector<std::string> pairs;
    std::vector<std::string> keys;
    std::string expected = "*61\r\n";
    for (int i = 0; i < 60; ++i) {
      keys.push_back(i % 3 == 0 ? "{tag}" + std::to_string(i) : "key" + std::to_string(i));
      pairs.push_back(keys.back());
      pairs.push_back("value" + std::to_string(i));
      expected += Bulk(pairs.back());
    }
    keys.push_back("absent");
    expected += "$-1\r\n";
    EXPECT_EQ(cluster.Run(Call("MSET", pairs)), "+OK\r\n");
    EXPECT_EQ(cluster.Run(Call("MGET", keys)), expected);
  }
}

TEST(SplitTest, KeysOfOneSlotTravelTogether) {
  FakeCluster cluster;
  cluster.Run({"mget", "{a}1", "{b}1", "{a}2", "{b}2"});
  EXPECT_EQ(cluster.log().size(), 2u);
  cluster.ClearLog();
  cluster.Run({"mset", "{a}1", "x", "{a}2", "y"});
  EXPECT_EQ(cluster.log().size(), 1u);
}

TEST(SplitTest, KeysGivenTwiceCountTwice) {
  FakeCluster cluster;
  cluster.Run({"mset", "a", "1", "b", "2"});
  EXPECT_EQ(cluster.Run({"exists", "a", "b", "a", "c"}), ":3\r\n");
  EXPECT_EQ(cluster.Run({"mget", "b", "a", "b"}), "*3\r\n" + Bulk("2") + Bulk("1") + Bulk("2"));
  EXPECT_EQ(cluster.Run({"touch", "a", "b"}), ":2\r\n");
  EXPECT_EQ(cluster.Run({"del", "a", "a", "b", "c"}), ":2\r\n");
  EXPECT_EQ(cluster.Run({"unlink", "a", "b"}), ":0\r\n");
}

TEST(SplitTest, LaterValueOfAKeyGivenTwiceWins) {
  FakeCluster cluster;
  EXPECT_EQ(cluster.Run({"mset", "a", "1", "b", "2", "a", "3"}), "+OK\r\n");
  EXPECT_EQ(cluster.Run({"get", "a"}), Bulk("3"));
}

TEST(SplitTest, NullsAreThoseOfTheProtocol) {
  FakeCluster cluster;
  cluster.session.resp = 3;
  EXPECT_EQ(cluster.Run({"mget", "a", "b"}), "*2\r\n_\r\n_\r\n");
}

TEST(SplitTest, FirstErrorInKeyOrderIsTheReply) {
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    SCOPED_TRACE(seed);
    FakeCluster cluster(seed);
    const auto keys = KeysOfDistinctSlots("k", 6);
    cluster.Fail(SlotOf(keys[4]), Fails("late"));
    cluster.Fail(SlotOf(keys[2]), Fails("early"));
    for (const char* name : {"MGET", "DEL", "EXISTS", "UNLINK", "MSET"}) {
      const std::string reply = cluster.Run(Call(name, keys));
      EXPECT_TRUE(reply.starts_with("-CLUSTERDOWN early") || reply.ends_with("(CLUSTERDOWN early)\r\n"))
          << reply;
    }
    // Writes to the other slots are not rolled back.
    cluster.Fail(SlotOf(keys[2]), std::nullopt);
    cluster.Fail(SlotOf(keys[4]), std::nullopt);
    EXPECT_EQ(cluster.Run({"get", keys[0]}), Bulk(keys[1]));
    EXPECT_EQ(cluster.Run({"get", keys[2]}), "$-1\r\n");
  }
}

TEST(SplitTest, MsetWithoutAValueIsRefusedBeforeAnythingIsWritten) {
  FakeCluster cluster;
  EXPECT_EQ(cluster.Run({"mset", "a", "1", "b"}), "-ERR wrong number of arguments for 'mset' command\r\n");
  EXPECT_EQ(cluster.Run({"msetnx", "a", "1", "b"}),
            "-ERR wrong number of arguments for 'msetnx' command\r\n");
  EXPECT_TRUE(cluster.log().empty());
}

TEST(SplitTest, PipelinedReadsOfSeveralSlotsSeeEarlierWrites) {
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    SCOPED_TRACE(seed);
    FakeCluster cluster(seed);
    std::optional<std::string> replies[4];
    cluster.Start({"set", "a", "1"}, &replies[0]);
    cluster.Start({"mset", "b", "2", "c", "3"}, &replies[1]);
    cluster.Start({"mget", "a", "b", "c"}, &replies[2]);
    cluster.Start({"del", "a", "c"}, &replies[3]);
    cluster.Settle();
    EXPECT_EQ(replies[2], "*3\r\n" + Bulk("1") + Bulk("2") + Bulk("3"));
    EXPECT_EQ(replies[3], ":2\r\n");
  }
}

TEST(MsetNxTest, WritesAllOrNothingWithoutInterference) {
  FakeCluster cluster;
  EXPECT_EQ(cluster.Run({"msetnx", "a", "1", "b", "2"}), ":1\r\n");
  EXPECT_EQ(cluster.Run({"msetnx", "b", "9", "c", "9"}), ":0\r\n");
  EXPECT_EQ(cluster.Run({"mget", "a", "b", "c"}), "*3\r\n" + Bulk("1") + Bulk("2") + "$-1\r\n");
}

TEST(MsetNxTest, OneSlotIsOneAtomicRequest) {
  FakeCluster cluster;
  EXPECT_EQ(cluster.Run({"msetnx", "{t}a", "1", "{t}b", "2"}), ":1\r\n");
  EXPECT_EQ(cluster.log().size(), 1u);
}

TEST(MsetNxTest, ASlotThatCannotBeAskedKeepsAllFromBeingWritten) {
  FakeCluster cluster;
  const auto keys = KeysOfDistinctSlots("k", 2);
  cluster.Fail(SlotOf(keys[1]), Fails("away"));
  EXPECT_EQ(cluster.Run({"msetnx", keys[0], "1", keys[1], "2"}), "-CLUSTERDOWN away\r\n");
  EXPECT_EQ(cluster.Run({"exists", keys[0]}), ":0\r\n");
}

// No single reply is too long for a turn.
TEST(GatherTest, ParsesTheRowsOfManySlotsInSeveralTurns) {
  const std::vector<std::string> keys = KeysOfDistinctSlots("set", 40);
  const auto steps_with = [&](const std::string& member) {
    FakeCluster cluster;
    for (const std::string& key : keys) cluster.Run({"sadd", key, member});
    std::optional<std::string> reply;
    cluster.Start(Call("SUNION", keys), &reply);
    int steps = 0;
    while (cluster.Step()) ++steps;
    EXPECT_TRUE(reply == "*1\r\n" + Bulk(member));
    return steps;
  };
  EXPECT_GT(steps_with(std::string(kReplyBytesPerTurn / 4, 'm')), steps_with("m") + 5);
}

TEST(GatherTest, RenameAcrossSlotsKeepsTheExpiry) {
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    SCOPED_TRACE(seed);
    FakeCluster cluster(seed);
    cluster.Run({"set", "from", "v", "PX", "5000"});
    cluster.Run({"set", "to", "old"});
    EXPECT_EQ(cluster.Run({"rename", "from", "to"}), "+OK\r\n");
    EXPECT_EQ(cluster.Run({"mget", "from", "to"}), "*2\r\n$-1\r\n" + Bulk("v"));
    EXPECT_EQ(cluster.Run({"pttl", "to"}), ":5000\r\n");
  }
}

TEST(GatherTest, RenameOfAnAbsentKeyChangesNothing) {
  FakeCluster cluster;
  cluster.Run({"set", "to", "old"});
  EXPECT_EQ(cluster.Run({"rename", "from", "to"}), "-ERR no such key\r\n");
  EXPECT_EQ(cluster.Run({"get", "to"}), Bulk("old"));
}

TEST(GatherTest, RenamenxLeavesBothKeysIfTheNameIsTaken) {
  FakeCluster cluster;
  cluster.Run({"mset", "from", "1", "to", "2"});
  EXPECT_EQ(cluster.Run({"renamenx", "from", "to"}), ":0\r\n");
  EXPECT_EQ(cluster.Run({"mget", "from", "to"}), "*2\r\n" + Bulk("1") + Bulk("2"));
  cluster.Run({"del", "to"});
  EXPECT_EQ(cluster.Run({"renamenx", "from", "to"}), ":1\r\n");
  EXPECT_EQ(cluster.Run({"mget", "from", "to"}), "*2\r\n$-1\r\n" + Bulk("1"));
}

TEST(GatherTest, RenameLeavesWhatOthersWroteToTheSourceMeanwhile) {
  FakeCluster cluster;
  cluster.Run({"set", "from", "v"});
  std::optional<std::string> other;
  bool interfered = false;
  cluster.on_run = [&](const replication::Request& request) {
    if (request.args[0] != "rename" || std::exchange(interfered, true)) return;
    cluster.Start({"set", "from", "new"}, &other);
  };
  EXPECT_EQ(cluster.Run({"rename", "from", "to"}), "+OK\r\n");
  ASSERT_EQ(other, "+OK\r\n");
  EXPECT_EQ(cluster.Run({"mget", "from", "to"}), "*2\r\n" + Bulk("new") + Bulk("v"));
}

TEST(GatherTest, RenameOfACounterKeepsItsSum) {
  FakeCluster cluster;
  cluster.Run({"set", "from", "40"});
  cluster.Run({"incrby", "from", "2"});
  EXPECT_EQ(cluster.Run({"rename", "from", "to"}), "+OK\r\n");
  EXPECT_EQ(cluster.Run({"incr", "to"}), ":43\r\n");
  EXPECT_EQ(cluster.Run({"incr", "from"}), ":1\r\n");
}

TEST(GatherTest, RenameLeavesWhatOthersCountedAtTheSourceMeanwhile) {
  FakeCluster cluster;
  cluster.Run({"incrby", "from", "40"});
  std::optional<std::string> other;
  bool interfered = false;
  cluster.on_run = [&](const replication::Request& request) {
    if (request.args[0] != "rename" || std::exchange(interfered, true)) return;
    cluster.Start({"incrby", "from", "2"}, &other);
  };
  EXPECT_EQ(cluster.Run({"rename", "from", "to"}), "+OK\r\n");
  ASSERT_EQ(other, ":42\r\n");
  EXPECT_EQ(cluster.Run({"mget", "from", "to"}), "*2\r\n" + Bulk("2") + Bulk("40"));
}

TEST(GatherTest, SourceThatCannotBeReadKeepsTheTargetAsItWas) {
  FakeCluster cluster;
  cluster.Run({"mset", "from", "1", "to", "2"});
  cluster.Fail(SlotOf("from"), Fails("away"));
  EXPECT_EQ(cluster.Run({"rename", "from", "to"}), "-CLUSTERDOWN away\r\n");
  EXPECT_EQ(cluster.Run({"get", "to"}), Bulk("2"));
}

TEST(GatherTest, SourceThatCannotBeRemovedIsAnErrorAndBothKeysStay) {
  FakeCluster cluster;
  cluster.Run({"set", "from", "1"});
  cluster.on_run = [&](const replication::Request& request) {
    if (request.args[0] == "rename") cluster.Fail(SlotOf("from"), Fails("gone"));
  };
  EXPECT_TRUE(cluster.Run({"rename", "from", "to"}).starts_with("-UNKNOWN "));
  cluster.Fail(SlotOf("from"), std::nullopt);
  EXPECT_EQ(cluster.Run({"mget", "from", "to"}), "*2\r\n" + Bulk("1") + Bulk("1"));
}

TEST(GatherTest, KeysOfOneSlotNeedNoRounds) {
  FakeCluster cluster;
  cluster.Run({"set", "{t}a", "1"});
  cluster.ClearLog();
  EXPECT_EQ(cluster.Run({"rename", "{t}a", "{t}b"}), "+OK\r\n");
  EXPECT_EQ(cluster.log().size(), 1u);
  EXPECT_EQ(cluster.Run({"mget", "{t}a", "{t}b"}), "*2\r\n$-1\r\n" + Bulk("1"));
}

TEST(GatherTest, CopyLeavesTheSource) {
  FakeCluster cluster;
  cluster.Run({"set", "from", "v"});
  EXPECT_EQ(cluster.Run({"copy", "from", "to"}), ":1\r\n");
  EXPECT_EQ(cluster.Run({"copy", "from", "to"}), ":0\r\n");
  cluster.Run({"set", "from", "w"});
  EXPECT_EQ(cluster.Run({"copy", "from", "to", "REPLACE"}), ":1\r\n");
  EXPECT_EQ(cluster.Run({"mget", "from", "to"}), "*2\r\n" + Bulk("w") + Bulk("w"));
}

TEST(GatherTest, BitopReadsFromManySlots) {
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    SCOPED_TRACE(seed);
    FakeCluster cluster(seed);
    const auto keys = KeysOfDistinctSlots("bits", 4);
    cluster.Run({"mset", keys[0], "\x01", keys[1], "\x02", keys[2], "\x04"});
    EXPECT_EQ(cluster.Run({"bitop", "or", keys[3], keys[0], keys[1], keys[2], "absent"}), ":1\r\n");
    EXPECT_EQ(cluster.Run({"get", keys[3]}), Bulk("\x07"));
    EXPECT_EQ(cluster.Run({"bitop", "xor", keys[0], keys[0], keys[3]}), ":1\r\n");
    EXPECT_EQ(cluster.Run({"get", keys[0]}), Bulk("\x06"));
  }
}

TEST(GatherTest, LcsComparesKeysOfTwoSlots) {
  FakeCluster cluster;
  cluster.Run({"mset", "key1", "ohmytext", "key2", "mynewtext"});
  EXPECT_EQ(cluster.Run({"lcs", "key1", "key2"}), Bulk("mytext"));
  EXPECT_EQ(cluster.Run({"lcs", "key1", "key2", "LEN"}), ":6\r\n");
}

TEST(GatherTest, DatabasesStaySeparate) {
  FakeCluster cluster;
  cluster.Run({"set", "from", "zero"});
  cluster.session.db = 1;
  EXPECT_EQ(cluster.Run({"rename", "from", "to"}), "-ERR no such key\r\n");
  cluster.Run({"set", "from", "one"});
  EXPECT_EQ(cluster.Run({"rename", "from", "to"}), "+OK\r\n");
  cluster.session.db = 0;
  EXPECT_EQ(cluster.Run({"mget", "from", "to"}), "*2\r\n" + Bulk("zero") + "$-1\r\n");
}

TEST(FirstOfTest, PopsFromTheFirstNonemptyKeyInAnySlot) {
  FakeCluster cluster;
  EXPECT_EQ(cluster.Run({"zadd", "b", "1", "m"}), ":1\r\n");
  EXPECT_EQ(cluster.Run({"zadd", "c", "2", "n"}), ":1\r\n");
  cluster.ClearLog();
  EXPECT_EQ(cluster.Run({"zmpop", "3", "a", "b", "c", "MIN"}),
            "*2\r\n" + Bulk("b") + "*1\r\n*2\r\n" + Bulk("m") + Bulk("1"));
  // The search stops at the first nonempty key.
  EXPECT_EQ(cluster.log().size(), 2u);
  EXPECT_EQ(cluster.Run({"zmpop", "3", "b", "c", "a", "MAX", "COUNT", "5"}),
            "*2\r\n" + Bulk("c") + "*1\r\n*2\r\n" + Bulk("n") + Bulk("2"));
  EXPECT_EQ(cluster.Run({"zmpop", "3", "a", "b", "c", "MIN"}), "*-1\r\n");
  cluster.session.resp = 3;
  EXPECT_EQ(cluster.Run({"zmpop", "3", "a", "b", "c", "MIN"}), "_\r\n");
}

TEST(FirstOfTest, NeighboursOfOneSlotAreAskedTogetherAndInOrder) {
  FakeCluster cluster;
  cluster.Run({"zadd", "{t}2", "1", "m"});
  cluster.Run({"zadd", "other", "1", "n"});
  cluster.ClearLog();
  EXPECT_EQ(cluster.Run({"zmpop", "3", "{t}1", "{t}2", "other", "MIN"}),
            "*2\r\n" + Bulk("{t}2") + "*1\r\n*2\r\n" + Bulk("m") + Bulk("1"));
  EXPECT_EQ(cluster.log().size(), 1u);
}

TEST(FirstOfTest, AnErrorEndsTheSearch) {
  FakeCluster cluster;
  cluster.Run({"set", "a", "x"});
  cluster.Run({"zadd", "b", "1", "m"});
  EXPECT_TRUE(cluster.Run({"zmpop", "2", "a", "b", "MIN"}).starts_with("-WRONGTYPE"));
  EXPECT_EQ(cluster.Run({"zcard", "b"}), ":1\r\n");
}

std::vector<std::string_view> MgetOf(const std::vector<std::string>& keys) {
  std::vector<std::string_view> args = {"mget"};
  args.append_range(keys);
  return args;
}

size_t PartsOfARefusedRead(FakeCluster* cluster, size_t key_count) {
  const std::vector<std::string> keys = KeysOfDistinctSlots("k", key_count);
  cluster->dispatcher().environment().reply_bytes_max = 1000;
  EXPECT_EQ(cluster->Run(MgetOf(keys)), "-ERR the reply is larger than 1000 bytes\r\n");
  return cluster->log().size();
}

TEST(ReplyLimitTest, ReadOfManySlotsStopsAtTheLimit) {
  FakeCluster cluster;
  EXPECT_LT(PartsOfARefusedRead(&cluster, 3000), 1500U);
}

TEST(ReplyLimitTest, ReadInATransactionStopsAtTheLimitToo) {
  FakeCluster cluster;
  cluster.dispatcher().environment().is_in_transaction = true;
  EXPECT_LT(PartsOfARefusedRead(&cluster, 3000), 1500U);
}

TEST(ReplyLimitTest, PipelinedReadIsRefusedBeforeItsOtherPartsAreAnswered) {
  FakeCluster cluster;
  cluster.session.is_pipelined = true;
  const std::vector<std::string> keys = KeysOfDistinctSlots("k", 20);
  const std::vector<std::string_view> args = MgetOf(keys);
  for (const std::string& key : keys) cluster.Run({"set", key, std::string(600, 'v')});
  cluster.dispatcher().environment().reply_bytes_max = 1000;
  std::optional<std::string> reply;
  cluster.Start(args, &reply);
  while (!reply) ASSERT_TRUE(cluster.Step());
  EXPECT_EQ(reply, "-ERR the reply is larger than 1000 bytes\r\n");
  EXPECT_TRUE(cluster.Step());
  cluster.Settle();
}

class ReplyShareTest : public testing::Test {
 protected:
  static constexpr size_t kLimit = 100'000;

  ReplyShareTest() { cluster_.dispatcher().environment().reply_bytes_max = kLimit; }
  // Stores values of these sizes in as many slots, and reads them with one MGET.
  std::string SetAndRead(const std::vector<size_t>& sizes) {
    const std::vector<std::string> keys = KeysOfDistinctSlots("k", sizes.size());
    for (size_t i = 0; i < keys.size(); ++i) cluster_.Run({"set", keys[i], std::string(sizes[i], 'v')});
    cluster_.on_run = [&, this](const replication::Request& request) {
      const size_t size = sizes[static_cast<size_t>(std::ranges::find(keys, request.args[1]) - keys.begin())];
      if (request.reply_share == 0 || size < request.reply_share) copied_bytes_ += size;
    };
    cluster_.ClearLog();
    std::string reply = cluster_.Run(MgetOf(keys));
    cluster_.on_run = nullptr;
    return reply;
  }

  FakeCluster cluster_;
  size_t copied_bytes_ = 0;
};

TEST_F(ReplyShareTest, ValuesWithinTheirSharesAreReadOnce) {
  EXPECT_TRUE(SetAndRead(std::vector<size_t>(50, 1900)).starts_with("*50\r\n"));
  EXPECT_EQ(cluster_.log().size(), 50U);
}

TEST_F(ReplyShareTest, OneValueMayTakeNearlyAllOfTheReply) {
  std::vector<size_t> sizes(50, 1);
  sizes[30] = kLimit - 1000;
  std::string expected = "*50\r\n";
  for (const size_t size : sizes) expected += Bulk(std::string(size, 'v'));
  EXPECT_EQ(SetAndRead(sizes), expected);
}

TEST_F(ReplyShareTest, OnlyThePartThatExceedsItsShareIsSentAgain) {
  std::vector<size_t> sizes(50, 1);
  sizes[30] = 3000;
  EXPECT_TRUE(SetAndRead(sizes).starts_with("*50\r\n"));
  EXPECT_EQ(cluster_.log().size(), 51U);
}

TEST_F(ReplyShareTest, ARefusedReadHasCopiedNoMoreThanTheLimit) {
  EXPECT_EQ(SetAndRead(std::vector<size_t>(50, 30'000)), "-ERR the reply is larger than 100000 bytes\r\n");
  EXPECT_LE(copied_bytes_, kLimit);
}

TEST_F(ReplyShareTest, LargeReadsGiveWayToEachOther) {
  constexpr size_t kKeys = 20, kValueBytes = 1000, kGatheredMax = 10'000;
  GatheredReplies& gathered = cluster_.dispatcher().environment().gathered_replies;
  gathered.bytes_max = kGatheredMax;
  const std::string expected = SetAndRead(std::vector<size_t>(kKeys, kValueBytes));
  EXPECT_EQ(cluster_.log().size(), kKeys) << "a read that is alone never gives way";

  const std::vector<std::string> keys = KeysOfDistinctSlots("k", kKeys);
  std::vector<std::optional<std::string>> replies(30);
  cluster_.ClearLog();
  for (auto& reply : replies) cluster_.Start(MgetOf(keys), &reply);
  size_t most_bytes = 0;
  while (cluster_.Step()) most_bytes = std::max(most_bytes, gathered.bytes);
  for (const auto& reply : replies) EXPECT_EQ(reply, expected);
  EXPECT_LE(most_bytes, kGatheredMax + 2 * expected.size());
  EXPECT_LE(cluster_.log().size(), 2 * replies.size() * kKeys);
  EXPECT_EQ(gathered.bytes, 0U);
}

}  // namespace
}  // namespace orrery::commands
