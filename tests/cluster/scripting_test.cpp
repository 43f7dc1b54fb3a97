// How scripts and functions spread between real nodes, and how an endless one ends.

#include <gtest/gtest.h>

#include "cluster/processes.h"

namespace orrery::cluster {
namespace {

class ScriptingTest : public testing::Test {
 protected:
  static constexpr size_t kJoiner = 3;
  static constexpr const char* kLibrary =
      "#!lua name=lib\n"
      "redis.register_function('count', function() return redis.call('incr', 'n') end)\n"
      "redis.register_function('spin', function() redis.call('set', 'a', 1) while true do end end)";
  static constexpr const char* kEndless = "redis.call('set', 'a', 1) while true do end";
  static constexpr const char* kShaOfReturn1 = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db";

  void SetUp() override { ASSERT_TRUE(nodes_.WaitUntilServing()); }

  bool SoonAnswers(size_t node, const std::vector<std::string>& command, const std::string& prefix) {
    return Eventually([&] { return nodes_.Run(node, command).starts_with(prefix); });
  }
  void StartBusy(const std::vector<std::string>& command) {
    ASSERT_EQ(client_.Run({"CONFIG", "SET", "busy-reply-threshold", "50"}), "OK");
    ASSERT_TRUE(client_.Send(command));
    ASSERT_TRUE(SoonAnswers(1, {"DEL", "a"}, "-BUSY"));
  }

