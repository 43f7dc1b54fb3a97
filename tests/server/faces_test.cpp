#include <gtest/gtest.h>

#include "server/faces/cluster_map.h"
#include "server/faces/endpoint.h"
#include "server/faces/redirector.h"
#include "server/test_server.h"

namespace orrery::server {
namespace {

using replication::ClusterView;

class RedirectorTest : public testing::Test {
 protected:
  RedirectorTest() {
    redirector_.Tick();
    Settle();
  }
  void Settle() {
    for (uint32_t i = 0; i < Redirector::kSettleTicks; ++i) redirector_.Tick();
  }
  void SetAlive(const std::set<NodeId>& alive) {
    node_.Change([&](ClusterView* view) { view->alive = alive; });
  }
  /// A key whose first two homes are these nodes.
  std::string KeyAt(uint64_t first, uint64_t second) const {
    for (int i = 0;; ++i) {
      const auto homes = node_.HomesOf(SlotOf(std::to_string(i)));
      if (homes[0] == NodeId{first} && homes[1] == NodeId{second}) return std::to_string(i);
    }
  }
  /// The address in the MOVED reply, if there is one.
  std::string Target(const std::vector<std::string_view>& args, bool is_pipelined = false) {
    std::string error;
    error = redirector_.Redirect({}, *ServerCommands().Find(args, &error), args, is_pipelined, &session_);
    return error.substr(error.rfind(' ') + 1);
  }

