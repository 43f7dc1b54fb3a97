// Fails each step of each multi-slot write. A client that retries after a plain error must never apply
// anything twice.

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <sstream>

#include "commands/fake_cluster.h"
#include "orrery/commands/debug_commands.h"

namespace orrery::commands {
namespace {

using replication::Outcome;
using replication::Response;

// Keys with the same prefix have the same type. Each key is in a different slot.
constexpr const char* kContents[] = {
    "set string1 v",      "set string2 w",      "rpush list1 a b c",         "rpush list2 d",
    "sadd set1 a b",      "sadd set2 b c",      "zadd zset1 1 a 2 b",        "zadd zset2 3 b",
    "pfadd sketch1 a b",  "pfadd sketch2 c",    "geoadd geo1 13 38 a",       "geoadd geo2 13 38 b",
    "xadd stream1 1 f v", "xadd stream2 1 f v", "xgroup create stream1 g 0", "xgroup create stream2 g 0",
};

/// A multi-slot call of every write command that can span slots.
constexpr const char* kCalls[] = {
    "bitop or new string1 string2",
    "blmove list1 list2 left right 0",
    "blmpop 0 2 list0 list1 left",
    "blpop list0 list1 0",
    "brpop list0 list1 0",
    "brpoplpush list1 list2 0",
    "bzmpop 0 2 zset0 zset1 min",
    "bzpopmax zset0 zset1 0",
    "bzpopmin zset0 zset1 0",
    "copy string1 string2 replace",
    "del string1 string2 none list1",
    "del none1 none2 none3",
    "flushall",
    "flushdb",
    "georadius geo1 13 38 100 km store new",
    "georadiusbymember geo1 a 100 km store new",
    "geosearchstore new geo1 fromlonlat 13 38 byradius 100 km",
    "lmove list1 list2 left right",
    "lmpop 2 list0 list1 left",
    "mset string1 1 string2 2 new 3",
    "msetex 2 new1 1 new2 2 nx ex 100",
    "msetnx new1 1 new2 2 new3 3",
    "pfmerge sketch1 sketch2",
    "rename string1 string2",
    "renamenx string1 new",
    "rpoplpush list1 list2",
    "sdiffstore set1 set1 set2",
    "sinterstore set1 set1 set2",
    "smove set1 set2 a",
    "sort list1 alpha store new",
    "sunionstore new set1 set2",
    "unlink string1 none string2",
    "zdiffstore zset1 2 zset1 zset2",
    "zinterstore zset1 2 zset1 zset2",
    "zmpop 2 zset0 zset1 min",
    "zrangestore new zset1 0 0",
    "zunionstore new 2 zset1 zset2",
};

std::vector<std::string> WordsOfLine(const std::string& line) {
  std::istringstream in(line);
  return {std::istream_iterator<std::string>(in), {}};
}

std::string Run(FakeCluster* cluster, const std::string& line) {
  const std::vector<std::string> words = WordsOfLine(line);
  return cluster->Run({words.begin(), words.end()});
}

std::string Contents(FakeCluster* cluster) {
  return cluster->Run(DigestCommand(), {DigestCommand().name});
}

/// The result of a call in which the request with index `refused` failed.
struct Refusal {
  std::string reply;
  bool changed = false;
  bool reached = false;  ///< the call got as far as that request
};

Refusal RunWithARefusal(const std::string& line, size_t refused, uint64_t seed) {
  FakeCluster cluster(seed);
  for (const char* content : kContents) EXPECT_NE(Run(&cluster, content)[0], '-') << content;
  const std::string before = Contents(&cluster);
  size_t requests = 0;
  std::optional<SlotId> failing;
  cluster.on_run = [&](const replication::Request& request) {
    if (failing) cluster.Fail(*std::exchange(failing, std::nullopt), std::nullopt);
    if (requests++ != refused) return;
    failing = request.slot;
    cluster.Fail(request.slot, Response{Outcome::kNoReplicas, ""});
  };
  Refusal result;
  result.reply = Run(&cluster, line);
  cluster.on_run = nullptr;
  if (failing) cluster.Fail(*failing, std::nullopt);
  result.reached = requests > refused;
  result.changed = Contents(&cluster) != before;
  return result;
}

TEST(PartialWriteTest, APlainErrorMeansThatNothingWasWritten) {
  std::set<std::string> unknown;
  for (const std::string line : kCalls) {
    for (uint64_t seed = 1; seed <= 5; ++seed) {
      bool reached = true;
      for (size_t step = 0; reached; ++step) {
        SCOPED_TRACE(line + ", request " + std::to_string(step) + " refused, seed " + std::to_string(seed));
        const Refusal result = RunWithARefusal(line, step, seed);
        reached = result.reached;
        if (!reached) {
          EXPECT_GT(step, 1u) << "it takes one slot alone";
          EXPECT_NE(result.reply[0], '-') << result.reply;
          continue;
        }
        const bool is_unknown = result.reply.starts_with("-UNKNOWN ");
        EXPECT_TRUE(is_unknown || result.reply.starts_with("-NOREPLICAS ")) << result.reply;
        EXPECT_EQ(is_unknown, result.changed) << result.reply;
        if (is_unknown) unknown.insert(WordsOfLine(line)[0]);
      }
    }
  }
  // All others write in their last step.
  EXPECT_EQ(unknown, (std::set<std::string>{"blmove", "brpoplpush", "del", "flushall", "flushdb", "lmove",
                                            "mset", "msetex", "msetnx", "rename", "renamenx", "rpoplpush",
                                            "smove", "unlink"}));
}

// Requests 0 and 1 check the two streams, and requests 2 and 3 read them.
TEST(PartialWriteTest, XreadgroupReturnsWhatOneSlotHasDelivered) {
  for (size_t step = 0; step < 4; ++step) {
    const Refusal result = RunWithARefusal("xreadgroup group g c streams stream1 stream2 > >", step, 1);
    EXPECT_TRUE(result.reply.starts_with(step < 2 ? "-NOREPLICAS " : "*1\r\n")) << step << result.reply;
  }
}

TEST(PartialWriteTest, EveryCommandThatWritesInSeveralSlotsIsTried) {
  std::set<std::string_view> tried = {"xreadgroup"};  // by the test above
  std::vector<std::vector<std::string>> words;
  for (const char* line : kCalls) words.push_back(WordsOfLine(line));
  for (const auto& call : words) tried.insert(call[0]);
  for (const CommandSpec* spec : CommandTable::Get().commands()) {
    const bool several = spec->routing != RoutingPolicy::kServer && spec->routing != RoutingPolicy::kOneKey;
    if (!several || (spec->flags & kWrite) == 0) continue;
    EXPECT_TRUE(tried.contains(spec->name)) << spec->name;
  }
}

TEST(PartialWriteTest, TheReplySaysWhatWentWrong) {
  FakeCluster cluster;
  cluster.Run({"rpush", "from", "a"});
  cluster.on_run = [&](const replication::Request& request) {
    if (request.args[0] == "lmove") cluster.Fail(SlotOf("from"), Response{Outcome::kClusterDown, "away"});
  };
  EXPECT_EQ(
      cluster.Run({"lmove", "from", "to", "LEFT", "LEFT"}),
      "-UNKNOWN A part of the command may have been applied, and another part failed: its outcome is unknown "
      "(CLUSTERDOWN away)\r\n");
}

// After a transient error, a woken client may wait and try again only if nothing was moved.
TEST(PartialWriteTest, BlockedMoveNeverMovesTwice) {
  FakeCluster cluster;
  std::optional<std::string> reply;
  cluster.Start({"blmove", "from", "to", "LEFT", "LEFT", "0"}, &reply);
  cluster.Settle();
  cluster.on_run = [&](const replication::Request& request) {
    if (request.args[0] == "blmove") cluster.Fail(SlotOf("from"), Response{Outcome::kNoReplicas, ""});
  };
  cluster.Run({"rpush", "from", "a"});
  cluster.on_run = nullptr;
  cluster.Fail(SlotOf("from"), std::nullopt);
  cluster.Advance(10'000);
  ASSERT_TRUE(reply);
  EXPECT_TRUE(reply->starts_with("-UNKNOWN ")) << *reply;
  EXPECT_EQ(cluster.Run({"llen", "to"}), ":1\r\n");
}

}  // namespace
}  // namespace orrery::commands
