// Nodes that are restarted one by one, as in an upgrade, and nodes of different versions in one cluster.

#include <gtest/gtest.h>
#include <signal.h>

#include <fstream>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "cluster/processes.h"
#include "cluster/strict_clients.h"

namespace orrery::cluster {
namespace {

constexpr size_t kUpgradedNodes = 3;
const std::vector<std::string> kPatient = {"--failure-detection-timeout", "3000", "--request-timeout",
                                           "20000"};

bool HintsAreHandedOver(Processes* nodes) {
  for (const size_t node : nodes->running()) {
    if (FieldOf(nodes->Run(node, {"INFO", "dynamo"}), "hints") != "0") return false;
  }
  return true;
}

uint64_t Sum(Processes* nodes, const std::string& field) {
  uint64_t sum = 0;
  for (const size_t node : nodes->running()) {
    sum += std::strtoull(FieldOf(nodes->Run(node, {"INFO", "dynamo"}), field).c_str(), nullptr, 10);
  }
  return sum;
}

// Follows the steps in docs/operate/cluster.md for each node: clients change to other nodes, the node is told
// to stop and comes back, and hints are delivered. It comes back as a newer program, which supports one more
// protocol version and sends messages that the others do not know.
TEST(UpgradeTest, NodesAreUpgradedOneByOneUnderLoadAndNothingIsLost) {
  Processes nodes(kUpgradedNodes, kPatient);
  ASSERT_TRUE(nodes.WaitUntilServing());
  StrictClients clients(nodes, nodes.running(), {.keys = 100});
  clients.WaitForMore(300);
  for (size_t node = 0; node < kUpgradedNodes; ++node) {
    std::set<size_t> others = nodes.running();
    others.erase(node);
    clients.Use(others);
    nodes.Kill(node, SIGTERM);
    EXPECT_EQ(nodes.Reap(node), 0) << "node " << node << " did not exit cleanly";
    clients.WaitForMore(300);
    nodes.SetEnvironment(node, "ORRERY_TEST_PEER_VERSIONS", "2-3");
    nodes.SetEnvironment(node, "ORRERY_TEST_UNKNOWN_MESSAGES", "1");
    nodes.Start(node);
    ASSERT_TRUE(nodes.WaitUntilServing());
    ASSERT_TRUE(Eventually([&] { return HintsAreHandedOver(&nodes); }));
    clients.Use(nodes.running());
    clients.WaitForMore(300);
  }
  clients.Stop();
  clients.ExpectNoFailure();
  clients.ExpectAllThere(nodes.running());
  EXPECT_TRUE(Eventually([&] { return nodes.HaveConverged(clients.Keys()); }))
      << "replicas differ, or hints remain";
  EXPECT_GT(Sum(&nodes, "unknown_messages"), 0u);
  EXPECT_EQ(Sum(&nodes, "bad_frames"), 0u);
}

TEST(UpgradeTest, NodesWithoutACommonVersionRefuseEachOtherAndSayWhy) {
  Processes nodes(kUpgradedNodes, kPatient, {.started = 2});
  ASSERT_TRUE(nodes.WaitUntilServing());
  nodes.SetEnvironment(2, "ORRERY_TEST_PEER_VERSIONS", "3-4");
  nodes.Start(2);
  const std::string says = "it speaks version 2 of the peer protocol, we speak 3 to 4";
  EXPECT_TRUE(Eventually([&] { return nodes.Log(2).find(says) != std::string::npos; }));
  const std::string hears = "it speaks version 3 to 4 of the peer protocol, we speak 2";
  EXPECT_TRUE(Eventually([&] { return nodes.Log(0).find(hears) != std::string::npos; }));
  // The other two nodes keep serving, and the refused one accepts no members.
  EXPECT_EQ(nodes.Run(0, {"SET", "k", "v"}), "OK");
  EXPECT_EQ(FieldOf(nodes.Run(0, {"INFO", "dynamo"}), "members"), "2");
  EXPECT_EQ(FieldOf(nodes.Run(2, {"INFO", "dynamo"}), "members"), "1");
}

TEST(UpgradeTest, NodesUseTheHighestVersionThatBothSpeak) {
  Processes nodes(kUpgradedNodes, kPatient, {.started = 0});
  const char* versions[kUpgradedNodes] = {"2-3", "3-4", "2-4"};
  for (size_t node = 0; node < kUpgradedNodes; ++node) {
    nodes.SetEnvironment(node, "ORRERY_TEST_PEER_VERSIONS", versions[node]);
    nodes.Start(node);
  }
  ASSERT_TRUE(nodes.WaitUntilServing());
  EXPECT_EQ(nodes.Run(0, {"SET", "k", "v"}), "OK");
  for (size_t node = 0; node < kUpgradedNodes; ++node) EXPECT_EQ(nodes.Run(node, {"GET", "k"}), "v");
}

}  // namespace
}  // namespace orrery::cluster
