// The setting `databases`: which numbers clients may use, and what happens to keys beyond it.

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <sstream>
#include <string>

#include "cluster/processes.h"

namespace orrery::cluster {
namespace {

constexpr const char* kOutOfRange = "-ERR DB index is out of range";

/// Restarts the node with another value of the setting.
void SetDatabases(Processes* nodes, size_t node, const std::string& count) {
  nodes->Crash(node);
  nodes->SetOwnSettings(node, {"--databases", count});
  nodes->Start(node);
  ASSERT_TRUE(nodes->WaitUntilServing());
}

std::string ExportOf(const Processes& nodes, size_t node) {
  const std::string path = nodes.dir(node) + "/export.rdb";
  const std::string command =
      "redis-cli -p " + std::to_string(nodes.port(node)) + " --rdb " + path + " 2>/dev/null >&2";
  EXPECT_EQ(std::system(command.c_str()), 0);
  std::stringstream bytes;
  bytes << std::ifstream(path).rdbuf();
  return bytes.str();
}

TEST(DatabasesTest, TheSettingOfTheClientsNodeDecidesInEverySlot) {
  Processes nodes(3, {"--threads", "2"}, {.prepare = [](Processes* all) {
                    all->SetOwnSettings(0, {"--databases", "4"});
                    all->SetOwnSettings(1, {"--databases", "32"});
                  }});
  ASSERT_TRUE(nodes.WaitUntilServing());
  Client few = nodes.ClientOf(0), many = nodes.ClientOf(1);
  for (const std::string key : {"a", "b", "c", "d", "e", "f", "g", "h"}) {
    ASSERT_EQ(few.Run({"SET", key, "1"}), "OK");
    EXPECT_EQ(few.Run({"MOVE", key, "4"}), kOutOfRange);
    EXPECT_EQ(few.Run({"COPY", key, "other", "DB", "10"}), kOutOfRange);
    for (const std::string declared : {"0", "1"}) {
      const std::string move = "return redis.pcall('MOVE', KEYS[1] or ARGV[1], 10)";
      EXPECT_EQ(few.Run({"EVAL", move, declared, key}), kOutOfRange);
      EXPECT_EQ(few.Run({"EVAL", "return redis.pcall('SELECT', 10)", declared, key}), kOutOfRange);
      EXPECT_EQ(many.Run({"EVAL", "return redis.pcall('SELECT', 31)", declared, key}), "OK");
    }
    EXPECT_EQ(many.Run({"COPY", key, "copy-of-" + key, "DB", "31"}), "1");
    EXPECT_EQ(many.Run({"MOVE", key, "20"}), "1");
  }
  EXPECT_NE(ExportOf(nodes, 0).find("copy-of-h"), std::string::npos);
}

TEST(DatabasesTest, KeysBeyondALoweredSettingAreReportedAndExported) {
  Processes nodes(1, {"--threads", "2"});
  ASSERT_TRUE(nodes.WaitUntilServing());
  ASSERT_EQ(nodes.Run(0, {"SET", "out-of-reach", "1"}), "OK");
  ASSERT_EQ(nodes.Run(0, {"MOVE", "out-of-reach", "10"}), "1");
  SetDatabases(&nodes, 0, "4");
  EXPECT_NE(ExportOf(nodes, 0).find("out-of-reach"), std::string::npos);
  for (const char* warning : {"Database 10 has 1 keys", "The export has keys of database 10"})
    EXPECT_TRUE(Eventually([&] { return nodes.Log(0).find(warning) != std::string::npos; })) << warning;
  ASSERT_EQ(nodes.Run(0, {"FLUSHALL"}), "OK");
  EXPECT_EQ(ExportOf(nodes, 0).find("out-of-reach"), std::string::npos);
}

TEST(DatabasesTest, AHigherSettingGivesAllThatTheFormatAllows) {
  Processes nodes(1, {"--threads", "2", "--databases", "1025"});
  ASSERT_TRUE(nodes.WaitUntilServing());
  Client client = nodes.ClientOf(0);
  EXPECT_TRUE(Eventually([&] { return nodes.Log(0).find("at most 256") != std::string::npos; }));
  EXPECT_EQ(client.Run({"CONFIG", "GET", "databases"}), "databases|256");
  ASSERT_EQ(client.Run({"MSET", "a", "1", "b", "2", "c", "3"}), "OK");
  const std::string too_high = std::string(kOutOfRange) + ": Orrery has at most 256 databases";
  EXPECT_EQ(client.Run({"SELECT", "256"}), too_high);
  EXPECT_EQ(client.Run({"MOVE", "a", "1024"}), too_high);
  EXPECT_EQ(client.Run({"SELECT", "1025"}), kOutOfRange);
  EXPECT_EQ(client.Run({"MOVE", "a", "255"}), "1");
  ASSERT_EQ(client.Run({"SELECT", "255"}), "OK");
  ASSERT_EQ(client.Run({"HSET", "b", "f", "1", "g", "2"}), "2");
  EXPECT_EQ(client.Run({"DBSIZE"}), "2");
  EXPECT_EQ(client.Run({"FLUSHDB"}), "OK");
  EXPECT_EQ(client.Run({"EXISTS", "a", "b"}), "0");
  EXPECT_EQ(nodes.Run(0, {"DBSIZE"}), "2");
}

}  // namespace
}  // namespace orrery::cluster
