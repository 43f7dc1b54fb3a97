// Scripts and transactions that a client sends in one piece, and that therefore share batches.

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <set>

#include "cluster/processes.h"

namespace orrery::cluster {
namespace {

// The parameter is a prefix that puts the keys into one slot or into several.
class PipelinedScriptsTest : public testing::TestWithParam<std::string> {
 protected:
  static constexpr int kScripts = 200;

  void SetUp() override { ASSERT_TRUE(nodes_.WaitUntilServing()); }
  static std::string Key(const std::string& name) { return GetParam() + name; }
  static std::vector<std::string> Eval(const std::string& source) {
    return {"EVAL", source, "2", Key("count"), Key("list")};
  }
  /// The first script takes a while, so that the others are there when it ends.
  void SendAll(const std::vector<std::vector<std::string>>& commands) {
    ASSERT_TRUE(client_.Send(Eval("for i = 1, 2000000 do end return 0")));
    for (const auto& command : commands) ASSERT_TRUE(client_.Send(command));
    ASSERT_EQ(client_.Receive(), "0");
  }

  const std::vector<std::string> push_ =
      Eval("return redis.call('rpush', KEYS[2], redis.call('incr', KEYS[1]))");
  Processes nodes_{3, {}};
  Client client_ = nodes_.ClientOf(0);
};

TEST_P(PipelinedScriptsTest, RunInOrderWithTheCommandsBetweenThem) {
  std::vector<std::vector<std::string>> commands(kScripts, push_);
  commands[70] = {"GET", Key("count")};
  commands[90] = Eval("return redis.call('incr', KEYS[2])");
  commands[91] = {"EVALSHA", std::string(40, '0'), "1", Key("count")};
  commands[92] = {"GET", Key("count")};
  SendAll(commands);
  int pushed = 0;
  for (int i = 0; i < kScripts; ++i) {
    const std::string reply = client_.Receive();
    if (i == 90 || i == 91) {
      EXPECT_TRUE(reply.starts_with(i == 90 ? "-WRONGTYPE" : "-NOSCRIPT")) << reply;
    } else {
      ASSERT_EQ(reply, std::to_string(commands[i] == push_ ? ++pushed : pushed)) << i;
    }
  }
  EXPECT_EQ(nodes_.Run(1, {"LINDEX", Key("list"), "-1"}), std::to_string(pushed));
}

TEST_P(PipelinedScriptsTest, TransactionsJoinThemInOrder) {
  std::vector<std::vector<std::string>> commands;
  std::vector<std::string> expected;
  const auto add = [&](std::vector<std::string> command, std::string reply) {
    commands.push_back(std::move(command));
    expected.push_back(std::move(reply));
  };
  for (int count = 1; count <= kScripts; ++count) {
    const std::string number = std::to_string(count);
    if (count % 45 == 0) {
      add(push_, number);
      add({"GET", Key("count")}, number);
      continue;
    }
    const bool watches = count % 70 == 0, pings = count % 80 == 0;
    if (watches) add({"WATCH", Key("count")}, "OK");
    add({"MULTI"}, "OK");
    add({"INCR", Key("count")}, "QUEUED");
    add({"RPUSH", Key("list"), number}, "QUEUED");
    if (pings) add({"PING"}, "QUEUED");
    add({"EXEC"}, std::string(number).append("|").append(number).append(pings ? "|PONG" : ""));
  }
  const auto events = [&] { return std::stoi(FieldOf(nodes_.Run(0, {"INFO", "dynamo"}), "events_applied")); };
  const int events_before = events();
  SendAll(commands);
  for (size_t i = 0; i < expected.size(); ++i) ASSERT_EQ(client_.Receive(), expected[i]) << i;
  EXPECT_EQ(nodes_.Run(1, {"LINDEX", Key("list"), "-1"}), std::to_string(kScripts));
  EXPECT_LT(events() - events_before, kScripts) << "each transaction has had its own events";
}

// The entry node takes many turns for the first reply.
TEST_P(PipelinedScriptsTest, LaterCommandsWaitForATransactionWithAHugeReply) {
  constexpr size_t kDraws = 1'000'000;
  ASSERT_EQ(client_.Run({"SADD", Key("set"), "a"}), "1");
  SendAll({{"MULTI"},
           {"SRANDMEMBER", Key("set"), "-" + std::to_string(kDraws)},
           {"EXEC"},
           {"MULTI"},
           {"GET", "other"},
           {"EXEC"},
           {"CLIENT", "REPLY", "OFF"}});
  for (const bool is_large : {true, false}) {
    EXPECT_EQ(client_.Receive(), "OK");
    EXPECT_EQ(client_.Receive(), "QUEUED");
    ASSERT_EQ(client_.Receive().size() >= kDraws, is_large);
  }
  EXPECT_EQ(client_.Run({"CLIENT", "REPLY", "ON"}), "OK");
}

// All but the first can share a batch, if they arrive while that one runs.
TEST_P(PipelinedScriptsTest, HugeRepliesOfOneBatchKeepTheirOrder) {
  const std::vector<size_t> draws = {1, 400'000, 2, 300'000, 3};
  ASSERT_EQ(client_.Run({"SADD", Key("set"), "a"}), "1");
  std::vector<std::vector<std::string>> commands;
  for (const size_t count : draws)
    commands.insert(commands.end(),
                    {{"MULTI"}, {"SRANDMEMBER", Key("set"), "-" + std::to_string(count)}, {"EXEC"}});
  commands.push_back({"CLIENT", "REPLY", "OFF"});
  SendAll(commands);
  for (const size_t count : draws) {
    EXPECT_EQ(client_.Receive(), "OK");
    EXPECT_EQ(client_.Receive(), "QUEUED");
    ASSERT_EQ(std::ranges::count(client_.Receive(), 'a'), static_cast<ptrdiff_t>(count));
  }
  EXPECT_EQ(client_.Run({"CLIENT", "REPLY", "ON"}), "OK");
}

TEST_P(PipelinedScriptsTest, DoNotStartDuringAPauseOfWrites) {
  // The first script runs until it is killed, so the others are queued when the pause begins.
  ASSERT_TRUE(client_.Send({"EVAL", "while true do end", "0"}));
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(client_.Send(push_));
  const auto pending = [&] { return FieldOf(nodes_.Run(0, {"INFO"}), "pending_replies"); };
  ASSERT_TRUE(Eventually([&] { return std::stoi(pending()) >= 11; }));
  ASSERT_EQ(nodes_.Run(0, {"CLIENT", "PAUSE", "600000", "WRITE"}), "OK");
  ASSERT_EQ(nodes_.Run(0, {"SCRIPT", "KILL"}), "OK");
  ASSERT_TRUE(client_.Receive().starts_with("-ERR Script killed"));
  for (int i = 0; i < 20; ++i) ASSERT_EQ(nodes_.Run(0, {"LLEN", Key("list")}), "0");
  ASSERT_EQ(nodes_.Run(0, {"CLIENT", "UNPAUSE"}), "OK");
  for (int i = 1; i <= 10; ++i) EXPECT_EQ(client_.Receive(), std::to_string(i));
}

TEST_P(PipelinedScriptsTest, AQueuedTransactionLosesItsRightsDuringAPause) {
  ASSERT_TRUE(client_.Send({"EVAL", "while true do end", "0"}));
  for (const auto& command :
       std::vector<std::vector<std::string>>{{"MULTI"}, {"INCR", Key("count")}, {"EXEC"}})
    ASSERT_TRUE(client_.Send(command));
  ASSERT_TRUE(
      Eventually([&] { return std::stoi(FieldOf(nodes_.Run(0, {"INFO"}), "pending_replies")) >= 2; }));
  ASSERT_EQ(nodes_.Run(0, {"CLIENT", "PAUSE", "600000", "WRITE"}), "OK");
  ASSERT_EQ(nodes_.Run(0, {"SCRIPT", "KILL"}), "OK");
  ASSERT_TRUE(client_.Receive().starts_with("-ERR Script killed"));
  ASSERT_EQ(nodes_.Run(0, {"ACL", "SETUSER", "default", "-incr"}), "OK");
  ASSERT_EQ(nodes_.Run(0, {"CLIENT", "UNPAUSE"}), "OK");
  for (const char* reply : {"OK", "QUEUED", "-EXECABORT"})
    EXPECT_TRUE(client_.Receive().starts_with(reply)) << reply;
  EXPECT_EQ(client_.Run({"EXISTS", Key("count")}), "0");
}

TEST_P(PipelinedScriptsTest, EachHasItsOwnTime) {
  SendAll({kScripts, Eval("redis.call('incr', KEYS[1]) return redis.call('time')")});
  std::set<std::string> times;
  for (int i = 0; i < kScripts; ++i) times.insert(client_.Receive());
  EXPECT_EQ(times.size(), size_t{kScripts});
}

// TIME starts to run after a hundred calls, so each script lasts at least 40 ms.
TEST_P(PipelinedScriptsTest, SlowOnesDoNotShareAnInstant) {
  const auto slow = Eval(
      "local function now() local t = redis.call('time') return t[1] * 1000 + math.floor(t[2] / 1000) end "
      "local begun = now() redis.call('incr', KEYS[1]) while now() < begun + 40 do end return begun");
  SendAll({5, slow});
  int64_t last_ms = 0;
  for (int i = 0; i < 5; ++i) {
    const int64_t begun_ms = std::stoll(client_.Receive());
    EXPECT_GE(begun_ms, last_ms + 30);
    last_ms = begun_ms;
  }
  EXPECT_EQ(client_.Run({"GET", Key("count")}), "5");
}

TEST_P(PipelinedScriptsTest, AKillEndsOnlyTheEndlessOne) {
  ASSERT_EQ(client_.Run({"CONFIG", "SET", "busy-reply-threshold", "2000"}), "OK");
  SendAll({push_, Eval("redis.call('incrby', KEYS[1], 100) while true do end"), push_});
  ASSERT_TRUE(Eventually([&] { return nodes_.Run(1, {"GET", Key("count")}).starts_with("-BUSY"); }));
  EXPECT_EQ(nodes_.Run(0, {"SCRIPT", "KILL"}), "OK");
  EXPECT_EQ(client_.Receive(), "1");
  EXPECT_TRUE(client_.Receive().starts_with("-ERR Script killed by user"));
  EXPECT_EQ(client_.Receive(), "2");
  EXPECT_EQ(nodes_.Run(2, {"LRANGE", Key("list"), "0", "-1"}), "1|2");
}

TEST_P(PipelinedScriptsTest, AKillWaitsForAScriptThatRunsAtItsCoordinator) {
  ASSERT_EQ(client_.Run({"CONFIG", "SET", "busy-reply-threshold", "300"}), "OK");
  SendAll({Eval("redis.call('incr', KEYS[1]) while true do end")});
  ASSERT_TRUE(Eventually([&] { return nodes_.Run(0, {"SCRIPT", "KILL"}) == "OK"; }, 30));
  EXPECT_TRUE(client_.Receive().starts_with("-ERR Script killed by user"));
  EXPECT_EQ(client_.Run({"EXISTS", Key("count")}), "0");
}

INSTANTIATE_TEST_SUITE_P(Slots, PipelinedScriptsTest, testing::Values("{q}", "q"));

using Commands = std::vector<std::vector<std::string>>;

/// Plain commands, scripts, transactions and commands over several slots. Each reply depends on the order.
Commands MixedJobs(unsigned seed, unsigned keys) {
  constexpr int kJobs = 400;
  const std::string append = "return redis.call('append', KEYS[1], ARGV[1])";
  const std::string copy =
      "redis.call('append', KEYS[2], ARGV[1]) return redis.call('getset', KEYS[1], ARGV[1])";
  const std::string undeclared = "return redis.call('getset', ARGV[1], ARGV[2])";
  std::mt19937 random(seed);
  Commands commands;
  for (int i = 0; i < kJobs; ++i) {
    const auto key = [&] { return "k" + std::to_string(random() % keys); };
    const std::string a = key(), b = key(), value = std::to_string(i);
    const std::vector<Commands> jobs = {
        {{"GET", a}},
        {{"GETSET", a, value}},
        {{"MGET", a, b}},
        {{"DEL", a, b}},
        {{"MSET", a, value, b, value}},
        {{"RENAME", a, b}},
        {{"EVAL", append, "1", a, value}},
        {{"EVAL", copy, "2", a, b, value}},
        {{"MULTI"}, {"GETSET", a, value}, {"EXEC"}},
        {{"MULTI"}, {"GETSET", a, value}, {"APPEND", b, value}, {"EXEC"}},
        {{"PUBLISH", "news", value}},
        i % 8 == 0 ? Commands{{"EVAL", undeclared, "1", a, b, value}} : Commands{{"STRLEN", b}}};
    // Jobs of one kind often come in a row.
    commands.append_range(jobs[(random() % 2 == 0 ? random() : seed + i / 20) % jobs.size()]);
  }
  return commands;
}

TEST(MixedPipelineTest, GetsTheRepliesOfSingleCommands) {
  Processes nodes(3, {});
  ASSERT_TRUE(nodes.WaitUntilServing());
  Client single = nodes.ClientOf(0), pipelined = nodes.ClientOf(0);
  ASSERT_EQ(single.Run({"SELECT", "1"}), "OK");
  unsigned seed = 0;
  for (const char* setting : {"none", "additions"}) {
    ASSERT_EQ(single.Run({"CONFIG", "SET", "ordered-pipelines", setting}), "OK");
    for (const unsigned keys : {2, 8, 30, 200}) {
      const Commands commands = MixedJobs(++seed, keys);
      for (const auto& command : commands) ASSERT_TRUE(pipelined.Send(command));
      for (size_t i = 0; i < commands.size(); ++i)
        ASSERT_EQ(pipelined.Receive(), single.Run(commands[i])) << "seed " << seed << ", command " << i;
    }
  }
}

}  // namespace
}  // namespace orrery::cluster
