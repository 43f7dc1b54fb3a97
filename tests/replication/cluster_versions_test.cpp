// Clusters in which some members still run the first release.

#include <gtest/gtest.h>

#include "replication/control_net.h"

namespace orrery::replication {
namespace {

/// Introduces node 3 to node 1 as the first release does after a restart: with its stored entry, in which
/// only the incarnation and the version are new. Node 3 then sends nothing more.
void IntroduceFirstRelease(ControlNet* net, bool was_downgraded) {
  membership::Member entry = *net->control(3).members().Find(net->node(3).id);
  if (!was_downgraded) entry.feature_stamp = entry.feature_level = 1;
  ++entry.incarnation;
  ++entry.version;
  std::string bytes = ControlMessage(ControlKind::kIntroduction);
  Encoder out(&bytes);
  membership::EncodeMember(entry, &out);
  net->node(3).silent = true;
  net->control(1).OnMessage(entry.id, bytes);
  net->Settle();
}

TEST(ClusterVersionsTest, CurrentNodesHaveTransactionsInEveryView) {
  ControlNet net(3);
  Gather(&net, 2);
  Gather(&net, 3);
  net.LosePower(2);
  net.Pass(2'000'000);
  Gather(&net, 3);
  for (size_t i = 1; i <= 3; ++i) {
    for (const auto& view : net.node(i).views) EXPECT_TRUE(view->all_upgraded) << i;
  }
}

TEST(ClusterVersionsTest, TransactionsBeginWithTheLastUpgradeAndSurviveAPowerCut) {
  ControlNet net(3);
  Gather(&net, 3);
  IntroduceFirstRelease(&net, false);
  net.Restart(2);
  EXPECT_FALSE(net.control(1).view()->all_upgraded);
  EXPECT_FALSE(net.control(2).view()->all_upgraded);
  net.node(3).silent = false;
  net.Restart(3);
  Gather(&net, 3);
  net.LosePower(2);
  for (size_t i = 1; i <= 3; ++i) EXPECT_TRUE(net.control(i).view()->all_upgraded) << i;
}

TEST(ClusterVersionsTest, ADowngradedMemberCountsAsOldUntilItIsRemoved) {
  ControlNet net(3);
  Gather(&net, 3);
  IntroduceFirstRelease(&net, true);
  net.Pass(2'000'000);
  EXPECT_FALSE(net.control(1).view()->all_upgraded);
  ASSERT_TRUE(net.control(1).Remove(net.node(3).id).ok());
  EXPECT_TRUE(net.control(1).view()->all_upgraded);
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
