// The order of small collections on real nodes. tests/commands/transcripts/order.txt compares it with Redis.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "cluster/processes.h"

namespace orrery::cluster {
namespace {

TEST(OrderTest, TransactionsScriptsAndDumpsKeepIt) {
  Processes nodes(3, {});
  ASSERT_TRUE(nodes.WaitUntilServing());
  Client client = nodes.ClientOf(0);
  const std::vector<std::vector<std::string>> transaction = {{"MULTI"},
                                                             {"HSET", "hash", "z", "1", "y", "1", "x", "1"},
                                                             {"HINCRBY", "hash", "w", "1"},
                                                             {"HDEL", "hash", "y"},
                                                             {"HSET", "hash", "y", "2", "z", "2"},
                                                             {"COPY", "hash", "copy"},
                                                             {"HSET", "copy", "v", "1"},
                                                             {"HKEYS", "copy"}};
  for (const auto& command : transaction) client.Run(command);
  EXPECT_EQ(client.Run({"EXEC"}), "3|1|1|1|1|1|z|x|w|y|v");

  // With this many changes, a transaction stages them.
  const std::string fill =
      "for i = 99, 1, -1 do redis.call('hset', KEYS[1], i, 1) end return redis.call('hkeys', KEYS[1])";
  std::string countdown = "99";
  for (int i = 98; i >= 1; --i) countdown += "|" + std::to_string(i);
  EXPECT_EQ(client.Run({"EVAL", fill, "1", "long"}), countdown);
  EXPECT_EQ(client.Run({"RESTORE", "restored", "0", nodes.Run(1, {"DUMP", "long"})}), "OK");
  EXPECT_EQ(nodes.Run(2, {"HKEYS", "restored"}), countdown);

  // As in Redis, a script gets a set sorted by its texts, and a list as it is.
  const std::string unsorted = "return redis.call('sort', ARGV[1], 'by', 'nosort')";
  client.Run({"SADD", "set", "30", "5", "100"});
  client.Run({"RPUSH", "list", "30", "5", "100"});
  EXPECT_EQ(client.Run({"SORT", "set", "BY", "nosort"}), "5|30|100");
  EXPECT_EQ(client.Run({"EVAL", unsorted, "1", "set", "set"}), "100|30|5");
  EXPECT_EQ(client.Run({"EVAL", unsorted, "2", "set", "list", "set"}), "100|30|5");
  EXPECT_EQ(client.Run({"EVAL", unsorted, "1", "list", "list"}), "30|5|100");
}

// Each node is down once, so the hash has at least two coordinators, and each copy has been restarted.
TEST(OrderTest, OutlivesCoordinatorsAndRestarts) {
  Processes nodes(3, {"--appendfsync", "always"});
  ASSERT_TRUE(nodes.WaitUntilServing());
  ASSERT_EQ(nodes.Run(0, {"HSET", "hash", "z", "1", "y", "1", "x", "1"}), "3");
  std::string fields = "z|y|x";
  for (size_t down = 0; down < nodes.size(); ++down) {
    nodes.Crash(down);
    const size_t entry = (down + 1) % nodes.size();
    const std::string field = std::to_string(9 - down);
    ASSERT_TRUE(
        Eventually([&] { return nodes.Run(entry, {"HMSET", "hash", field, "1", "y", "2"}) == "OK"; }));
    fields += "|" + field;
    nodes.Start(down);
    ASSERT_TRUE(nodes.WaitUntilServing());
    EXPECT_EQ(nodes.Run(down, {"HKEYS", "hash"}), fields);
  }
  EXPECT_TRUE(Eventually([&] { return nodes.HaveConverged({"hash"}); }));
}

}  // namespace
}  // namespace orrery::cluster
