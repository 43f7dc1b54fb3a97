// What clients see of MULTI, EXEC and WATCH on real nodes.

#include <gtest/gtest.h>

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

}  // namespace
}  // namespace orrery::cluster
