#include "server/sentinel/sentinel_map.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>

namespace orrery::server {
namespace {

/// Node n is at 10.0.0.n. Its master has the ports 1 and 2, and its Sentinel has 3 and 4.
SentinelMap MapOfNodes(uint64_t count) {
  SentinelMap map{{}, {{"m"}}, true};
  for (uint64_t n = 1; n <= count; ++n) {
    const std::string host = "10.0.0." + std::to_string(n);
    map.nodes.push_back({NodeId{n}, host, host, "", {3, 4}, {1, 2}});
  }
  return map;
}

SentinelMap WithNodeDown(SentinelMap map, uint64_t n) {
  map.nodes[n - 1].is_up = false;
  return map;
}

std::vector<SentinelClient> ManySentinelClients() {
  std::vector<SentinelClient> clients;
  for (int i = 0; i < 1000; ++i)
    clients.push_back({"10.1." + std::to_string(i / 250) + "." + std::to_string(i % 250)});
  return clients;
}

/// 0: none.
uint64_t MasterNumber(const SentinelMap& map, const SentinelClient& client) {
  const SentinelNode* master = map.MasterFor(map.names[0], client);
  return master == nullptr ? 0 : master->id.value;
}

/// A client whose master is node 1, and then node 2.
SentinelClient ClientOfFirstNode(const SentinelMap& map) {
  for (const SentinelClient& client : ManySentinelClients()) {
    if (MasterNumber(map, client) == 1 && MasterNumber(WithNodeDown(map, 1), client) == 2) return client;
  }
  ADD_FAILURE();
  return {};
}

using Told = std::vector<std::string>;

Told ToldBy(uint64_t self, const SentinelMap& before, const SentinelMap& now, const SentinelClient& client) {
  Told lines;
  for (const auto& [channel, text] : now.MessagesSince(before, NodeId{self}, client))
    lines.push_back(std::string(channel).append(" ").append(text));
  return lines;
}

std::string SentinelText(uint64_t n, std::string_view rest) {
  return "sentinel " + NodeId{n}.ToName() + " 10.0.0." + std::to_string(n) + std::string(rest);
}

TEST(SentinelMapTest, AClientIsKnownByItsIpAddress) {
  EXPECT_EQ(SentinelClient::At("10.0.0.1:5000", false).ip, "10.0.0.1");
  EXPECT_EQ(SentinelClient::At("[::ffff:10.0.0.1]:6000", false).ip, "10.0.0.1");
  EXPECT_EQ(SentinelClient::At("[fd00::1]:6000", false).ip, "fd00::1");
}

TEST(SentinelMapTest, SpreadsClientsWhateverTheOrderOfTheNodes) {
  const SentinelMap map = MapOfNodes(5);
  SentinelMap reversed = map;
  std::ranges::reverse(reversed.nodes);
  std::map<uint64_t, int> counts;
  for (const SentinelClient& client : ManySentinelClients()) {
    ++counts[MasterNumber(map, client)];
    EXPECT_EQ(MasterNumber(map, client), MasterNumber(reversed, client));
  }
  for (uint64_t n = 1; n <= 5; ++n) EXPECT_NEAR(counts[n], 200, 50);
}

TEST(SentinelMapTest, ADeathOrAJoinMovesOnlyTheClientsOfThatNode) {
  const SentinelMap map = MapOfNodes(5);
  for (const SentinelMap& without : {WithNodeDown(map, 5), MapOfNodes(4)}) {
    for (const SentinelClient& client : ManySentinelClients())
      EXPECT_EQ(MasterNumber(without, client) != MasterNumber(map, client), MasterNumber(map, client) == 5);
  }
}

TEST(SentinelMapTest, AClientOnANodesMachineStaysInItsZoneWhileItCan) {
  SentinelMap map = MapOfNodes(6);
  for (SentinelNode& node : map.nodes) node.zone = node.id.value <= 2 ? "a" : "b";
  const SentinelClient client{"10.0.0.1"};
  for (uint64_t epoch = 0; epoch < 6; ++epoch) {
    map.names[0].epoch = epoch;
    EXPECT_LE(MasterNumber(map, client), 2U);
    EXPECT_EQ(MasterNumber(WithNodeDown(map, 1), client), 2U);
    EXPECT_GT(MasterNumber(WithNodeDown(WithNodeDown(map, 1), 2), client), 2U);
  }
}

TEST(SentinelMapTest, AHalfLinkedNodeIsNamedOnlyIfNoOtherIsUp) {
  SentinelMap map = MapOfNodes(3);
  const SentinelClient client = ClientOfFirstNode(map);
  map.nodes[0].is_half_linked = map.nodes[1].is_half_linked = true;
  EXPECT_EQ(MasterNumber(map, client), 3U);
  EXPECT_EQ(MasterNumber(WithNodeDown(map, 3), client), 1U);
}

TEST(SentinelMapTest, AFailoverMovesEveryClient) {
  const SentinelMap map = MapOfNodes(3);
  SentinelMap next = map;
  next.names[0].epoch = 1;
  for (const SentinelClient& client : ManySentinelClients()) {
    EXPECT_EQ(map.EpochOfFailover(map.names[0], client), 1U);
    EXPECT_NE(MasterNumber(next, client), MasterNumber(map, client));
  }
}

TEST(SentinelMapTest, AFailoverSkipsDeadNodes) {
  const SentinelClient client = ClientOfFirstNode(MapOfNodes(3));
  const SentinelMap two = WithNodeDown(MapOfNodes(3), 1), one = WithNodeDown(two, 3);
  EXPECT_EQ(two.EpochOfFailover(two.names[0], client), 2U);
  EXPECT_EQ(one.EpochOfFailover(one.names[0], client), std::nullopt);
}

TEST(SentinelMapTest, TellsOfTheDeathAndTheReturnOfTheMaster) {
  const SentinelMap all = MapOfNodes(3), two = WithNodeDown(all, 1);
  const SentinelClient client = ClientOfFirstNode(all);
  EXPECT_EQ(ToldBy(3, all, all, client), Told());
  EXPECT_EQ(
      ToldBy(3, all, two, client),
      (Told{"+sdown master m 10.0.0.1 1", "+odown master m 10.0.0.1 1 #quorum 2/2",
            "+switch-master m 10.0.0.1 1 10.0.0.2 1", "+sdown " + SentinelText(1, " 3 @ m 10.0.0.2 1")}));
  EXPECT_EQ(ToldBy(3, two, all, client), (Told{"+switch-master m 10.0.0.2 1 10.0.0.1 1",
                                               "-sdown " + SentinelText(1, " 3 @ m 10.0.0.1 1")}));
}

TEST(SentinelMapTest, AMasterThatHasLeftCountsAsDead) {
  const SentinelMap all = MapOfNodes(4);
  SentinelMap rest = all;
  rest.nodes.erase(rest.nodes.begin());
  const Told told = ToldBy(3, all, rest, ClientOfFirstNode(all));
  ASSERT_EQ(told.size(), 4U);
  EXPECT_EQ(told[0], "+sdown master m 10.0.0.1 1");
  EXPECT_EQ(told[2], "+switch-master m 10.0.0.1 1 10.0.0.2 1");
}

TEST(SentinelMapTest, OtherNodesAreNewsOnlyAsSentinels) {
  const SentinelMap all = MapOfNodes(3);
  SentinelClient client = ClientOfFirstNode(all);
  client.uses_tls = true;
  EXPECT_EQ(ToldBy(2, all, WithNodeDown(all, 3), client),
            Told{"+sdown " + SentinelText(3, " 4 @ m 10.0.0.1 2")});
  EXPECT_EQ(ToldBy(2, MapOfNodes(2), all, client), Told{"+sentinel " + SentinelText(3, " 4 @ m 10.0.0.1 2")});
  EXPECT_EQ(ToldBy(3, all, WithNodeDown(all, 3), client), Told());
}

TEST(SentinelMapTest, AnUninformedSentinelNamesNobodyUntilItKnows) {
  const SentinelMap all = MapOfNodes(3);
  const SentinelClient client = ClientOfFirstNode(all);
  SentinelMap cut_off = WithNodeDown(WithNodeDown(all, 1), 2);
  cut_off.is_informed = false;
  EXPECT_EQ(MasterNumber(cut_off, client), 0U);
  EXPECT_EQ(cut_off.ShownMasterFor(cut_off.names[0], client)->id, NodeId{1});
  EXPECT_EQ(cut_off.EpochOfFailover(cut_off.names[0], client), std::nullopt);
  EXPECT_EQ(ToldBy(3, all, cut_off, client), Told());
  EXPECT_EQ(ToldBy(3, {}, all, client).at(0), "+switch-master m 10.0.0.1 1 10.0.0.1 1");
}

}  // namespace
}  // namespace orrery::server
