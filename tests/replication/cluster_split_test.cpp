// What two clusters say when they meet (docs/internals/cluster.md#two-clusters).

#include <gtest/gtest.h>

#include "replication/seed_net.h"

namespace orrery::replication {
namespace {

/// Nodes 1 and 2 are a cluster with data. Node 3 has founded another.
void MakeTwoClusters(SeedNet* net, bool third_has_data) {
  net->node(3).options.expected_founders = 1;
  net->Partition({3});
  net->Found({1, 2});
  net->Start({3});
  net->Run(4'000'000);
  ASSERT_TRUE(net->Serves(3));
  net->node(3).has_data = third_has_data;
  net->Run(1'000'000);
  net->Partition({});
  net->Run(2'000'000);
}

TEST(SplitTest, BothClustersWarnUntilOneIsEmptied) {
  CheckRule("other-clusters-unnoticed", [] {
    SeedNet net(3, SeedNet::SeedsOf({1, 2, 3}), 2);
    MakeTwoClusters(&net, true);
    EXPECT_EQ(net.view(3).foreign_nodes.size(), 2u);
    ASSERT_EQ(net.view(1).foreign_nodes.size(), 1u);
    EXPECT_EQ(net.view(1).foreign_nodes[0], (ForeignNode{net.node(3).id, "10.0.0.3", 7000, 1}));
    ASSERT_EQ(net.node(1).warned.size(), 1u);
    EXPECT_TRUE(Says(net.node(1).warned[0], "TWO CLUSTERS"));
    net.Run(kWarningIntervalUs);
    EXPECT_EQ(net.node(1).warned.size(), 2u);
    net.Empty({3});
    net.Start({3});
    net.Run(3'000'000);
    EXPECT_TRUE(net.AreOneCluster({1, 2, 3}));
    for (size_t node : {1, 2, 3}) EXPECT_TRUE(net.view(node).foreign_nodes.empty());
  });
}

TEST(SplitTest, ClusterWithoutDataIsForeignWhereSlotsCannotMove) {
  SeedNet net(3, SeedNet::SeedsOf({1, 2, 3}), 2);
  for (size_t node : {1, 2, 3}) net.node(node).options.transfer = false;
  MakeTwoClusters(&net, false);
  for (size_t node : {1, 2, 3}) EXPECT_FALSE(net.view(node).foreign_nodes.empty()) << node;
}

TEST(SplitTest, RefusedNewcomerIsNoSecondCluster) {
  SeedNet net(2, SeedNet::SeedsOf({1}));
  for (size_t node : {1, 2}) net.node(node).options.transfer = false;
  net.Found({1});
  net.node(2).options.seeds = SeedNet::SeedsOf({1, 2});
  net.Start({2});
  net.Run(10'000'000);
  EXPECT_TRUE(Says(net.Refusal(2), "A cluster exists")) << net.Refusal(2);
  for (size_t node : {1, 2}) EXPECT_TRUE(net.view(node).foreign_nodes.empty());
  net.Stop({1});
  net.control(2).SetExpectedFounders(1);
  net.Run(10'000'000);
  EXPECT_FALSE(net.Serves(2)) << "it has seen the cluster's data";
}

}  // namespace
}  // namespace orrery::replication
