// write-zones, coordinator-zone, and the loss of a whole zone.

#include <gmock/gmock.h>

#include "simulation/scenarios/scenario.h"
#include "simulation/transactions/batches.h"

namespace orrery::simulation {
namespace {

/// Node i is in zone i % zones. Writes need all zones.
Options InZones(size_t nodes, uint8_t zones) {
  Options options = Scenario::Sizes();
  options.nodes = nodes;
  options.zones = options.write_zones = zones;
  options.whole_ring = false;
  return options;
}

/// 2 + 2 nodes. `near` and `neighbour` are the two homes in one zone, and `far` is the third.
class ZoneScenario : public testing::Test, protected Scenario {
 protected:
  explicit ZoneScenario(Options options = InZones(4, 2)) : Scenario(std::move(options)) {
    for (size_t i = 0; i < 3; ++i) {
      if (home(i) % 2 == away(0) % 2) far_ = home(i);
    }
    near_ = (far_ + 1) % 2;
    neighbour_ = near_ + 2;
    EXPECT_EQ(Configure(near_, "coordinator-zone", near_ == 0 ? "a" : "b"), "+OK\r\n");
    EXPECT_EQ(Do(near_, 'b', "INCR"), ":1\r\n");
    RunFor(3'000'000);
  }

  std::string Configure(size_t entry, const std::string& name, const std::string& value) {
    return Await(Send(entry, {"CONFIG", "SET", name, value}));
  }
  uint64_t EventsMadeBy(size_t index) { return cluster().node(index).ShardOf(slot()).stats().events_made; }

  size_t near_ = 0, neighbour_ = 0, far_ = 0;
};

class ZoneReadScenario : public ZoneScenario {
 protected:
  static Options WithZonesAndHomeReads() {
    Options options = InZones(4, 2);
    options.shard.home_read_rows_max = WithHomeReads().shard.home_read_rows_max;
    return options;
  }

