// How collections merge after both sides of a partition have changed them: the examples of
// docs/use/conflicts.md.

#include <algorithm>
#include <string>
#include <vector>

#include "simulation/scenarios/scenario.h"
#include "simulation/stream_check.h"

namespace orrery::simulation {
namespace {

using Words = std::vector<std::string>;

/// Two sides of a partition. Side A has the key's coordinator. Keys are named by their kinds.
class MergeScenario : public testing::Test {
 protected:
  static Options WithAllKinds() {
    Options options = Scenario::Sizes();
    options.kinds += "uv";
    options.keys_per_slot = options.kinds.size();
    return options;
  }

  std::string Both(char key, const std::string& command, const Words& rest = {}) {
    return s_.Do(s_.home(0), key, command, rest);
  }
  void Partition() {
    s_.RunFor(100'000);
    s_.Isolate({s_.home(0), s_.away(0)});
    s_.RunFor(kNoticedUs);
  }
  std::string A(char key, const std::string& command, const Words& rest = {}) {
    return s_.Do(s_.away(0), key, command, rest);
  }
  std::string B(char key, const std::string& command, const Words& rest = {}) {
    return s_.Do(s_.away(1), key, command, rest);
  }
  void Heal() { s_.Settle(); }
  /// Returns the bulk strings of an array reply, and checks that every node gives the same reply.
  Words Read(char key, const std::string& command, const Words& rest = {}) {
    const std::string reply = s_.Do(s_.home(0), key, command, rest);
    for (const size_t node : {s_.home(1), s_.home(2), s_.away(0), s_.away(1)}) {
      EXPECT_EQ(s_.Do(node, key, command, rest), reply);
    }
    Words words;
    for (size_t at = reply.find("\r\n"); (at = reply.find('$', at)) != std::string::npos;) {
      const size_t begin = reply.find("\r\n", at) + 2;
      const size_t size = std::stoul(reply.substr(at + 1));
      words.push_back(reply.substr(begin, size));
      at = begin + size;
    }
    return words;
  }
  Words ReadSorted(char key, const std::string& command) {
    Words words = Read(key, command);
    std::sort(words.begin(), words.end());
    return words;
  }

  Scenario s_{WithAllKinds()};
};

TEST_F(MergeScenario, AddsOnBothSidesAllSurvive) {
  Both('m', "SADD", {"red"});
  Partition();
  EXPECT_EQ(A('m', "SADD", {"green"}), ":1\r\n");
  EXPECT_EQ(B('m', "SADD", {"blue"}), ":1\r\n");
  Heal();
  EXPECT_EQ(ReadSorted('m', "SMEMBERS"), (Words{"blue", "green", "red"}));
}

TEST_F(MergeScenario, StreamIdsDifferBySideAndNeverGoBack) {
  EXPECT_EQ(Both('u', "XADD", {"5-*", "side", "both"}), "$3\r\n5-0\r\n");
  Partition();
  EXPECT_NE(A('u', "XADD", {"5-*", "side", "a"}), B('u', "XADD", {"5-*", "side", "b"}));
  A('u', "XSETID", {"6"});
  A('v', "XADD", {"5", "side", "a"});
  B('v', "XADD", {"6", "side", "b"});
  Heal();
  EXPECT_EQ(Both('u', "XLEN"), ":3\r\n");
  for (const char key : {'u', 'v'}) EXPECT_EQ(Both(key, "XADD", {"6-*", "side", "both"}), "$3\r\n6-1\r\n");
}

TEST_F(MergeScenario, GroupDeliversEntriesBelowItsLastDeliveredId) {
  const auto consume = [&](size_t node) {
    const Command read = {"XREADGROUP", "GROUP", "g", "c", "COUNT", "1", "STREAMS", s_.Key('u'), ">"};
    return IdsInReadReply(s_.Await(s_.Send(node, read)), s_.Key('u'));
  };
  s_.Await(s_.Send(s_.home(0), {"XGROUP", "CREATE", s_.Key('u'), "g", "0", "MKSTREAM"}));
  Both('u', "XADD", {"1", "f", "v"});
  consume(s_.home(0));
  Partition();
  A('u', "XACK", {"g", "1"});
  B('u', "XCLAIM", {"g", "d", "0", "1"});
  for (const char* id : {"2", "3"}) A('u', "XADD", {id, "f", "v"});
  B('u', "XADD", {"4", "f", "v"});
  EXPECT_EQ(consume(s_.away(1)), Words{"4-0"});
  Heal();
  ASSERT_EQ(Read('u', "XPENDING", {"g"}), (Words{"4-0", "4-0", "c", "1"}));
  for (const Words& next : {Words{"2-0"}, Words{"3-0"}, Words{}}) EXPECT_EQ(consume(s_.home(0)), next);
}

TEST_F(MergeScenario, GroupDeliversBothEntriesWithTheSameId) {
  s_.Await(s_.Send(s_.home(0), {"XGROUP", "CREATE", s_.Key('v'), "g", "0", "MKSTREAM"}));
  Partition();
  A('v', "XADD", {"1", "side", "a"});
  B('v', "XADD", {"1", "side", "b"});
  Heal();
  const Command read = {"XREADGROUP", "GROUP", "g", "c", "STREAMS", s_.Key('v'), ">"};
  EXPECT_EQ(IdsInReadReply(s_.Await(s_.Send(s_.home(0), read)), s_.Key('v')), (Words{"1-0", "1-0"}));
}

TEST_F(MergeScenario, TrimmedRangeKeepsTheEntriesOfTheOtherSide) {
  for (int ms = 1; ms <= 20; ++ms) Both('u', "XADD", {std::to_string(ms), "side", "both"});
  Partition();
  B('u', "XADD", {"21", "side", "b"});
  for (const char* id : {"22", "23"}) A('u', "XADD", {id, "side", "a"});
  EXPECT_EQ(A('u', "XTRIM", {"MAXLEN", "1"}), ":21\r\n");
  Heal();
  EXPECT_EQ(Read('u', "XRANGE", {"-", "+"}), (Words{"21-0", "side", "b", "23-0", "side", "a"}));
}

TEST_F(MergeScenario, FieldsOfBothSidesSurviveAndCountsAddUp) {
  Partition();
  A('g', "HSET", {"name", "Ada"});
  A('g', "HINCRBY", {"visits", "2"});
  B('g', "HSET", {"city", "London"});
  B('g', "HINCRBY", {"visits", "3"});
  Heal();
  EXPECT_EQ(ReadSorted('g', "HGETALL"), (Words{"5", "Ada", "London", "city", "name", "visits"}));
}

TEST_F(MergeScenario, AddWinsOverAConcurrentRemove) {
  Both('m', "SADD", {"red"});
  Partition();
  EXPECT_EQ(A('m', "SREM", {"red"}), ":1\r\n");
  // SADD writes the member although it already exists.
  EXPECT_EQ(B('m', "SADD", {"red", "blue"}), ":1\r\n");
  Heal();
  EXPECT_EQ(ReadSorted('m', "SMEMBERS"), (Words{"blue", "red"}));
}

TEST_F(MergeScenario, RemovedMemberStaysRemoved) {
  Both('m', "SADD", {"red", "blue"});
  Partition();
  EXPECT_EQ(A('m', "SREM", {"red"}), ":1\r\n");
  EXPECT_EQ(B('m', "SADD", {"green"}), ":1\r\n");
  EXPECT_EQ(B('m', "SISMEMBER", {"red"}), ":1\r\n");
  Heal();
  EXPECT_EQ(ReadSorted('m', "SMEMBERS"), (Words{"blue", "green"}));
}

// The pushes of both sides interleave in the same way on every node. Each side's own pushes keep their order.
TEST_F(MergeScenario, ConcurrentPushesAllSurviveInOneOrder) {
  Both('l', "RPUSH", {"a"});
  Partition();
  EXPECT_EQ(A('l', "RPUSH", {"b", "c"}), ":3\r\n");
  EXPECT_EQ(B('l', "RPUSH", {"x", "y"}), ":3\r\n");
  Heal();
  const Words all = Read('l', "LRANGE", {"0", "-1"});
  ASSERT_EQ(all.size(), 5u);
  EXPECT_EQ(all[0], "a");
  const auto place = [&](const char* value) {
    return std::find(all.begin(), all.end(), value) - all.begin();
  };
  EXPECT_LT(place("b"), place("c"));
  EXPECT_LT(place("x"), place("y"));
  EXPECT_LT(place("y"), std::ssize(all));
  EXPECT_EQ(std::max(place("b"), place("x")), 2);
}

TEST_F(MergeScenario, ElementPoppedOnBothSidesIsRemovedOnce) {
  Both('l', "RPUSH", {"a", "b", "c"});
  Partition();
  EXPECT_EQ(A('l', "LPOP"), "$1\r\na\r\n");
  EXPECT_EQ(B('l', "LPOP"), "$1\r\na\r\n");
  EXPECT_EQ(B('l', "RPUSH", {"d"}), ":3\r\n");
  Heal();
  EXPECT_EQ(Read('l', "LRANGE", {"0", "-1"}), (Words{"b", "c", "d"}));
}

TEST_F(MergeScenario, IncrementsOfScoresAddUp) {
  Both('h', "ZADD", {"10", "ada", "20", "alan"});
  Partition();
  A('h', "ZINCRBY", {"5", "ada"});
  A('h', "ZREM", {"alan"});
  B('h', "ZINCRBY", {"7", "ada"});
  B('h', "ZADD", {"20", "alan", "1", "grace"});
  Heal();
  EXPECT_EQ(Read('h', "ZRANGE", {"0", "-1", "WITHSCORES"}), (Words{"grace", "1", "alan", "20", "ada", "22"}));
}

TEST_F(MergeScenario, HyperLogLogCountsTheElementsOfBothSides) {
  Both('j', "PFADD", {"red"});
  Partition();
  EXPECT_EQ(A('j', "PFADD", {"green"}), ":1\r\n");
  EXPECT_EQ(B('j', "PFADD", {"blue"}), ":1\r\n");
  Heal();
  EXPECT_EQ(s_.Do(s_.home(0), 'j', "PFCOUNT"), ":3\r\n");
}

TEST_F(MergeScenario, DeleteKeepsChangesThatItHadNotSeen) {
  Both('g', "HSET", {"name", "Ada", "city", "Paris"});
  Partition();
  EXPECT_EQ(A('g', "DEL"), ":1\r\n");
  EXPECT_EQ(B('g', "HSET", {"city", "London"}), ":0\r\n");
  Heal();
  EXPECT_EQ(Read('g', "HGETALL"), (Words{"city", "London"}));
}

// The newest value decides. Once that type is gone, the other one becomes visible.
TEST_F(MergeScenario, NewerOfTwoTypesIsVisibleEverywhere) {
  Partition();
  EXPECT_EQ(A('g', "HSET", {"f", "v"}), ":1\r\n");
  s_.RunFor(1'000'000);
  EXPECT_EQ(B('g', "SADD", {"member"}), ":1\r\n");
  Heal();
  EXPECT_EQ(Read('g', "SMEMBERS"), (Words{"member"}));
  EXPECT_EQ(s_.Do(s_.home(1), 'g', "HGET", {"f"}).substr(0, 10), "-WRONGTYPE");
  EXPECT_EQ(s_.Do(s_.home(2), 'g', "SREM", {"member"}), ":1\r\n");
  EXPECT_EQ(Read('g', "HGETALL"), (Words{"f", "v"}));
  EXPECT_EQ(s_.Do(s_.home(1), 'g', "DEL"), ":1\r\n");
  EXPECT_EQ(s_.Do(s_.away(1), 'g', "EXISTS"), ":0\r\n");
}

TEST_F(MergeScenario, BothSidesServeTheirBlockedClients) {
  Both('l', "RPUSH", {"a"});
  Partition();
  EXPECT_NE(A('l', "BLPOP", {"1"}).find("\r\na\r\n"), std::string::npos);
  EXPECT_NE(B('l', "BLPOP", {"1"}).find("\r\na\r\n"), std::string::npos);
  EXPECT_EQ(A('l', "BLPOP", {"0.1"}), "*-1\r\n");
  Heal();
  EXPECT_EQ(Read('l', "LRANGE", {"0", "-1"}), Words());
}

}  // namespace
}  // namespace orrery::simulation
