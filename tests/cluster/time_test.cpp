// Time stands still for transactions, scripts and commands over several slots, also if the clocks differ.

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "cluster/processes.h"

namespace orrery::cluster {
namespace {

class TimeTest : public testing::Test {
 protected:
  using Words = std::vector<std::string>;

  void SetUp() override {
    ASSERT_TRUE(nodes_.WaitUntilServing());
    nodes_.SetClockOffset(1, 300);
    nodes_.SetClockOffset(2, -200);
  }

  /// The command with keys of all nodes and loops.
  static Words WithKeys(Words command) {
    for (char key = 'a'; key < 'a' + 12; ++key) command.emplace_back(1, key);
    return command;
  }
  /// body: Lua that gives a value for `key`. Returns the different values, sorted.
  std::string ValuesOf(const std::string& body) {
    return client_.Run(WithKeys(
        {"EVAL",
         "local call, seen, values = redis.call, {}, {} "
         "local function now() local t = call('TIME') return t[1] * 1000 + math.floor(t[2] / 1000) end "
         "for _, key in ipairs(ARGV) do seen[(function() " +
             body +
             " end)()] = true end for v in pairs(seen) do values[#values + 1] = v end "
             "table.sort(values) return values",
         "0"}));
  }
  std::string Exec(const std::vector<Words>& commands) {
    EXPECT_EQ(client_.Run({"MULTI"}), "OK");
    for (const Words& command : commands) EXPECT_EQ(client_.Run(command), "QUEUED");
    return client_.Run({"EXEC"});
  }

  Processes nodes_{3, {"--threads", "3"}, {.prepare = [](Processes* nodes) {
                     nodes->MakeClocksSkewable(ORRERY_SKEWED_CLOCK);
                   }}};
  Client client_ = nodes_.ClientOf(0);
};

TEST_F(TimeTest, KeysWithOneDeadlineVanishTogether) {
  std::vector<Words> exists;
  for (const std::string& key : WithKeys({})) exists.push_back({"EXISTS", key});
  const std::vector<std::function<std::string()>> readers = {
      [&] { return client_.Run(WithKeys({"EXISTS"})); },
      [&] { return client_.Run(WithKeys({"MGET"})); },
      [&] { return Exec(exists); },
      [&] { return ValuesOf("return call('EXISTS', key)"); },
  };
  for (const auto& read : readers) {
    const std::string none = read();
    ASSERT_EQ(ValuesOf("return call('SET', key, 1).ok"), "OK");
    const std::string all = read();
    ASSERT_EQ(ValuesOf("return call('PEXPIRE', key, 500)"), "1");
    std::string seen = all;
    while (seen == all) seen = read();
    ASSERT_EQ(seen, none);
    // The node with the slowest clock must also be past the deadline.
    ASSERT_TRUE(Eventually([&] { return nodes_.Run(2, WithKeys({"EXISTS"})) == "0"; }));
    ASSERT_EQ(ValuesOf("return call('SET', key, 1).ok"), "OK");
    ASSERT_EQ(client_.Run(WithKeys({"DEL"})), "12");
  }
}

TEST_F(TimeTest, StreamsWithOneDeadlineVanishTogetherThoughOthersReadThem) {
  Words read = WithKeys({"XREAD", "STREAMS"});
  read.insert(read.end(), WithKeys({}).size(), "0");
  const std::string none = client_.Run(read);
  ASSERT_EQ(ValuesOf("return call('XADD', key, '1-1', 'f', 'v')"), "1-1");
  const std::string all = client_.Run(read);
  ASSERT_EQ(ValuesOf("return call('PEXPIRE', key, 500)"), "1");
  std::string seen = all;
  while (seen == all) {
    // The node whose clock is ahead finds its keys expired first.
    for (const std::string& key : WithKeys({})) client_.Run({"XLEN", key});
    seen = client_.Run(read);
  }
  EXPECT_EQ(seen, none);
}

TEST_F(TimeTest, AllCommandsOfAScriptHaveOneTime) {
  EXPECT_EQ(ValuesOf("call('SET', key, 1, 'PX', 9000) return call('PEXPIRETIME', key) - now()"), "9000");
  EXPECT_EQ(ValuesOf("call('PEXPIRE', key, 70000) call('DBSIZE') return call('PTTL', key)"), "70000");
  EXPECT_EQ(
      ValuesOf("call('DEL', key) call('HSET', key, 'f', 1) call('HPEXPIRE', key, 80000, 'FIELDS', 1, 'f') "
               "return call('HPEXPIRETIME', key, 'FIELDS', 1, 'f')[1] - now()"),
      "80000");
  EXPECT_EQ(ValuesOf("call('DEL', key) return call('XADD', key, '*', 'f', 1):match('%d+') - now()"), "0");
  EXPECT_EQ(
      ValuesOf(
          "call('XGROUP', 'CREATE', key, 'g', 0) call('XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', key, '>') "
          "return call('XPENDING', key, 'g', '-', '+', 1)[1][3]"),
      "0");
}

TEST_F(TimeTest, TimeStandsStillButAScriptThatWaitsForItEnds) {
  const std::string still =
      "local a = redis.call('TIME') redis.call('SET', 'k', 1, 'PX', 9000) for i = 1, 1e5 do end "
      "local b = redis.call('TIME') "
      "return {b[1] - a[1], b[2] - a[2], redis.call('PEXPIRETIME', 'k') - a[1] * 1000 - math.floor(a[2] / "
      "1000)}";
  const std::string waits =
      "local function us() local t = redis.call('TIME') return t[1] * 1e6 + t[2] end "
      "local stop = us() + 5000 while us() < stop do end return 1";
  EXPECT_EQ(client_.Run({"EVAL", still, "1", "k"}), "0|0|9000");
  EXPECT_EQ(client_.Run({"EVAL", still, "0"}), "0|0|9000");
  EXPECT_EQ(client_.Run({"EVAL", waits, "1", "k"}), "1");
  EXPECT_EQ(client_.Run({"EVAL", waits, "0"}), "1");
  const std::string twice = Exec({{"TIME"}, {"INFO", "nothing"}, {"TIME"}});
  const std::string first = twice.substr(0, twice.find("||"));
  EXPECT_EQ(twice, first + "||" + first);
}

TEST_F(TimeTest, EntryNodeWithAWrongClockExpiresOnlyItsOwnKeys) {
  ASSERT_EQ(ValuesOf("return call('SET', key, 1, 'PX', 100000).ok"), "OK");
  nodes_.SetClockOffset(0, 200'000);
  int alive = 0;
  for (const std::string& key : WithKeys({})) alive += std::stoi(client_.Run({"EXISTS", key}));
  EXPECT_EQ(client_.Run(WithKeys({"EXISTS"})), std::to_string(alive));
}

TEST_F(TimeTest, PipelinedReadDoesNotSeeALaterWrite) {
  ASSERT_EQ(ValuesOf("return call('SET', key, 'old', 'PX', 250).ok"), "OK");
  // Each round follows reads that have found keys expired on the node whose clock is ahead.
  for (const std::string& key : WithKeys({})) nodes_.Run(1, {"GET", key});
  ASSERT_TRUE(client_.Send(WithKeys({"MGET"})));
  for (const std::string& key : WithKeys({})) ASSERT_TRUE(client_.Send({"SET", key, "new"}));
  EXPECT_EQ(client_.Receive().find("new"), std::string::npos);
}

}  // namespace
}  // namespace orrery::cluster
