// New nodes that reach no member, or that only a lost member knew.

#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "cluster/processes.h"
#include "cluster/reset_steps.h"

namespace orrery::cluster {
namespace {

const std::vector<std::string> kSettings = {"--slot-transfer", "yes", "--request-timeout", "20000"};

// Regression: after three seconds the newcomer served clients alone. As it then held data, the cluster
// refused it.
TEST(NewcomerTest, NodeThatReachesNoMemberServesNoClientAndJoinsLater) {
  Processes nodes(2, kSettings, {.started = 1});
  ASSERT_TRUE(nodes.WaitUntilServing());
  ASSERT_EQ(nodes.Run(0, {"SET", "key", "theirs"}), "OK");
  nodes.Crash(0);
  nodes.Start(1);
  ASSERT_TRUE(Eventually([&] { return nodes.Run(1, {"SET", "key", "lost"}).starts_with(kAwaitsMeeting); }));
  EXPECT_TRUE(nodes.Run(1, {"GET", "key"}).starts_with(kAwaitsMeeting));
  EXPECT_EQ(nodes.Run(1, {"CLUSTER", "SLOTS"}), "");
  nodes.Start(0);
  EXPECT_TRUE(Eventually([&] { return nodes.Run(1, {"GET", "key"}) == "theirs"; }));
  EXPECT_EQ(nodes.Run(1, {"SET", "key", "ours"}), "OK");
  EXPECT_EQ(nodes.Run(0, {"GET", "key"}), "ours");
}

// Tools copy the cluster's functions to a node before it joins.
TEST(NewcomerTest, RestoreWithFlushOnANewcomerSparesTheLibrariesOfItsCluster) {
  const auto library = [](const std::string& name) {
    return "#!lua name=" + name + "\nredis.register_function('" + name + "', function() return 1 end)";
  };
  Processes nodes(2, kSettings, {.started = 1});
  ASSERT_TRUE(nodes.WaitUntilServing());
  ASSERT_EQ(nodes.Run(0, {"SET", "key", "theirs"}), "OK");
  ASSERT_EQ(nodes.Run(0, {"FUNCTION", "LOAD", library("copied")}), "copied");
  const std::string dump = nodes.Run(0, {"FUNCTION", "DUMP"});
  ASSERT_EQ(nodes.Run(0, {"FUNCTION", "LOAD", library("later")}), "later");
  nodes.Crash(0);
  nodes.Start(1);
  ASSERT_TRUE(Eventually([&] { return nodes.Run(1, {"GET", "key"}).starts_with(kAwaitsMeeting); }));
  EXPECT_EQ(nodes.Run(1, {"FUNCTION", "RESTORE", dump, "FLUSH"}), "OK");
  nodes.Start(0);
  for (const size_t node : {1, 0}) {
    for (const char* function : {"copied", "later"})
      EXPECT_TRUE(Eventually([&] { return nodes.Run(node, {"FCALL", function, "0"}) == "1"; })) << function;
  }
}

// Regression: the newcomer held data, so the cluster refused it.
TEST(NewcomerTest, NodeKnownOnlyToALostMemberIsAcceptedWithItsData) {
  Processes nodes(3, kSettings, {.started = 2});
  ASSERT_TRUE(nodes.WaitUntilServing());
  ASSERT_EQ(nodes.Run(0, {"SET", "before", "1"}), "OK");
  nodes.Crash(0);
  nodes.Start(2);
  ASSERT_TRUE(Eventually([&] { return nodes.Run(2, {"GET", "before"}) == "1"; }))
      << nodes.Run(2, {"RING", "STATUS"});
  for (int i = 0; i < 200; ++i) {
    ASSERT_EQ(nodes.Run(2, {"SET", "key" + std::to_string(i), std::to_string(i)}), "OK");
  }
  const std::string lost = Id(nodes, 1);
  nodes.Crash(1);
  std::filesystem::remove_all(nodes.dir(1));
  nodes.Start(0);
  ASSERT_TRUE(Eventually([&] { return KnownNodes(nodes, 0) == "3"; })) << nodes.Run(0, {"RING", "STATUS"});
  EXPECT_EQ(nodes.Run(0, {"CLUSTER", "FORGET", lost}), "OK");
  EXPECT_TRUE(Eventually([&] { return nodes.WaitUntilServing() && KnownNodes(nodes, 2) == "2"; }));
  std::vector<std::string> keys = {"before"};
  for (int i = 0; i < 200; ++i) {
    keys.push_back("key" + std::to_string(i));
    EXPECT_EQ(nodes.Run(0, {"GET", keys.back()}), std::to_string(i));
  }
  EXPECT_EQ(nodes.Run(2, {"GET", "before"}), "1");
  EXPECT_TRUE(Eventually([&] { return nodes.HaveConverged(keys); })) << "replicas differ";
}

}  // namespace
}  // namespace orrery::cluster