  ZoneReadScenario() : ZoneScenario(WithZonesAndHomeReads()) {}
};

// Two equal copies in one zone do not show that a write would survive the loss of that zone.
TEST_F(ZoneReadScenario, OnlyAHomeInAnotherZoneReadsItsCopy) {
  for (const size_t entry : {neighbour_, far_}) {
    EXPECT_EQ(Do(entry, 'b', "GET"), "$1\r\n1\r\n");
    EXPECT_EQ(cluster().node(entry).ShardOf(slot()).stats().home_reads, entry == far_ ? 1U : 0U);
  }
  Settle();
}

TEST_F(ZoneScenario, WriteWaitsForTheOtherZoneWhicheverNodeItEnters) {
  for (const size_t sender : {near_, neighbour_}) cluster().network().SetSlow(sender, far_, 50'000);
  for (const size_t entry : {near_, neighbour_, near_, neighbour_}) {
    const Call* call = Send(entry, 'b', "INCR");
    EXPECT_THAT(Await(call), testing::StartsWith(":"));
    EXPECT_GE(call->replied_us - call->invoked_us, 50'000U);
  }
  Settle();
}

TEST_F(ZoneScenario, StandbyZoneHasEveryWriteAndTakesOver) {
  const uint64_t made_before = EventsMadeBy(far_);
  EXPECT_EQ(Do(far_, 'b', "INCR"), ":2\r\n");
  EXPECT_EQ(EventsMadeBy(far_), made_before);
  EXPECT_EQ(Do(neighbour_, 'b', "INCR"), ":3\r\n");
  for (const size_t lost : {near_, neighbour_}) cluster().CrashNode(lost, 0, 1'000);
  RunFor(kNoticedUs);

  EXPECT_EQ(Do(far_, 'b', "GET"), "$1\r\n3\r\n");
  EXPECT_THAT(Do(far_, 'b', "INCR"), testing::StartsWith("-NOREPLICAS"));
  EXPECT_EQ(Configure(far_, "write-zones", "1"), "+OK\r\n");
  checkers().ExpectWriteZones(1);
  EXPECT_EQ(Do(far_, 'b', "INCR"), ":4\r\n");
  Settle();
}

TEST_F(ZoneScenario, FallbackMakesTheCopyInTheOtherZone) {
  cluster().CrashNode(far_, SIZE_MAX, 1'000);
  RunFor(100'000);
  EXPECT_EQ(Do(near_, 'b', "INCR"), ":2\r\n");
  Settle();
}

class SyncingZoneScenario : public ZoneScenario {
 protected:
  static Options Syncing() {
    Options options = InZones(4, 2);
    options.shard.sync = replication::SyncPolicy::kAlways;
    return options;
  }
  SyncingZoneScenario() : ZoneScenario(Syncing()) {}
};

// The neighbour returns, tells the fallback that it has the new writes, and crashes again.
TEST_F(SyncingZoneScenario, FallbackKeepsWhatOnlyAHomeInTheOtherZoneHas) {
  cluster().CrashNode(neighbour_, SIZE_MAX, 1'000);
  RunFor(kNoticedUs);
  EXPECT_EQ(Do(near_, 'b', "INCR"), ":2\r\n");
  cluster().network().SetSlow(away(0), neighbour_, 200'000);
  for (const size_t sender : {near_, neighbour_}) cluster().network().SetSlow(sender, far_, 900'000);
  cluster().StartNode(neighbour_);
  RunFor(100'000);
  const Call* call = Send(near_, 'b', "INCR");
  RunUntilTraced("hints! ");
  EXPECT_FALSE(call->reply);
  cluster().CrashNode(neighbour_, SIZE_MAX, 1'000);
  EXPECT_EQ(Await(call), ":3\r\n");
  Settle();
}

// The part's coordinator dies after it has prepared. Its two other homes are in one zone.
TEST(LatePartScenario, RecordStaysUntilThePartIsInBothZones) {
  Options options = InZones(4, 2);
  options.slots = 60;
  options.kinds = "r";
  Scenario s(options);
  Cluster& cluster = s.cluster();
  const auto home = [&](SlotId slot, size_t i) { return cluster.IndexOf(cluster.Homes(slot)[i]); };
  const auto& slots = cluster.slots();
  const auto other =
      std::ranges::find_if(slots, [&](SlotId id) { return home(id, 1) % 2 == home(id, 2) % 2; });
  ASSERT_NE(other, slots.end());
  const size_t doomed = home(*other, 0), heir = home(*other, 1), leader = home(*other, 2);
  const size_t fallback = (doomed + 2) % 4;
  const auto anchor = std::ranges::find_if(slots, [&](SlotId id) { return home(id, 0) == leader; });
  ASSERT_NE(anchor, slots.end());
  const auto records = [&] { return cluster.node(leader).ShardOf(*anchor).commit_records(); };
  const std::string from = cluster.KeysOf(*anchor)[0], to = cluster.KeysOf(*other)[0];
  s.RunFor(3'000'000);

  cluster.network().SetSlow(heir, fallback, 300'000);
  const Call* transfer = s.Send(leader, Multi({{"DECRBY", from, "5"}, {"INCRBY", to, "5"}}));
  s.RunUntilTraced(" LastRun ");
  cluster.network().SetSlow(leader, doomed, 300'000);
  s.RunFor(20'000);
  cluster.CrashNode(doomed, SIZE_MAX, 1'000);
  EXPECT_EQ(s.Await(transfer), "*2\r\n:-5\r\n:5\r\n");
  EXPECT_GT(Times("part applied after its hold was gone"), 0U);
  s.RunFor(100'000);
  EXPECT_EQ(records(), 1U);
  s.RunFor(2'000'000);
  EXPECT_EQ(records(), 0U);
  s.Settle();
}

TEST(ThreeZoneScenario, FallbackComesFromTheZoneOfTheAbsentHome) {
  Scenario s(InZones(6, 3));
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":1\r\n");
  size_t absent = s.home(0), entry = s.home(1);
  if (absent % 3 == s.away(0) % 3) std::swap(absent, entry);
  s.cluster().CrashNode(absent, SIZE_MAX, 1'000);
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(entry, 'b', "INCR"), ":2\r\n");
  s.Settle();
}

}  // namespace
}  // namespace orrery::simulation
