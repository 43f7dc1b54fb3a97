// A node gets many events that it has missed, over a slow link (docs/internals/replication.md).

#include <algorithm>
#include <string>

#include "simulation/scenarios/long_work_scenario.h"

namespace orrery::simulation {
namespace {

// The slot's coordinator has missed events in all slots, and has just begun to get them.
class OldEventScenario : public LongWorkScenario {
 protected:
  static constexpr uint64_t kSlots = 40, kEventsOfASlot = 40;
  static Options WithASmallWindow() {
    Options options = Sizes();
    options.nodes = 3;
    options.loops = 1;
    options.slots = kSlots;
    options.kinds = "bmc";
    options.keys_per_slot = 3;
    options.shard.unread_events_max = 16;
    return options;
  }

  OldEventScenario() : LongWorkScenario(WithASmallWindow()) {
    Isolate({late_});
    RunFor(kNoticedUs);
    for (const SlotId missed : cluster().slots()) {
      for (uint64_t i = 0; i < kEventsOfASlot; ++i)
        Await(Send(other_, {"INCR", cluster().KeysOf(missed)[0]}));
    }
    cluster().network().SetBytesPerMs(50);
    Isolate({late_}, false);
    RunUntil(
        [this] { return Applied() > 100 && ShardOf(other_).context().InReach(cluster().node(late_).id()); });
  }
  uint64_t Applied() { return ShardOf(late_).stats().events_applied; }
  // In the last slot of this coordinator. The late node has got none of its events yet.
  std::string LastKeyOf(size_t coordinator, size_t index = 0) {
    SlotId last = 0;
    for (const SlotId candidate : cluster().slots()) {
      if (cluster().IndexOf(cluster().Homes(candidate)[0]) == coordinator) last = std::max(last, candidate);
    }
    EXPECT_TRUE(ShardOf(late_).slots().At(last).clock().empty());
    return cluster().KeysOf(last)[index];
  }
  void SettleOnFastLinks() {
    cluster().network().SetBytesPerMs(0);
    Settle();
  }

  const size_t late_ = home(0), other_ = home(1);
};

TEST_F(OldEventScenario, RequestsDoNotWaitBehindThem) {
  const Call* write = Send(other_, 'b', "INCR");
  EXPECT_TRUE(Await(write).starts_with(':'));
  EXPECT_LT(write->replied_us - write->invoked_us, 200'000U);
  EXPECT_LT(Applied(), kSlots * kEventsOfASlot / 2);
  SettleOnFastLinks();
}

TEST_F(OldEventScenario, ThoseThatAReadNeedsGoFirst) {
  EXPECT_EQ(Await(Send(late_, {"GET", LastKeyOf(late_)})), "$2\r\n40\r\n");
  EXPECT_LT(Applied(), kSlots * kEventsOfASlot / 4);
  SettleOnFastLinks();
}

TEST_F(OldEventScenario, ThoseThatAWriteNeedsGoFirst) {
  EXPECT_TRUE(Await(Send(other_, {"DPUT", LastKeyOf(other_, 2), "", "v", "W", "3"})).starts_with('$'));
  EXPECT_LT(Applied(), kSlots * kEventsOfASlot / 2);
  SettleOnFastLinks();
}

TEST(CrowdedLinkScenario, PlacementWaitsForATargetThatIsFarBehind) {
  Options options = Scenario::GrowingFrom(4);
  options.shard.unread_events_max = 100;
  Scenario s(options);
  const size_t source = s.home(0), target = s.away(0);
  constexpr uint64_t kWrites = 100;
  for (uint64_t i = 0; i < kWrites; ++i) s.Do(source, 'c', "SET", {std::string(50'000, 'x')});
  s.cluster().network().SetBytesPerMs(1000);
  s.cluster().node(source).SetWeight(0);
  while (s.cluster().node(source).IsHome(s.slot())) ASSERT_TRUE(s.cluster().Step());
  EXPECT_GT(s.cluster().node(target).ShardOf(s.slot()).stats().events_applied, kWrites - 10);
  s.Settle();
}

// Regression: each of them put another copy in line.
TEST(CrowdedLinkScenario, RepeatedProbesGetALongHintOnce) {
  Options options = Scenario::Sizes();
  options.nodes = 4;
  options.shard.request_timeout_us = 3'000'000;
  Scenario s(options);
  const size_t writer = s.home(0), reader = s.home(1), absent = s.home(2);
  const std::string value(500'000, 'x');
  s.Isolate({absent});
  s.RunFor(kNoticedUs);
  s.Isolate({reader});
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(writer, 'c', "SET", {value}), "+OK\r\n");
  s.cluster().CrashNode(writer, SIZE_MAX, 1000);
  s.cluster().network().SetBytesPerMs(500);
  s.Cut(reader, s.away(0), false);
  const auto& shard = s.cluster().node(reader).ShardOf(s.slot());
  while (!shard.context().InReach(s.cluster().node(s.away(0)).id())) ASSERT_TRUE(s.cluster().Step());
  EXPECT_EQ(s.Do(reader, 'c', "STRLEN"), ":500000\r\n");
  s.RunFor(2 * kNoticedUs);
  EXPECT_LE(shard.stats().events_duplicate, 2U);  // the delivery of the hint sends it, too
  s.cluster().network().SetBytesPerMs(0);
  s.Settle();
}

}  // namespace
}  // namespace orrery::simulation
