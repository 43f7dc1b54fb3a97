// Clusters in which some members still run the first release.

#include <gtest/gtest.h>

#include "replication/control_net.h"

namespace orrery::replication {
namespace {

/// The stored entry of node 3, in which only the incarnation and the version are new.
membership::Member RestartedEntry(ControlNet* net) {
  membership::Member entry = *net->control(3).members().Find(net->node(3).id);
  ++entry.incarnation;
  ++entry.version;
  return entry;
}

/// Introduces node 3 to node 1 with this entry. Node 3 then sends nothing more.
void Introduce(ControlNet* net, const membership::Member& entry) {
  std::string bytes = ControlMessage(ControlKind::kIntroduction);
  Encoder out(&bytes);
  membership::EncodeMember(entry, &out);
  net->node(3).silent = true;
  net->control(1).OnMessage(entry.id, bytes);
  net->Settle();
}

/// The first release does not declare its features after a restart.
void IntroduceFirstRelease(ControlNet* net, bool was_downgraded) {
  membership::Member entry = RestartedEntry(net);
  if (!was_downgraded) entry.feature_stamp = entry.feature_level = 1;
  Introduce(net, entry);
}

TEST(ClusterVersionsTest, CurrentNodesHaveTransactionsInEveryView) {
  ControlNet net(3);
  Gather(&net, 2);
  Gather(&net, 3);
  net.LosePower(2);
  net.Pass(2'000'000);
  Gather(&net, 3);
  for (size_t i = 1; i <= 3; ++i) {
    for (const auto& view : net.node(i).views) EXPECT_TRUE(view->Supports(kTransactionsLevel)) << i;
  }
}

TEST(ClusterVersionsTest, TransactionsBeginWithTheLastUpgradeAndSurviveAPowerCut) {
  ControlNet net(3);
  Gather(&net, 3);
  IntroduceFirstRelease(&net, false);
  net.Restart(2);
  EXPECT_FALSE(net.control(1).view()->Supports(kTransactionsLevel));
  EXPECT_FALSE(net.control(2).view()->Supports(kTransactionsLevel));
  net.node(3).silent = false;
  net.Restart(3);
  Gather(&net, 3);
  net.LosePower(2);
  for (size_t i = 1; i <= 3; ++i) EXPECT_TRUE(net.control(i).view()->Supports(kTransactionsLevel)) << i;
}

TEST(ClusterVersionsTest, ADowngradedMemberCountsAsOldUntilItIsRemoved) {
  ControlNet net(3);
  Gather(&net, 3);
  IntroduceFirstRelease(&net, true);
  net.Pass(2'000'000);
  EXPECT_FALSE(net.control(1).view()->Supports(kTransactionsLevel));
  ASSERT_TRUE(net.control(1).Remove(net.node(3).id).ok());
  EXPECT_TRUE(net.control(1).view()->Supports(kTransactionsLevel));
}

TEST(ClusterVersionsTest, TheViewHasTheLowestLevelOfAnyMember) {
  ControlNet net(3);
  Gather(&net, 3);
  EXPECT_EQ(net.control(1).view()->feature_level, kCurrentFeatureLevel);
  membership::Member entry = RestartedEntry(&net);
  entry.DeclareFeatures(2);
  Introduce(&net, entry);
  EXPECT_EQ(net.control(1).view()->feature_level, 2U);
}

TEST(ClusterVersionsTest, AnEarlierReleaseCannotJoinDataThatItMightMisread) {
  ControlNet net(3, [](size_t, ClusterOptions* options) { options->transfer = true; });
  Gather(&net, 2);
  net.node(1).has_data = true;
  net.Pass(1'000'000);
  membership::Member entry = RestartedEntry(&net);
  entry.DeclareFeatures(kCurrentFeatureLevel - 1);
  Introduce(&net, entry);
  EXPECT_EQ(net.control(1).view()->Find(entry.id), nullptr);
  entry.DeclareFeatures(kCurrentFeatureLevel);
  Introduce(&net, entry);
  EXPECT_NE(net.control(1).view()->Find(entry.id), nullptr);
}

TEST(ClusterVersionsTest, ACatalogChangeDoesNotWaitForAnOldMember) {
  ControlNet net(3);
  Gather(&net, 3);
  IntroduceFirstRelease(&net, false);
  ASSERT_TRUE(net.control(1).view()->IsAlive(net.node(3).id));
  bool done = false;
  net.control(1).ChangeCatalog({CatalogChange::Put("a", "1")}, [&](const Status& s) { done = s.ok(); });
  net.Settle();
  EXPECT_TRUE(done);
}

}  // namespace
}  // namespace orrery::replication