  Processes nodes_{4, {"--threads", "2"}, {.started = 3}};
  Client client_ = nodes_.ClientOf(0);
};

TEST_F(ScriptingTest, LoadedCodeReachesOtherNodesSurvivesRestartsAndReachesAJoiner) {
  const std::string sha = client_.Run({"SCRIPT", "LOAD", "return redis.call('incr', 'n')"});
  ASSERT_EQ(client_.Run({"FUNCTION", "LOAD", kLibrary}), "lib");
  int count = 0;
  const auto expect_both_at = [&](size_t node) {
    EXPECT_EQ(nodes_.Run(node, {"EVALSHA", sha, "0"}), std::to_string(++count));
    EXPECT_EQ(nodes_.Run(node, {"FCALL", "COUNT", "0"}), std::to_string(++count));
  };
  expect_both_at(1);
  for (size_t node = 0; node < kJoiner; ++node) nodes_.Crash(node);
  for (size_t node = 0; node < kJoiner; ++node) nodes_.Start(node);
  ASSERT_TRUE(nodes_.WaitUntilServing());
  expect_both_at(2);
  nodes_.Start(kJoiner);
  ASSERT_TRUE(nodes_.WaitUntilServing());
  expect_both_at(kJoiner);
}

TEST_F(ScriptingTest, DeferredWritesLookLikeAllOthers) {
  const auto eval = [&](const std::string& script) { return client_.Run({"EVAL", script, "0"}); };
  EXPECT_EQ(eval("for i = 1, 2500 do redis.call('set', i, i) end return #redis.call('keys', '*')"), "2500");
  EXPECT_EQ(eval("redis.call('set', 'a', 1) redis.call('setex', 'a', 99, 2) return redis.call('incr', 'a')"),
            "3");
  EXPECT_EQ(eval("return redis.call('set', 'a', 4, 'nx') or 'exists'"), "exists");
  EXPECT_TRUE(eval("redis.call('set', 'a', 5) redis.call('set', 'b', 1, 'ex', 0) redis.call('set', 'a', 6)")
                  .starts_with("-ERR invalid expire time"));
  EXPECT_TRUE(eval("redis.call('set', 'b', 7) redis.call('select', 1) redis.call('set', 'b', 8) error('x')")
                  .starts_with("-ERR"));
  EXPECT_EQ(nodes_.Run(1, {"MGET", "a", "b"}), "5|7");
}

TEST_F(ScriptingTest, CoordinatorsFetchLongSources) {
  const std::string padding(1000, ' ');
  ASSERT_EQ(client_.Run({"FUNCTION", "LOAD", kLibrary + padding}), "lib");
  for (size_t node = 0; node < kJoiner; ++node) {
    const std::string script = "return redis.call('incr', 'n') --" + std::to_string(node) + padding;
    EXPECT_EQ(nodes_.Run(node, {"EVAL", script, "1", "n"}), std::to_string(2 * node + 1));
    EXPECT_EQ(nodes_.Run(node, {"FCALL", "count", "1", "n"}), std::to_string(2 * node + 2));
  }
}

TEST_F(ScriptingTest, EvalCachesOnOneNodeUntilAnyNodeFlushes) {
  for (int round = 0; round < 2; ++round) {
    const std::string loaded = client_.Run({"SCRIPT", "LOAD", "return 2"});
    ASSERT_EQ(client_.Run({"EVAL", "return 1", "0"}), "1");
    for (int loop = 0; loop < 2; ++loop) EXPECT_EQ(nodes_.Run(0, {"EVALSHA", kShaOfReturn1, "0"}), "1");
    EXPECT_EQ(nodes_.Run(1, {"SCRIPT", "EXISTS", kShaOfReturn1, loaded}), "0|1");
    ASSERT_EQ(nodes_.Run(1, {"SCRIPT", "FLUSH"}), "OK");
    EXPECT_TRUE(SoonAnswers(0, {"SCRIPT", "EXISTS", kShaOfReturn1, loaded}, "0|0"));
  }
}

TEST_F(ScriptingTest, AClusterClientMaySendEachChangeToEveryNode) {
  const auto expect_everywhere = [&](const std::vector<std::string>& command, const std::string& reply) {
    for (size_t node = 0; node < kJoiner; ++node) EXPECT_EQ(nodes_.Run(node, command), reply);
    EXPECT_TRUE(client_.Run(command).starts_with("-ERR Library"));
  };
  expect_everywhere({"FUNCTION", "LOAD", kLibrary}, "lib");
  const std::string dump = client_.Run({"FUNCTION", "DUMP"});
  expect_everywhere({"FUNCTION", "DELETE", "lib"}, "OK");
  EXPECT_EQ(nodes_.Run(2, {"FCALL", "count", "0"}), "-ERR Function not found");
  expect_everywhere({"FUNCTION", "RESTORE", dump}, "OK");
  EXPECT_EQ(nodes_.Run(2, {"FCALL", "count", "0"}), "1");
}

TEST_F(ScriptingTest, OnlyAChangedLibraryLosesItsVariables) {
  const auto load = [&](const std::string& name, const std::string& comment) {
    const std::string source = "#!lua name=" + name + "\nlocal n = 0 redis.register_function('" + name +
                               "', function() n = n + 1 return n end) --" + comment;
    EXPECT_EQ(client_.Run({"FUNCTION", "LOAD", "REPLACE", source}), name);
  };
  for (const char* name : {"a", "b"}) load(name, "");
  for (const char* name : {"a", "b"}) EXPECT_EQ(client_.Run({"FCALL", name, "0"}), "1");
  for (const char* comment : {"changed", ""}) load("b", comment);
  EXPECT_EQ(client_.Run({"FCALL", "a", "0"}), "2");
  EXPECT_EQ(client_.Run({"FCALL", "b", "0"}), "1");
}

TEST_F(ScriptingTest, CallsInATransactionSeeItsChangesOfLibraries) {
  ASSERT_EQ(client_.Run({"FUNCTION", "LOAD", kLibrary}), "lib");
  const std::string dump = client_.Run({"FUNCTION", "DUMP"});
  const auto call_after = [&](const std::vector<std::string>& change) {
    EXPECT_EQ(client_.Run({"MULTI"}), "OK");
    EXPECT_EQ(client_.Run(change), "QUEUED");
    EXPECT_EQ(client_.Run({"FCALL", "count", "0"}), "QUEUED");
    return client_.Run({"EXEC"});
  };
  EXPECT_EQ(call_after({"FUNCTION", "DELETE", "lib"}), "OK|-ERR Function not found");
  EXPECT_EQ(call_after({"FUNCTION", "RESTORE", dump}), "OK|1");
  EXPECT_EQ(call_after({"FUNCTION", "RESTORE", dump}), "-ERR Library lib already exists|2");
  EXPECT_EQ(call_after({"FUNCTION", "FLUSH"}), "OK|-ERR Function not found");
}

TEST_F(ScriptingTest, ABusyScriptBlocksOnlyItsSlotsAndAKilledOneChangesNothing) {
  StartBusy({"EVAL", kEndless, "0"});
  EXPECT_EQ(nodes_.Run(0, {"INCR", "b"}), "1");
  EXPECT_TRUE(nodes_.Run(0, {"FUNCTION", "KILL"}).starts_with("-BUSY"));
  EXPECT_EQ(nodes_.Run(0, {"SCRIPT", "KILL"}), "OK");
  EXPECT_TRUE(client_.Receive().starts_with("-ERR Script killed by user"));
  EXPECT_TRUE(SoonAnswers(1, {"GET", "a"}, "(nil)"));
  EXPECT_TRUE(client_.Run({"SCRIPT", "KILL"}).starts_with("-NOTBUSY"));
}

TEST_F(ScriptingTest, EveryLoopSeesABusyFunction) {
  ASSERT_EQ(client_.Run({"FUNCTION", "LOAD", kLibrary}), "lib");
  StartBusy({"FCALL", "spin", "1", "a"});
  for (int loop = 0; loop < 2; ++loop) {
    EXPECT_TRUE(
        nodes_.Run(0, {"FUNCTION", "STATS"}).starts_with("running_script|name|spin|command|FCALL|spin|1|a|"));
  }
  EXPECT_EQ(nodes_.Run(0, {"FUNCTION", "KILL"}), "OK");
  EXPECT_TRUE(client_.Receive().starts_with("-ERR Script killed by user"));
}

TEST_F(ScriptingTest, ANodeWithAnEndlessScriptShutsDown) {
  StartBusy({"EVAL", kEndless, "0"});
  nodes_.Kill(0, SIGTERM);
  EXPECT_EQ(nodes_.Reap(0), 0);
  EXPECT_TRUE(SoonAnswers(1, {"GET", "a"}, "(nil)"));
}

// Each node coordinates some of these keys.
TEST_F(ScriptingTest, AnEndlessScriptInOneSlotEndsWhereverItRuns) {
  for (const std::string key : {"a", "b", "c", "d", "e", "f"}) {
    ASSERT_EQ(client_.Run({"CONFIG", "SET", "busy-reply-threshold", "50"}), "OK");
    ASSERT_TRUE(client_.Send({"EVAL", "while true do redis.call('incr', KEYS[1]) end", "1", key}));
    ASSERT_TRUE(SoonAnswers(1, {"GET", key}, "-BUSY"));
    EXPECT_EQ(nodes_.Run(0, {"SCRIPT", "KILL"}), "OK");
    EXPECT_TRUE(client_.Receive().starts_with("-ERR Script killed by user"));
    EXPECT_TRUE(SoonAnswers(1, {"GET", key}, "(nil)"));
  }
}

TEST_F(ScriptingTest, WaitCoversUndeclaredKeys) {
  ASSERT_EQ(client_.Run({"EVAL", "return redis.call('incr', 'n')", "0"}), "1");
  ASSERT_TRUE(client_.Send({"WAIT", "3", "0"}));  // blocks only if the client has written something
  EXPECT_TRUE(
      Eventually([&] { return FieldOf(nodes_.Run(0, {"INFO", "clients"}), "blocked_clients") == "1"; }));
}

// The first run does not wait for the reply of INCR, and so goes on past its error.
TEST_F(ScriptingTest, MonitorShowsOnlyTheLastRunOfAScript) {
  Client monitor = nodes_.ClientOf(0);
  ASSERT_EQ(monitor.Run({"MONITOR"}), "OK");
  const std::string script =
      "redis.call('set', 'a', 'x') redis.call('incr', 'a') "
      "redis.log(redis.LOG_WARNING, 'past the error') redis.call('set', 'b', 'y')";
  EXPECT_TRUE(client_.Run({"eval", script, "0"}).starts_with("-ERR value is not an integer"));
  EXPECT_TRUE(Eventually([&] { return nodes_.Log(0).find("past the error") != std::string::npos; }));
  client_.Run({"ping"});
  for (const char* end : {R"( "0")", R"(lua] "set" "a" "x")", R"(lua] "incr" "a")", R"(] "ping")"})
    EXPECT_TRUE(monitor.Receive().ends_with(end)) << end;
}

TEST_F(ScriptingTest, ScriptsUseTheNodesCommandsLogAndMemoryLimit) {
  EXPECT_EQ(
      FieldOf(client_.Run({"EVAL", "return redis.call('info', 'memory')", "0"}), "number_of_cached_scripts"),
      "1");
  client_.Run({"EVAL", "redis.log(redis.LOG_WARNING, ARGV[1])", "0", "first\nsecond"});
  EXPECT_TRUE(Eventually([&] { return nodes_.Log(0).find("first second") != std::string::npos; }));
  const std::vector<std::string> hungry = {"EVAL", "return #string.rep('x', 8000000)", "0"};
  EXPECT_EQ(client_.Run(hungry), "8000000");
  ASSERT_EQ(client_.Run({"CONFIG", "SET", "script-memory-limit", "2mb"}), "OK");
  EXPECT_NE(client_.Run(hungry).find("memory"), std::string::npos);
}

}  // namespace
}  // namespace orrery::cluster
