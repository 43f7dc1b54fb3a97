// Seeds that lose their disks, seeds that never come, and clusters that meet.

#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "cluster/processes.h"
#include "cluster/reset_steps.h"

namespace orrery::cluster {
namespace {

bool Mentions(const std::string& text, const std::string& part) {
  return text.contains(part);
}

void CrashAndEmpty(Processes* nodes, size_t node) {
  nodes->Crash(node);
  std::filesystem::remove_all(nodes->dir(node) + "/rows");
}

/// The node's first reply to a write.
std::string FirstWrite(Processes* nodes, size_t node) {
  std::string reply;
  Eventually([&] {
    reply = nodes->Run(node, {"SET", "y", "2"});
    return reply != "-NOCONNECTION";
  });
  return reply;
}

// Regression: after three seconds the emptied seed acknowledged writes, and there were two clusters for good.
TEST(FoundingTest, EmptiedSeedsWaitForTheNodeWithTheData) {
  Processes nodes(3, {"--request-timeout", "20000"});
  ASSERT_TRUE(nodes.WaitUntilServing());
  ASSERT_EQ(nodes.Run(0, {"SET", "x", "1"}), "OK");
  ASSERT_TRUE(Eventually([&] { return nodes.HaveConverged({"x"}); }));
  const std::vector<std::string> lost = {Id(nodes, 0), Id(nodes, 1)};
  nodes.Crash(2);
  for (size_t node : {0, 1}) CrashAndEmpty(&nodes, node);
  for (size_t node : {0, 1}) {
    nodes.Start(node);
    const std::string reply = FirstWrite(&nodes, node);
    ASSERT_TRUE(reply.starts_with(kAwaitsMeeting) && Mentions(reply, nodes.address(2))) << reply;
  }
  EXPECT_TRUE(Mentions(nodes.Run(0, {"RING", "STATUS"}), "No answer from " + nodes.address(2)));
  EXPECT_TRUE(Mentions(nodes.Log(0), "CONFIG SET expected-founders"));
  EXPECT_EQ(FieldOf(nodes.Run(0, {"INFO", "dynamo"}), "awaits_cluster"), "1");
  nodes.Start(2);
  ASSERT_TRUE(Eventually([&] { return KnownNodes(nodes, 2) == "5"; })) << nodes.Log(2);
  for (const std::string& id : lost) EXPECT_EQ(nodes.Run(2, {"RING", "REPLACE", id}), "OK");
  for (size_t node : {0, 1, 2}) {
    EXPECT_TRUE(Eventually([&] { return nodes.Run(node, {"GET", "x"}) == "1"; })) << node;
  }
}

TEST(FoundingTest, ClusterThatAnOperatorHasForcedMeetsAnother) {
  Processes nodes(2, {"--request-timeout", "20000"});
  ASSERT_TRUE(nodes.WaitUntilServing());
  ASSERT_EQ(nodes.Run(0, {"SET", "x", "1"}), "OK");
  nodes.Crash(1);
  CrashAndEmpty(&nodes, 0);
  nodes.Start(0);
  ASSERT_TRUE(Eventually([&] { return nodes.Run(0, {"CONFIG", "SET", "expected-founders", "1"}) == "OK"; }));
  ASSERT_TRUE(Eventually([&] { return nodes.Run(0, {"SET", "y", "2"}) == "OK"; }));
  nodes.Start(1);
  for (size_t node : {0, 1}) {
    const std::string other = nodes.address(1 - node) + " belongs to another cluster";
    EXPECT_TRUE(Eventually([&] { return Mentions(nodes.Run(node, {"RING", "STATUS"}), other); })) << node;
    EXPECT_TRUE(Mentions(nodes.Log(node), other)) << nodes.Log(node);
    EXPECT_EQ(FieldOf(nodes.Run(node, {"INFO", "dynamo"}), "foreign_nodes"), "1");
  }
}

}  // namespace
}  // namespace orrery::cluster
