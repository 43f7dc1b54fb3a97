// What clients see of MULTI, EXEC and WATCH on real nodes.

#include <gtest/gtest.h>

#include <thread>

#include "cluster/processes.h"

namespace orrery::cluster {
namespace {

class ExecTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(nodes_.WaitUntilServing()); }

  std::string Exec(std::initializer_list<std::vector<std::string>> commands) {
    EXPECT_EQ(client_.Run({"MULTI"}), "OK");
    for (const auto& command : commands) EXPECT_EQ(client_.Run(command), "QUEUED");
    return client_.Run({"EXEC"});
  }

  Processes nodes_{3, {}};
  Client client_ = nodes_.ClientOf(0);
};

TEST_F(ExecTest, MixesDataCommandsScriptsAndNodeCommands) {
  EXPECT_EQ(Exec({{"INCR", "a"},
                  {"PING"},
                  {"SELECT", "1"},
                  {"INCRBY", "a", "5"},
                  {"CONFIG", "SET", "timeout", "0"},
                  {"BLPOP", "b", "0"},
                  {"FCALL", "missing", "0"},
                  {"EVAL", "return redis.call('get', 'a')", "0"}}),
            "1|PONG|OK|5|OK|(nil)|-ERR Function not found|5");
  EXPECT_EQ(client_.Run({"GET", "a"}), "5");
  EXPECT_EQ(nodes_.Run(1, {"GET", "a"}), "1");
  EXPECT_EQ(client_.Run({"WAIT", "2", "0"}), "2");
  EXPECT_EQ(Exec({{"WAIT", "9", "0"}}).size(), 1U) << "a count, without blocking";
}

// It is prepared and answered over several turns.
TEST_F(ExecTest, ALongQueueKeepsItsOrderAndItsWatches) {
  constexpr int kRounds = 6000;
  const std::string sha = client_.Run({"SCRIPT", "LOAD", "return redis.call('get', KEYS[1])"});
  const std::string padding(200, 'p');  // fills several buffers
  std::vector<std::string> watch = {"WATCH"};
  for (int i = 0; i < kRounds; ++i) watch.push_back("watched:" + std::to_string(i));
  for (const bool is_changed : {true, false}) {
    ASSERT_EQ(client_.Run(watch), "OK");
    if (is_changed) nodes_.Run(1, {"SET", "watched:999", "1"});
    client_.Send({"MULTI"});
    std::string expected;
    for (int i = 0; i < kRounds; ++i) {
      const std::string key = padding + std::to_string(i % 2), count = std::to_string(i / 2 + 1);
      client_.Send({"INCR", key});
      client_.Send(i % 100 == 0 ? std::vector<std::string>{"EVALSHA", sha, "1", key}
                                : std::vector<std::string>{"ECHO", count});
      expected.append(count).append("|").append(count).append("|");
    }
    client_.Send({"SELECT", "1"});
    client_.Send({"EXISTS", padding + "0"});
    for (int i = 0; i < 2 * kRounds + 3; ++i) ASSERT_EQ(client_.Receive(), i == 0 ? "OK" : "QUEUED");
    EXPECT_TRUE(client_.Run({"EXEC"}) == (is_changed ? "(nil)" : expected + "OK|0"));
  }
}

TEST_F(ExecTest, ALongQueueKeepsAScriptThatIsFlushedMeanwhile) {
  constexpr int kCalls = 40'000;
  const std::string sha = client_.Run({"SCRIPT", "LOAD", "return 7"});
  const std::jthread flusher([&](const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      nodes_.Run(0, {"SCRIPT", "FLUSH"});
      nodes_.Run(0, {"SCRIPT", "LOAD", "return 7"});
    }
  });
  std::string replies;
  ASSERT_TRUE(Eventually([&] {
    client_.Send({"MULTI"});
    for (int i = 0; i < kCalls; ++i) client_.Send({"EVALSHA", sha, "1", "key"});
    for (int i = 0; i <= kCalls; ++i) client_.Receive();
    return (replies = client_.Run({"EXEC"})).find("7|") != std::string::npos;
  }));
  EXPECT_EQ(replies.find("NOSCRIPT", replies.find("7|")), std::string::npos);
}

