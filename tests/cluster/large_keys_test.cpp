// Commands on large keys, which take many turns to run and to apply.

#include <gtest/gtest.h>

#include <csignal>
#include <string>
#include <vector>

#include "cluster/large_values.h"
#include "cluster/processes.h"

namespace orrery::cluster {
namespace {

constexpr int kMembers = 40'000;

class LargeKeysTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(nodes_.WaitUntilServing());
    std::vector<std::string> add = {"ZADD", "board"};
    for (int i = 0; i < kMembers; ++i)
      add.insert(add.end(), {std::to_string(i), "player:" + std::to_string(i)});
    ASSERT_EQ(Run(0, add), all_);
  }
  std::string Run(size_t node, const std::vector<std::string>& args) {
    return nodes_.ClientOf(node, kPatienceSeconds).Run(args);
  }
  void KillAndStartAll() {
    for (size_t node = 0; node < 3; ++node) nodes_.Kill(node, SIGKILL);
    for (size_t node = 0; node < 3; ++node) nodes_.Reap(node);
    for (size_t node = 0; node < 3; ++node) nodes_.Start(node);
    ASSERT_TRUE(nodes_.WaitUntilServing());
  }

  Processes nodes_{3, {}};
  const std::string all_ = std::to_string(kMembers);
};

TEST_F(LargeKeysTest, OtherClientsGetNoErrors) {
  Errors errors;
  {
    const SmallCommands small(nodes_, &errors);
    EXPECT_EQ(Run(1, {"RENAME", "board", "archive"}), "OK");
    EXPECT_EQ(Run(2, {"EXISTS", "board"}), "0");
    EXPECT_EQ(Run(2, {"ZUNIONSTORE", "copy", "1", "archive"}), all_);
    EXPECT_EQ(Run(0, {"ZREMRANGEBYRANK", "archive", "1", "-2"}), std::to_string(kMembers - 2));
    EXPECT_EQ(Run(1, {"ZRANK", "archive", "player:" + std::to_string(kMembers - 1)}), "1");
    EXPECT_TRUE(Eventually([this] { return nodes_.HaveConverged({"board", "archive", "copy"}); }, 60));
  }
  EXPECT_EQ(errors.texts(), std::vector<std::string>());
}

// The reply comes before the last slice.
TEST_F(LargeKeysTest, RenamedKeyIsWholeAfterAllNodesWereKilled) {
  ASSERT_EQ(Run(0, {"RENAME", "board", "archive"}), "OK");
  KillAndStartAll();
  EXPECT_EQ(Run(1, {"ZCOUNT", "archive", "-inf", "+inf"}), all_);
  EXPECT_EQ(Run(2, {"EXISTS", "board"}), "0");
  EXPECT_TRUE(Eventually([this] { return nodes_.HaveConverged({"board", "archive"}); }, 60));
}

// The keys share the set's slot. With another database there, they must go one by one.
TEST_F(LargeKeysTest, FlushOfALargeSlotLeavesOtherDatabasesAfterAllNodesWereKilled) {
  const std::string fill = "for i = 1, 3000 do redis.call('HSET', '{board}' .. i, 'f', 'v') end";
  ASSERT_EQ(Run(0, {"EVAL", fill + " return 1", "1", "board"}), "1");
  ASSERT_EQ(Run(0, {"COPY", "{board}1", "{board}kept", "DB", "1"}), "1");
  ASSERT_EQ(Run(0, {"FLUSHDB"}), "OK");
  KillAndStartAll();
  EXPECT_EQ(Run(1, {"DBSIZE"}), "0");
  Client other = nodes_.ClientOf(2, kPatienceSeconds);
  ASSERT_EQ(other.Run({"SELECT", "1"}), "OK");
  EXPECT_EQ(other.Run({"HGET", "{board}kept", "f"}), "v");
}

TEST(LargeBitmapTest, StaysWholeWhileEachNodeIsKilledInTurn) {
  Processes nodes(3, {});
  ASSERT_TRUE(nodes.WaitUntilServing());
  const auto run = [&](size_t node, const std::vector<std::string>& args) {
    return nodes.ClientOf(node % 3, kPatienceSeconds).Run(args);
  };
  ASSERT_EQ(run(0, {"SET", "users", std::string(1'000'000, '\x01')}), "OK");
  for (size_t node = 0; node < 3; ++node) {
    nodes.Kill(node, SIGKILL);
    nodes.Reap(node);
    const std::string bit = std::to_string((uint64_t{1} << 32) - 1 - node * 1'000'000);
    EXPECT_TRUE(Eventually([&] { return run(node + 1, {"SETBIT", "users", bit, "1"}).size() == 1; }, 60));
    nodes.Start(node);
    ASSERT_TRUE(Eventually([&] { return nodes.WaitUntilServing() && nodes.HaveConverged({"users"}); }, 60));
  }
  EXPECT_EQ(run(1, {"BITCOUNT", "users"}), "1000003");
  EXPECT_EQ(run(2, {"STRLEN", "users"}), "536870912");
  EXPECT_LT(std::stoull(run(0, {"MEMORY", "USAGE", "users"})), 2'000'000u);
}

}  // namespace
}  // namespace orrery::cluster
