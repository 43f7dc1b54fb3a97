#include <gtest/gtest.h>

#include <optional>

#include "messaging/bus_net.h"

namespace orrery::messaging {
namespace {

class BusTest : public testing::Test {
 protected:
  BusTest() { Settle(); }
  void Settle() {
    net_.RunTicks(4);
    sent_ = std::exchange(net_.bytes_to, {});
  }
  Bus& bus(size_t loop) { return net_.loops[loop].bus; }

  BusNet net_{{1, 3, 1}, 1};  // loops 1 to 3 belong to node 2
  std::map<NodeId, size_t> sent_;
};

TEST_F(BusTest, AMessageGoesOnceToEachNodeThatWantsIt) {
  bus(1).SetInterest(TopicKind::kChannel, "news", 100);
  bus(1).SetInterest(TopicKind::kPattern, "n*", 1);
  bus(3).SetInterest(TopicKind::kPattern, "*s", 2);
  bus(4).SetInterest(TopicKind::kShardChannel, "news", 1);
  Settle();
  EXPECT_EQ(bus(0).Publish(TopicKind::kChannel, "news", std::string(1000, 'x')), 103U);
  Settle();
  EXPECT_LT(sent_[NodeId{2}], 1100U);
  EXPECT_EQ(sent_[NodeId{3}], 0U);
  for (size_t i = 0; i < 5; ++i) EXPECT_EQ(net_.loops[i].messages.size(), i % 2) << i;
}

TEST_F(BusTest, OnlyFailuresAfterTrackingBeganDropTheCache) {
  TestLoop& tracker = net_.loops[0];
  tracker.SetLink(NodeId{3}, TestLink::State::kDown);
  bus(0).SetInterest(TopicKind::kCaches, {}, 1);
  Settle();
  EXPECT_EQ(tracker.drops, 0);
  tracker.SetLink(NodeId{2}, TestLink::State::kDown);
  Settle();
  EXPECT_GT(tracker.drops, 0);
}

TEST_F(BusTest, AChangeCostsFewBytesAmongManyChannels) {
  for (int i = 0; i < 10'000; ++i) bus(0).SetInterest(TopicKind::kChannel, std::to_string(i), 1);
  Settle();
  bus(0).SetInterest(TopicKind::kChannel, "7", 0);
  Settle();
  EXPECT_LT(sent_[NodeId{2}], 50U);
  EXPECT_EQ(bus(2).interests().topics(TopicKind::kChannel).size(), 9'999U);
}

class ManyChannelsTest : public BusTest {
 protected:
  static constexpr size_t kChannels = 100;
  ManyChannelsTest() {
    for (size_t i = 0; i < kChannels; ++i) bus(4).SetInterest(TopicKind::kChannel, std::to_string(i), 1);
    Settle();
  }
  size_t known() { return bus(0).interests().topics(TopicKind::kChannel).size(); }
};

TEST_F(ManyChannelsTest, ThoseOfALostNodeGoAndComeBackInSteps) {
  for (const auto& [state, in_the_end] :
       {std::pair(TestLink::State::kDown, size_t{0}), std::pair(TestLink::State::kUp, kChannels)}) {
    net_.loops[0].SetLink(NodeId{3}, state);
    Settle();
    EXPECT_GT(known(), 0U);
    EXPECT_LT(known(), kChannels);
    net_.RunTicks(20);
    EXPECT_EQ(known(), in_the_end);
  }
}

TEST_F(ManyChannelsTest, ASnapshotIsWholeWhileAMemberCannotTakeParts) {
  bus(4).SetFeatureLevel(kSnapshotPartsLevel - 1);
  net_.loops[0].SetLink(NodeId{3}, TestLink::State::kDown);
  net_.RunTicks(20);
  net_.loops[0].SetLink(NodeId{3}, TestLink::State::kUp);
  for (int step = 0; step < 20 && known() == 0; ++step) net_.Step();
  EXPECT_EQ(known(), kChannels);
}

// Node 3 answers the Hello of loop 1 with a snapshot for all loops of node 2.
TEST_F(ManyChannelsTest, NoneIsMissingDuringASecondSnapshot) {
  net_.loops[1].SetLink(NodeId{3}, TestLink::State::kDown);
  net_.loops[1].SetLink(NodeId{3}, TestLink::State::kUp);
  for (int step = 0; step < 200; ++step, net_.Step())
    ASSERT_EQ(bus(2).interests().topics(TopicKind::kChannel).size(), kChannels);
}

TEST_F(BusTest, ALongFlushDoesNotFloodTheListenersOfPrefixes) {
  bus(0).SetInterest(TopicKind::kCaches, {}, 5000);
  bus(0).SetInterest(TopicKind::kKeyPrefix, {}, 5000);
  Settle();
  TestLoop& listener = net_.loops[0];
  for (int step = 0; step < 12 * BusNet::kStepsPerTick; ++step, net_.Step()) bus(4).DropAllCaches();
  EXPECT_LE(listener.drops, 3);
  bus(4).DropAllCaches();
  listener.cache = {{"late", 0}, {"read", 0}};
  net_.loops[4].invalidator.AddReader(0, "read", bus(0).self());
  net_.loops[4].invalidator.InvalidateReaders(0, "read", {});
  net_.RunTicks(1);
  EXPECT_EQ(listener.cache.size(), 1U) << "only the order waits";
  net_.RunTicks(6);
  EXPECT_TRUE(listener.cache.empty());
}

TEST_F(BusTest, PublishersWaitForASlowNodeButNotForever) {
  bus(4).SetInterest(TopicKind::kChannel, "c", 1);
  Settle();
  net_.loops[0].SetLink(NodeId{3}, TestLink::State::kSilent);
  bus(0).Publish(TopicKind::kChannel, "c", std::string(1 << 20, 'x'));
  std::optional<bool> result;
  bus(0).Sync([&](bool confirmed) { result = confirmed; });
  Settle();
  EXPECT_TRUE(bus(0).is_congested());
  Settle();
  EXPECT_EQ(result, false);
  EXPECT_FALSE(bus(0).is_congested());
}

TEST_F(BusTest, AFloodSlowsToATrickleUntilTheSlowNodeCatchesUp) {
  bus(4).SetInterest(TopicKind::kChannel, "c", 1);
  Settle();
  const auto flood = [&] {
    int megabytes = 0;
    for (; megabytes < 20 && !bus(0).is_flooded(); ++megabytes)
      bus(0).Publish(TopicKind::kChannel, "c", std::string(1 << 20, 'x'));
    return megabytes;
  };
  TestLoop& publisher = net_.loops[0];
  publisher.SetLink(NodeId{3}, TestLink::State::kSilent);
  EXPECT_TRUE(bus(0).has_spare_room());
  EXPECT_EQ(flood(), 8);
  EXPECT_FALSE(bus(0).has_spare_room());
  publisher.wake_ups = 0;
  net_.RunTicks(8);
  EXPECT_EQ(publisher.wake_ups, 1);
  EXPECT_EQ(flood(), 1);
  EXPECT_TRUE(bus(0).has_spare_room()) << "bursts would wait for the slow node";
  publisher.links[NodeId{3}].state = TestLink::State::kUp;
  net_.RunTicks(8);
  EXPECT_EQ(net_.loops[4].messages.size(), 9U);
  EXPECT_GE(flood(), 6);
  EXPECT_FALSE(bus(0).has_spare_room());
}

TEST_F(BusTest, KeysBeyondTheLimitAreInvalidated) {
  Invalidator& invalidator = net_.loops[0].invalidator;
  invalidator.set_keys_max(10);
  for (SlotId slot = 0; slot < 100; ++slot) {
    invalidator.AddReader(slot, std::to_string(slot), bus(2).self());
    net_.loops[2].cache[std::to_string(slot)] = 0;
  }
  Settle();
  EXPECT_EQ(invalidator.keys(), 10U);
  EXPECT_EQ(net_.loops[2].cache.size(), 10U);
}

TEST_F(BusTest, DamagedPacketsLeaveNoTraceAfterAReconnect) {
  for (int i = 0; i < 5000; ++i) {
    PacketWriter writer;
    writer.Add(kAllLoops, {static_cast<Record::Type>(i % 10), TopicKind::kChannel, 1, "name", "payload"});
    std::string packet = std::move(writer).Finish(0, 1);
    packet[net_.random.Below(packet.size())] = static_cast<char>(net_.random.Next64());
    bus(0).OnPosted(NodeId{3}, packet.substr(0, net_.random.Below(2 * packet.size())));
  }
  net_.loops[0].SetLink(NodeId{3}, TestLink::State::kDown);
  net_.loops[0].SetLink(NodeId{3}, TestLink::State::kUp);
  Settle();
  EXPECT_TRUE(bus(0).interests().topics(TopicKind::kChannel).empty());
}

TEST(BusStartTest, ANodeIsReadyWhenEveryLoopHasSentItsInterests) {
  BusNet net({1, 2}, 1);
  net.loops[2].SetLink(NodeId{1}, TestLink::State::kSilent);
  net.RunTicks(4);
  EXPECT_FALSE(net.loops[0].bus.is_ready());
  net.loops[2].SetLink(NodeId{1}, TestLink::State::kUp);
  net.RunTicks(1);
  EXPECT_TRUE(net.loops[0].bus.is_ready());
}

TEST(BusStartTest, ANodeThatLearnsItsMembersLastDoesNotWaitForATick) {
  TestLoop loop({.self = {NodeId{1}, 0}, .loops = 1, .sync_ticks = 2, .send = nullptr, .post = nullptr});
  Peers peers;
  peers.are_all = true;
  loop.bus.SetPeers(peers);
  EXPECT_EQ(loop.wake_ups, 0);
  loop.bus.Flush();
  EXPECT_EQ(loop.wake_ups, 1);
}

TEST(InterestTableTest, CountsTheTopicsOfItsOwnNode) {
  InterestTable table(NodeId{1});
  table.Set(TopicKind::kChannel, "a", {NodeId{1}, 0}, 2);
  table.Set(TopicKind::kChannel, "a", {NodeId{1}, 1}, 3);
  table.Set(TopicKind::kChannel, "a", {NodeId{2}, 0}, 4);
  table.Set(TopicKind::kChannel, "b", {NodeId{2}, 0}, 1);
  EXPECT_EQ(table.CountClients(table.Find(TopicKind::kChannel, "a"), Scope::kNode), 5u);
  table.Set(TopicKind::kChannel, "a", {NodeId{1}, 0}, 0);
  EXPECT_EQ(table.CountTopics(TopicKind::kChannel, Scope::kNode), 1u);
  table.Expire({NodeId{1}, 1}, table.BeginEpoch());
  table.Sweep(2);
  EXPECT_EQ(table.CountTopics(TopicKind::kChannel, Scope::kNode), 0u);
  EXPECT_EQ(table.CountTopics(TopicKind::kChannel, Scope::kCluster), 2u);
}

TEST(InterestTableTest, KnowsWhetherAnyoneListensToTheKeyspace) {
  const std::pair<std::string_view, bool> patterns[] = {
      {"*", true}, {"_?key*", true}, {"__keyevent@0__:*", true}, {"chat.*", false}, {"__redis*", false}};
  for (const auto& [pattern, listens] : patterns) {
    InterestTable table(NodeId{1});
    table.Set(TopicKind::kPattern, pattern, {}, 1);
    EXPECT_EQ(table.has_keyspace_listeners(), listens) << pattern;
    table.Set(TopicKind::kPattern, pattern, {}, 0);
    EXPECT_FALSE(table.has_keyspace_listeners());
  }
}

}  // namespace
}  // namespace orrery::messaging