TEST_F(ExecTest, DbsizeCountsChangedSlotsOnce) {
  ASSERT_EQ(client_.Run({"MSET", "a", "1", "{a}2", "1", "b", "1", "c", "1"}), "OK");
  EXPECT_EQ(Exec({{"SET", "{a}3", "1"}, {"DBSIZE"}, {"DEL", "b"}, {"DBSIZE"}, {"SET", "d", "1"}, {"DBSIZE"}}),
            "OK|5|1|4|OK|5");
}

TEST_F(ExecTest, RunsCodeThatTheSameTransactionLoads) {
  const std::string sha = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db";
  EXPECT_EQ(Exec({{"SCRIPT", "LOAD", "return 1"}, {"EVALSHA", sha, "0"}}), sha + "|1");
  EXPECT_EQ(
      Exec({{"FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('f', function() return 2 end)"},
            {"FCALL", "f", "0"}}),
      "lib|2");
}

TEST_F(ExecTest, WatchSeesAWriteThroughAnotherNode) {
  ASSERT_EQ(client_.Run({"WATCH", "a", "b"}), "OK");
  ASSERT_EQ(nodes_.Run(1, {"SET", "b", "1"}), "OK");
  ASSERT_EQ(client_.Run({"WATCH", "b"}), "OK");  // keeps the first version
  EXPECT_EQ(Exec({{"INCR", "c"}}), "(nil)");
  ASSERT_EQ(client_.Run({"WATCH", "a", "b"}), "OK");
  EXPECT_EQ(Exec({{"INCR", "c"}}), "1");
}

// Regression: a client that had read the job in between could claim it a second time.
TEST_F(ExecTest, WatchSeesAWriteThatIsUndone) {
  using Words = std::vector<std::string>;
  ASSERT_EQ(client_.Run({"RPUSH", "queue", "old"}), "1");
  const std::pair<Words, Words> cases[] = {{{"LPUSH", "queue", "job"}, {"LPOP", "queue"}},
                                           {{"EXPIRE", "queue", "100"}, {"PERSIST", "queue"}},
                                           {{"ZADD", "missing", "1", "job"}, {"ZREM", "missing", "job"}},
                                           {{"SET", "missing", "1"}, {"DEL", "missing"}}};
  for (const auto& [write, undo] : cases) {
    for (const std::string& target : {"{" + write[1] + "}count", std::string("other-slot")}) {
      ASSERT_EQ(client_.Run({"WATCH", write[1]}), "OK");
      nodes_.Run(1, write);
      nodes_.Run(2, undo);
      EXPECT_EQ(Exec({{"SET", target, "1"}}), "(nil)") << write[0] << " " << target;
      ASSERT_EQ(client_.Run({"WATCH", write[1]}), "OK");
      EXPECT_EQ(Exec({{"SET", target, "1"}}), "OK") << write[0] << " " << target;
    }
  }
}

TEST_F(ExecTest, WatchChecksEachOfManyKeys) {
  std::vector<std::string> watch = {"WATCH"};
  for (int i = 1000; i < 4000; ++i) watch.push_back("key" + std::to_string(i));
  ASSERT_EQ(client_.Run(watch), "OK");
  ASSERT_EQ(nodes_.Run(1, {"SET", watch.back(), "1"}), "OK");
  EXPECT_EQ(Exec({{"INCR", "c"}}), "(nil)");
  ASSERT_EQ(client_.Run(watch), "OK");
  EXPECT_EQ(Exec({{"INCR", "c"}}), "1");
}

}  // namespace
}  // namespace orrery::cluster