  FakeNode node_{nullptr};
  Redirector redirector_{&node_};
  Session session_;
};

TEST_F(RedirectorTest, RedirectsWhatAClusterClientCanRepeatElsewhere) {
  const std::string key = KeyAt(2, 3);
  EXPECT_EQ(Target({"get", key}), "127.0.0.1:7002");
  EXPECT_EQ(Target({"eval", "return 1", "1", key}), "127.0.0.1:7002");
  EXPECT_EQ(Target({"eval", "return 1", "9", key}), "");
  EXPECT_EQ(Target({"get", KeyAt(1, 2)}), "");
  EXPECT_EQ(Target({"mget", key, KeyAt(3, 2)}), "");
  EXPECT_EQ(Target({"spublish", key, "news"}), "");
  session_.db = 1;
  EXPECT_EQ(Target({"get", key}), "");
}

// Regression: WATCH stayed and GET moved, so the client ran its MULTI where it watched nothing.
TEST_F(RedirectorTest, MovesAClientAtItsFirstWatchAndNotAfterIt) {
  const std::string key = KeyAt(2, 3);
  EXPECT_EQ(Target({"watch", key}), "127.0.0.1:7002");
  EXPECT_EQ(Target({"watch", key, KeyAt(3, 2)}), "");
  session_.multi.watched.Add(0, "other", "version");
  EXPECT_EQ(Target({"watch", key}), "");
  EXPECT_EQ(Target({"get", key}), "");
  session_.TakeMulti();
  EXPECT_EQ(Target({"get", key}), "127.0.0.1:7002");
  session_.multi.watch_failed = true;
  EXPECT_EQ(Target({"get", key}), "");
  session_.TakeMulti();
  session_.multi.is_open = true;
  EXPECT_EQ(Target({"watch", key}), "");
}

TEST_F(RedirectorTest, MovesATransactionOnlyIfItsWatchHasMoved) {
  const std::string key = KeyAt(2, 3);
  ASSERT_EQ(Target({"watch", key}), "127.0.0.1:7002");
  session_.multi.is_open = true;
  EXPECT_EQ(Target({"incr", key}), "127.0.0.1:7002");
  EXPECT_EQ(Target({"incr", KeyAt(3, 2)}), "");
  session_.TakeMulti();
  session_.multi.is_open = true;
  EXPECT_EQ(Target({"incr", key}), "");
}

TEST_F(RedirectorTest, ForwardsUntilAFailoverHasSettled) {
  SetAlive({NodeId{1}, NodeId{3}});
  EXPECT_EQ(Target({"get", KeyAt(2, 3)}), "");
  redirector_.Tick();
  EXPECT_EQ(Target({"get", KeyAt(2, 3)}), "");
  EXPECT_EQ(Target({"get", KeyAt(3, 2)}), "127.0.0.1:7003");
  Settle();
  EXPECT_EQ(Target({"get", KeyAt(2, 3)}), "127.0.0.1:7003");
}

TEST_F(RedirectorTest, ForwardsWhileNodesDisagreeAboutTheTarget) {
  node_.FindDown(NodeId{3}, NodeId{2});
  Settle();
  EXPECT_EQ(Target({"get", KeyAt(2, 1)}), "");
}

TEST_F(RedirectorTest, TellsNodeRedisOnceThatAMemberIsLost) {
  const std::string key = KeyAt(1, 2);
  session_.lib_name = "node-redis";
  SetAlive({NodeId{1}, NodeId{3}});
  Settle();
  EXPECT_EQ(Target({"get", key}), "");
  redirector_.Tick();
  EXPECT_EQ(Target({"incr", key}), "");
  EXPECT_EQ(Target({"get", key}, /*is_pipelined=*/true), "");
  EXPECT_EQ(Target({"get", key}), "127.0.0.1:7001");
  Settle();
  EXPECT_EQ(Target({"get", key}), "");
  session_ = Session();
  EXPECT_EQ(Target({"get", key}), "") << "other libraries need no help";
}

TEST(EndpointTest, PeersUseTheAnnouncementUnlessTheMemberWasDowngraded) {
  TestServer server("cluster-announce-client-ip 192.0.2.1\ncluster-announce-client-port 99", 1);
  FakeNode peer(nullptr);
  peer.Change([](ClusterView* view) { view->self = NodeId{2}; });
  server.OnEveryLoop([&](size_t i) { peer.catalog = server.nodes[i]->catalog; });
  membership::Member member = *peer.View()->Find(FakeNode::kSelf);
  EXPECT_EQ(MovedTo(peer, {}, 5, member, /*uses_tls=*/false), "MOVED 5 127.0.0.1:7001");
  member.DeclareFeatures(kCatalogLevel);
  EXPECT_EQ(MovedTo(peer, {}, 5, member, /*uses_tls=*/false), "MOVED 5 192.0.2.1:99");
  EXPECT_EQ(MovedTo(peer, *ParseConfig("cluster-preferred-endpoint-type unknown-endpoint"), 5, member,
                    /*uses_tls=*/false),
            "MOVED 5 :99");
}

TEST(EndpointTest, TheSlotMapFollowsTheSettingsAndTheView) {
  TestServer server("", 1);
  TestClient client(server.port());
  const auto slots = [&] { return client.Ask("cluster slots"); };
  const std::string self = " 7001 " + FakeNode::kSelf.ToName();
  EXPECT_TRUE(Has(slots(), "[127.0.0.1" + self + " []]"));
  client.Ask("config set cluster-announce-hostname one");
  EXPECT_TRUE(Has(slots(), "[127.0.0.1" + self + " [hostname one]]"));
  EXPECT_TRUE(Has(client.Ask("cluster nodes"), " 127.0.0.1:7001@17001,one myself"));
  client.Ask("config set cluster-preferred-endpoint-type hostname");
  EXPECT_TRUE(Has(slots(), "[one" + self + " [ip 127.0.0.1]]"));
  EXPECT_TRUE(Has(slots(), "[127.0.0.1 7003 "));
  client.Ask("config set cluster-preferred-endpoint-type unknown-endpoint");
  EXPECT_TRUE(Has(slots(), "[(nil)" + self + " [ip 127.0.0.1 hostname one]]"));
  server.OnEveryLoop(
      [&](size_t i) { server.nodes[i]->Change([](ClusterView* view) { view->alive.erase(NodeId{3}); }); });
  EXPECT_FALSE(Has(slots(), NodeId{3}.ToName()));
}

TEST(StandaloneFaceTest, HidesTheClusterFromAllButOperators) {
  TestServer server("cluster-enabled no", 1);
  TestClient client(server.port());
  client.Ask("reset");
  EXPECT_TRUE(Has(client.Ask("info server"), "redis_mode:standalone\r\n"));
  EXPECT_TRUE(Has(client.Ask("info cluster"), "cluster_enabled:0\r\n"));
  for (const char* command :
       {"cluster slots", "cluster info", "cluster countkeysinslot 1", "readonly", "asking"})
    EXPECT_TRUE(Has(client.Ask(command), std::string(kClusterDisabled))) << command;
  EXPECT_TRUE(Has(client.Ask("cluster meet 127.0.0.1 7004"), "OK"));
}

TEST(SlotStatsTest, ListsOnlyTheSlotsThatTheNodeCoordinates) {
  TestServer server("", 1);
  TestClient client(server.port());
  const auto ranges = CoordinatedSlots(FakeNode(nullptr))[FakeNode::kSelf];
  const auto expect_only = [&](const std::string& filter, SlotId slot) {
    const std::string number = std::to_string(slot);
    EXPECT_EQ(client.Ask("cluster slot-stats " + filter), "[[" + number + " [key-count " + number + "]]]");
  };
  const SlotId edge = ranges.front().last;
  expect_only("slotsrange " + std::to_string(edge) + " " + std::to_string(edge + 1), edge);
  expect_only("orderby key-count limit 1", ranges.back().last);
  expect_only("orderby key-count asc limit 1", ranges.front().first);
  for (const std::string filter :
       {"slotsrange 0 16384", "slotsrange 2 1", "slotsrange 1", "orderby cpu-usec", "orderby key-count limit",
        "orderby key-count limit 0", "orderby key-count asc desc"})
    EXPECT_TRUE(Has(client.Ask("cluster slot-stats " + filter), "ERR")) << filter;
}

}  // namespace
}  // namespace orrery::server
