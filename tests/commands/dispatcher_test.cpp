#include "orrery/commands/dispatcher.h"

#include <gtest/gtest.h>

#include "commands/across_slots/transaction_scope.h"
#include "commands/fake_cluster.h"

namespace orrery::commands {
namespace {

using replication::Outcome;
using replication::Response;

TEST(DispatcherTest, OneKeyIsOneRequestToItsSlot) {
  FakeCluster cluster;
  EXPECT_EQ(cluster.Run({"set", "k", "v"}), "+OK\r\n");
  EXPECT_EQ(cluster.Run({"GET", "k"}), "$1\r\nv\r\n");
  const std::string slot = std::to_string(SlotOf("k"));
  EXPECT_EQ(cluster.log(), (std::vector<std::string>{"set " + slot, "GET " + slot}));
}

TEST(DispatcherTest, RequestsCarryTheSession) {
  FakeCluster cluster;
  cluster.session = {3, 3, 2, 4, 750};
  EXPECT_EQ(cluster.Run({"get", "k"}), "_\r\n");
  const replication::Request& request = cluster.last_request();
  EXPECT_EQ(request.db, 3);
  EXPECT_EQ(request.resp, 3);
  EXPECT_EQ(request.read_quorum, 2);
  EXPECT_EQ(request.write_quorum, 4);
  EXPECT_EQ(request.timeout_ms, 750u);
  EXPECT_EQ(request.traits, (replication::Traits{true, false, false, true}));
}

TEST(DispatcherTest, QuorumOptionsOverrideTheSession) {
  FakeCluster cluster;
  cluster.session.read_quorum = 2;
  cluster.Run({"dget", "k", "R", "1", "timeout", "90"});
  EXPECT_EQ(cluster.last_request().read_quorum, 1);
  EXPECT_EQ(cluster.last_request().timeout_ms, 90u);
  cluster.Run({"dput", "k", "", "v", "W", "3", "EX", "100"});
  EXPECT_EQ(cluster.last_request().write_quorum, 3);
  EXPECT_EQ(cluster.last_request().read_quorum, 2);
  cluster.Run({"dget", "k", "r", "100000"});
  EXPECT_EQ(cluster.last_request().read_quorum, 255);
}

TEST(DispatcherTest, MalformedQuorumOptionsAreTheCommandsError) {
  FakeCluster cluster;
  EXPECT_EQ(cluster.Run({"dget", "k", "R", "x"})[0], '-');
  EXPECT_EQ(cluster.last_request().read_quorum, 0);
  EXPECT_EQ(cluster.Run({"dput", "k", "", "v", "W"})[0], '-');
  EXPECT_EQ(cluster.last_request().write_quorum, 0);
}

TEST(DispatcherTest, OptionsAreNotLookedForInOtherCommands) {
  FakeCluster cluster;
  cluster.Run({"setrange", "r", "3", "v"});
  cluster.Run({"mset", "{k}a", "w", "{k}r", "2"});
  EXPECT_EQ(cluster.last_request().write_quorum, 0);
  EXPECT_EQ(cluster.last_request().read_quorum, 0);
}

TEST(DispatcherTest, OutcomesBecomeErrors) {
  FakeCluster cluster;
  cluster.Fail(SlotOf("k"), Response{Outcome::kNoReplicas, ""});
  EXPECT_TRUE(cluster.Run({"set", "k", "v"}).starts_with("-NOREPLICAS"));
  cluster.Fail(SlotOf("k"), Response{Outcome::kClusterDown, ""});
  EXPECT_TRUE(cluster.Run({"get", "k"}).starts_with("-CLUSTERDOWN"));
  cluster.Fail(SlotOf("k"), Response{Outcome::kUnknown, ""});
  EXPECT_EQ(cluster.Run({"incr", "k"}),
            "-UNKNOWN The write may or may not have been applied: its outcome is unknown\r\n");
}

TEST(DispatcherTest, NewOptionsWaitUntilAllMembersKnowThem) {
  const std::vector<std::vector<std::string_view>> calls = {
      {"zrank", "z", "m", "WITHSCORE"},      {"zrevrank", "z", "m", "withscore"},
      {"set", "k", "v", "GET", "IFEQ", "w"}, {"hscan", "h", "0", "COUNT", "5", "NOVALUES"},
      {"bitop", "DIFF", "d", "a", "b"},      {"zunion", "1", "z", "AGGREGATE", "COUNT"},
      {"msetex", "2", "a", "1", "b", "2"},   {"zinterstore", "d", "1", "z", "AGGREGATE", "COUNT"}};
  for (const auto& call : calls) {
    FakeCluster cluster;
    cluster.feature_level = 1;
    EXPECT_EQ(cluster.Run(call), "-" + std::string(kTooNewError) + "\r\n") << call[0];
    EXPECT_TRUE(cluster.log().empty()) << call[0];
    cluster.feature_level = kNewerOptionsLevel;
    EXPECT_FALSE(cluster.Run(call).starts_with('-')) << call[0];
  }
}

TEST(DispatcherTest, OldOptionsWorkWithOldMembers) {
  const std::vector<std::vector<std::string_view>> calls = {{"zrank", "z", "withscore"},
                                                            {"set", "ifeq", "ifeq", "NX"},
                                                            {"hscan", "h", "0", "MATCH", "novalues"},
                                                            {"bitop", "AND", "one", "diff"},
                                                            {"zunion", "1", "z", "AGGREGATE", "MAX"}};
  FakeCluster cluster;
  cluster.feature_level = 1;
  for (const auto& call : calls) EXPECT_FALSE(cluster.Run(call).starts_with('-')) << call[0];
}

TEST(DispatcherTest, ErrorsOfLookupComeLater) {
  FakeCluster cluster;
  std::optional<std::string> reply;
  cluster.Start({"nosuch", "a"}, &reply);
  EXPECT_FALSE(reply.has_value());
  cluster.Settle();
  EXPECT_EQ(*reply, "-ERR unknown command 'nosuch', with args beginning with: 'a' \r\n");
}

TEST(DispatcherTest, ObjectHelpNeedsNoSlot) {
  FakeCluster cluster;
  EXPECT_TRUE(cluster.Run({"object", "help"}).starts_with("*11\r\n+OBJECT <subcommand>"));
  EXPECT_TRUE(cluster.log().empty());
}

TEST(DispatcherTest, PipelinedCommandsOnOneKeyKeepTheirOrder) {
  const uint64_t seed = 20240611;
  FakeCluster cluster(seed);
  std::vector<std::optional<std::string>> replies(50);
  for (auto& reply : replies) cluster.Start({"incr", "n"}, &reply);
  cluster.Settle();
  for (size_t i = 0; i < replies.size(); ++i) EXPECT_EQ(*replies[i], ":" + std::to_string(i + 1) + "\r\n");
}

TEST(DispatcherTest, CallersOfOneRequestMayDispatchAgainFromTheirCallback) {
  FakeCluster cluster;
  std::optional<std::string> second;
  Dispatcher dispatcher(&cluster, &cluster, 1);
  const std::vector<std::string_view> set = {"set", "k", "v"};
  dispatcher.Dispatch({}, set, [&](std::string) {
    const std::vector<std::string_view> get = {"get", "k"};
    dispatcher.Dispatch({}, get, [&](std::string reply) { second = std::move(reply); });
  });
  cluster.Settle();
  EXPECT_EQ(second, "$1\r\nv\r\n");
}

bool RunsAlone(std::string_view line) {
  std::vector<std::string_view> args;
  for (size_t at = 0; at < line.size(); at += args.back().size() + 1)
    args.push_back(line.substr(at, line.find(' ', at) - at));
  return Dispatcher::RunsAlone(*CommandTable::Get().Find(args[0]), args, AtomicCommands::kNone);
}

// Regression: it locked the slots of all keys that its patterns name.
TEST(DispatcherTest, SortWithoutStoreIsARead) {
  const CommandSpec& sort = *CommandTable::Get().Find("sort");
  const std::vector<std::string_view> reads = {"sort", "a", "by", "w*", "get", "store"};
  const std::vector<std::string_view> stores = {"sort", "a", "by", "w*", "store", "b"};
  EXPECT_FALSE(IsAtomicAcrossSlots(sort, reads, AtomicCommands::kWrites));
  EXPECT_TRUE(IsAtomicAcrossSlots(sort, reads, AtomicCommands::kAll));
  EXPECT_TRUE(IsAtomicAcrossSlots(sort, stores, AtomicCommands::kWrites));
}

TEST(DispatcherTest, CommandsOfSeveralRoundsRunAlone) {
  for (const char* line : {"scan 0", "keys *", "dbsize", "flushall", "flushdb", "randomkey", "rename a b",
                           "renamenx a b", "copy a b", "bitop not a b", "lcs a b", "msetnx a 1 b 2",
                           "lmpop 2 a b left", "sort a by w*", "blpop a 0"}) {
    EXPECT_TRUE(RunsAlone(line)) << line;
  }
  for (const char* line :
       {"get a", "set a 1", "mget a b", "mset a 1 b 2", "del a b", "exists a b", "dget a", "ping"}) {
    EXPECT_FALSE(RunsAlone(line)) << line;
  }
}

TEST(DispatcherTest, KeysOfOneSlotNeedOnlyOneRound) {
  for (const char* line :
       {"rename {a}1 {a}2", "rpoplpush a a", "pfcount a", "msetnx a 1", "lmpop 1 a left", "sort a alpha"}) {
    EXPECT_FALSE(RunsAlone(line)) << line;
  }
}

}  // namespace
}  // namespace orrery::commands
