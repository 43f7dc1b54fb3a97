// The rules of eviction (docs/internals/features.md#eviction), on whole nodes.

#include <gmock/gmock.h>

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "simulation/scenarios/long_work_scenario.h"

namespace orrery::simulation {
namespace {

using testing::StartsWith;

// With its key, each value counts about 1,050 bytes.
const std::string kCachedValue(1000, 'v');

class Cache : public Scenario {
 public:
  explicit Cache(const Options& options = Sizes()) : Scenario(options) {}

  static Options ThreeNodes() {
    Options options = Sizes();
    options.nodes = 3;
    return options;
  }

  std::string At(size_t node, Command command) { return Await(Send(node, std::move(command))); }
  std::string Name(int number) { return "a" + std::to_string(number) + Key('a').substr(1); }
  void Configure(const std::string& policy, const std::string& bytes) {
    EXPECT_EQ(At(0, {"CONFIG", "SET", "maxmemory-policy", policy, "maxmemory", bytes}), "+OK\r\n");
  }
  /// As if the node's own file said so.
  void LimitOnly(size_t node, const std::string& bytes) {
    cluster().node(node).Run(0, [this, node, bytes] {
      server::NodeLoop& loop = cluster().node(node).loop(0);
      const std::pair<std::string, std::string> change("maxmemory", bytes);
      ASSERT_TRUE(loop.shared().config->Set({&change, 1}).ok());
      loop.OnConfig(*loop.shared().config->Get());
    });
  }
  void Fill(size_t entry, int first, int count) {
    for (int i = first; i < first + count; ++i) {
      EXPECT_EQ(At(entry, {"SET", Name(i), kCachedValue}), "+OK\r\n");
      RunFor(2000);
    }
  }
  Command SmallKeys(int first, int count) {
    Command set = {"MSET"};
    for (int i = first; i < first + count; ++i) set.insert(set.end(), {Name(i), "v"});
    return set;
  }
  /// Gives 60 values to the scenario's slot, and 60 to one of another coordinator. Returns that node.
  size_t FillTwoCoordinators() {
    const auto coordinator_of = [&](SlotId id) { return cluster().IndexOf(cluster().Homes(id)[0]); };
    const SlotId far =
        *std::ranges::find_if(cluster().slots(), [&](SlotId id) { return coordinator_of(id) != home(0); });
    Fill(0, 0, 60);
    for (int i = 0; i < 60; ++i) At(0, {"SET", cluster().KeysOf(far)[0] + std::to_string(i), kCachedValue});
    return coordinator_of(far);
  }
  uint64_t BytesAt(size_t node) { return cluster().node(node).loop(0).shared().fill.bytes; }
  uint64_t KeysAt(size_t node) { return cluster().node(node).ShardOf(slot()).slots().At(slot()).row_count(); }
  /// Of the rows of the slot's coordinator.
  void WatchRemovals() {
    cluster().node(home(0)).machine().loop(0).OnTurnEnd([this, rows = KeysAt(home(0))]() mutable {
      const uint64_t before = std::exchange(rows, KeysAt(home(0)));
      if (rows < before) most_removed_per_turn_ = std::max(most_removed_per_turn_, before - rows);
    });
  }
  uint64_t most_removed_per_turn() const { return most_removed_per_turn_; }

 private:
  uint64_t most_removed_per_turn_ = 0;
};

TEST(EvictionScenario, CoordinatorEvictsForAnotherHomeThatIsFull) {
  Cache s;
  s.Configure("allkeys-lru", "0");
  s.LimitOnly(s.home(2), "20000");
  s.RunFor(kNoticedUs);
  s.Fill(s.away(0), 0, 60);
  s.RunFor(1'000'000);
  EXPECT_THAT(s.BytesAt(s.home(2)), testing::AllOf(testing::Le(20'000u), testing::Ge(17'000u)));
  EXPECT_EQ(s.At(s.home(1), {"EXISTS", s.Name(0), s.Name(1), s.Name(2)}), ":0\r\n");
  EXPECT_EQ(s.At(s.home(1), {"EXISTS", s.Name(57), s.Name(58), s.Name(59)}), ":3\r\n");
  EXPECT_EQ(s.cluster().node(s.home(2)).ShardOf(s.slot()).stats().events_made, 0u);
  s.Settle();
}

// Regression: the unread keys counted as used at the next tick, so the one that was read went first.
TEST(EvictionScenario, KeyThatIsReadRightAfterThePolicyIsSetStays) {
  Cache s;
  s.RunFor(kNoticedUs);
  s.Fill(s.home(0), 0, 30);
  s.Configure("allkeys-lru", "0");
  s.RunFor(2000);
  EXPECT_EQ(s.At(s.home(0), {"STRLEN", s.Name(0)}), ":1000\r\n");
  s.RunFor(kNoticedUs);
  s.Configure("allkeys-lru", "15000");
  s.RunFor(kNoticedUs);
  EXPECT_LE(s.BytesAt(s.home(0)), 15'000u);
  EXPECT_EQ(s.At(s.home(0), {"EXISTS", s.Name(0)}), ":1\r\n");
}

// Regression: for 100 ms, victims came only from the slots that had keys before.
TEST(EvictionScenario, HotKeyOutlastsAFloodOfNewSlots) {
  Options options = Cache::ThreeNodes();
  options.slots = 300;
  options.keys_per_slot = 1;
  options.kinds = "a";
  Cache s(options);
  s.Configure("allkeys-lru", "60000");
  s.RunFor(kNoticedUs);
  s.Fill(0, 0, 1);
  for (size_t i = 1; i < options.slots; ++i) {
    s.Send(0, {"SET", s.cluster().KeysOf(s.cluster().slots()[i])[0] + ":cold", kCachedValue});
    if (i % 15 == 0) s.Send(0, {"STRLEN", s.Name(0)});
    s.RunFor(300);
  }
  s.RunFor(kNoticedUs);
  EXPECT_LE(s.BytesAt(0), 60'000u);
  EXPECT_EQ(s.At(0, {"EXISTS", s.Name(0)}), ":1\r\n");
}

TEST(EvictionScenario, BothSidesFreeSpaceAndAConcurrentWriteSurvives) {
  Cache s;
  s.Configure("allkeys-lru", "10000");
  s.Fill(s.home(0), 0, 5);
  s.Isolate({s.home(2), s.away(0)});
  s.RunFor(kNoticedUs);
  s.Fill(s.home(0), 100, 60);
  s.Fill(s.home(2), 200, 60);
  EXPECT_EQ(s.At(s.home(2), {"SET", s.Name(0), "written again"}), "+OK\r\n");
  s.RunFor(1'000'000);
  EXPECT_EQ(s.At(s.home(0), {"EXISTS", s.Name(0)}), ":0\r\n");
  EXPECT_LE(s.BytesAt(s.home(0)), 10'000u);
  EXPECT_LE(s.BytesAt(s.home(2)), 10'000u);
  s.Configure("allkeys-lru", "0");
  s.Settle();
  EXPECT_EQ(s.At(s.home(0), {"GET", s.Name(0)}), "$13\r\nwritten again\r\n");
}

TEST(EvictionScenario, KeyThatTheOtherSidePersistsStaysAndWritesAreRefused) {
  Cache s;
  s.Configure("volatile-lru", "5000");
  EXPECT_EQ(s.Do(s.home(0), 'e', "SET", {"7", "EX", "1000"}), "+OK\r\n");
  s.RunFor(100'000);
  s.Isolate({s.home(2), s.away(0)});
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(s.home(2), 'e', "PERSIST"), ":1\r\n");
  EXPECT_EQ(s.At(s.home(0), {"SET", s.Name(0), std::string(9000, 'v'), "EX", "1000"}), "+OK\r\n");
  s.RunFor(kNoticedUs);
  EXPECT_THAT(s.At(s.away(1), {"SET", s.Name(1), "v"}), StartsWith("-OOM"));
  s.Settle();
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(s.home(0), 'e', "GET"), "$1\r\n7\r\n");
  EXPECT_EQ(s.At(s.away(1), {"SET", s.Name(1), "v"}), "+OK\r\n");
}

// Regression: the homes counted as stuck, so the clients of all other slots got OOM.
TEST(EvictionScenario, SlotAtLongWorkEvictsAfterwardAndNoWriteIsRefused) {
  Options options = Cache::ThreeNodes();
  options.slots = 2;
  options.shard.slices = {.unsliced_max = 16, .slice = 1};
  options.shard.rows_between_breaks = 16;
  options.shard.rest_us_min = 5000;  // so that time passes during long work
  Cache s(options);
  s.Configure("allkeys-lru", "0");
  s.RunFor(kNoticedUs);
  s.Fill(0, 0, 20);
  s.Send(s.home(0), WithMembers("SADD", s.Key('m'), 1500));
  s.RunFor(100'000);
  s.Configure("allkeys-lru", "5000");
  const SlotId other = s.cluster().slots()[1];
  for (int i = 0; i < 12; ++i) {
    s.RunFor(500'000);
    ASSERT_EQ(s.At(s.home(1), {"SET", s.cluster().KeysOf(other)[0] + ":own", "v"}), "+OK\r\n");
  }
  EXPECT_GT(s.BytesAt(s.home(0)), 20'000u);
  s.RunFor(30'000'000);
  EXPECT_LE(s.BytesAt(s.home(0)), 5000u);
}

// Only the second home's failure detector is wrong, so the first home has no reason to doubt its rows.
TEST(EvictionScenario, CoordinatorThatHasMissedAPersistDoesNotEvictTheKey) {
  Options options = Cache::ThreeNodes();
  options.shard.anti_entropy_interval_us = 20'000'000;
  Cache s(options);
  s.Configure("volatile-random", "0");
  s.cluster().node(s.home(1)).Suspect(s.cluster().node(s.home(0)).id(), 2 * kNoticedUs);
  EXPECT_EQ(s.Do(s.home(0), 'e', "SET", {"7", "EX", "1000"}), "+OK\r\n");
  s.RunFor(kNoticedUs);
  const uint64_t before = Times("victim has lost its expiry");
  s.LimitOnly(s.home(0), "1");
  EXPECT_EQ(s.Do(s.home(1), 'e', "PERSIST"), ":1\r\n");
  s.RunFor(1'000'000);
  EXPECT_GT(Times("victim has lost its expiry"), before);
  s.Settle();
  EXPECT_EQ(s.Do(s.home(0), 'e', "GET"), "$1\r\n7\r\n");
}

TEST(EvictionScenario, HomeThatReturnsWithEvictedKeysCostsNoOthers) {
  Options options = Cache::ThreeNodes();
  // It has to merge the slot, and that takes a round trip for each row.
  options.shard.backlog_bytes_max = 200;
  options.shard.merge_part_bytes = 1;
  options.shard.merge_whole_bytes = 1 << 30;
  Cache s(options);
  s.Configure("allkeys-lru", "0");
  EXPECT_EQ(s.At(0, s.SmallKeys(0, 2000)), "+OK\r\n");
  s.RunFor(kNoticedUs);
  const size_t coordinator = s.home(0), away = s.home(2);
  s.cluster().CrashNode(away, SIZE_MAX, 1000);
  const std::string half = std::to_string(s.BytesAt(coordinator) / 2);
  EXPECT_EQ(s.At(coordinator, {"CONFIG", "SET", "maxmemory", half}), "+OK\r\n");
  s.RunFor(kNoticedUs);
  const uint64_t keys = s.KeysAt(coordinator);
  EXPECT_NEAR(static_cast<double>(keys), 1000, 20);
  s.cluster().StartNode(away);
  s.RunFor(kNoticedUs);
  s.Settle();
  EXPECT_EQ(s.KeysAt(away), keys);
}

TEST(EvictionScenario, CollectionsAreCountedAndEvictedWhole) {
  Cache s(Cache::ThreeNodes());
  Command add = {"SADD", s.Key('m')};
  for (int i = 0; i < 4000; ++i) add.push_back(std::to_string(i));
  EXPECT_EQ(s.At(0, add), ":4000\r\n");
  EXPECT_EQ(s.Do(0, 'g', "HSET", {"field", "value"}), ":1\r\n");
  s.Configure("allkeys-lru", "0");
  s.RunFor(kNoticedUs);
  s.Fill(0, 0, 3);
  EXPECT_GT(s.BytesAt(0), 200'000u);
  const uint64_t before = Times("bytes of an erased collection estimated");
  s.Configure("allkeys-lru", "100000");
  s.RunFor(1'000'000);
  EXPECT_EQ(s.At(0, {"EXISTS", s.Key('m'), s.Name(0), s.Name(1), s.Name(2)}), ":3\r\n");
  EXPECT_EQ(Times("bytes of an erased collection estimated"), before + 3);
  s.Do(0, 'g', "DEL");
  s.Settle();
}

// Regression: all victims went at once, and other clients waited for seconds.
TEST(EvictionScenario, LoweredLimitIsReachedInSteps) {
  Options options = Cache::ThreeNodes();
  options.shard.slices.slice = 8;  // room for two values
  Cache s(options);
  s.Configure("allkeys-lru", "0");
  s.Fill(0, 0, 100);
  s.RunFor(kNoticedUs);
  s.WatchRemovals();
  s.Configure("allkeys-lru", "10000");
  s.RunFor(1'000'000);
  EXPECT_LT(s.KeysAt(s.home(0)), 10u);
  EXPECT_EQ(s.most_removed_per_turn(), 2u);

  // The other homes do not report what they add far below the limit.
  s.Configure("allkeys-lru", "1000000");
  s.RunFor(kNoticedUs);
  s.Fill(0, 100, 100);
  s.Configure("allkeys-lru", "10000");
  s.RunFor(1'000'000);
  EXPECT_LT(s.KeysAt(s.home(0)), 10u);
  EXPECT_EQ(s.most_removed_per_turn(), 2u);
}

TEST(EvictionScenario, SmallWritesDoNotHurryALoweredLimit) {
  Options options = Cache::ThreeNodes();
  options.shard.slices.slice = 8;  // room for two values
  Cache s(options);
  const size_t coordinator = s.home(0);
  s.Configure("allkeys-lru", "0");
  s.Fill(0, 0, 100);
  for (const size_t i : {1U, 2U}) s.cluster().network().SetSlow(coordinator, s.home(i), 50'000);
  s.LimitOnly(coordinator, "10000");
  while (s.KeysAt(coordinator) == 100) ASSERT_TRUE(s.cluster().Step());
  for (int i = 0; i < 40; ++i) {
    s.Send(coordinator, {"APPEND", s.Key('e'), "x"});
    s.RunFor(1000);
  }
  EXPECT_GT(s.KeysAt(coordinator), 90u);
}

// Regression: the slot evicted one batch in each round trip, and only after all the writes in its queue.
TEST(EvictionScenario, BusySlotStaysNearItsLimit) {
  Options options = Cache::ThreeNodes();
  options.shard.slices.slice = 32;
  Cache s(options);
  const size_t coordinator = s.home(0);
  s.At(0, {"CONFIG", "SET", "maxmemory-samples", "64"});  // so one eviction has at most 128 victims
  s.At(0, s.SmallKeys(0, 1000));
  s.Configure("allkeys-lru", "0");
  s.RunFor(kNoticedUs);
  s.LimitOnly(coordinator, std::to_string(s.BytesAt(coordinator)));
  for (const size_t i : {1U, 2U}) s.cluster().network().SetSlow(coordinator, s.home(i), 20'000);
  s.RunFor(kNoticedUs);
  uint64_t most_keys = 0;
  s.cluster().node(coordinator).machine().loop(0).OnTurnEnd([&] {
    most_keys = std::max(most_keys, s.KeysAt(coordinator));
  });
  std::vector<const Call*> writes;
  for (int first = 1000; first < 4000; first += 200)
    writes.push_back(s.Send(coordinator, s.SmallKeys(first, 200)));
  for (const Call* write : writes) EXPECT_EQ(s.Await(write), "+OK\r\n");
  EXPECT_LT(most_keys, 1500u);
}

/// Writes 4,000 keys too many, and then sends the command. Each eviction reads from the other homes, and so
/// takes 100 ms for 128 keys. Returns the number of keys at the reply.
uint64_t KeysWhenAnsweredDuringEvictions(const std::function<Command(Cache&)>& make_command) {
  Options options = Cache::ThreeNodes();
  options.shard.slices.slice = 32;
  Cache s(options);
  const size_t coordinator = s.home(0);
  s.At(0, {"CONFIG", "SET", "maxmemory-samples", "64"});
  s.Configure("volatile-lru", "0");
  s.LimitOnly(coordinator, "1000");
  s.RunFor(kNoticedUs);
  for (const size_t i : {1U, 2U}) s.cluster().network().SetSlow(coordinator, s.home(i), 50'000);
  Command set = s.SmallKeys(0, 4000);
  set[0] = "4000";
  set.insert(set.begin(), "MSETEX");
  set.insert(set.end(), {"EX", "1000"});
  EXPECT_EQ(s.At(coordinator, set), ":1\r\n");
  EXPECT_THAT(s.At(coordinator, make_command(s)), testing::Not(StartsWith("-")));
  return s.KeysAt(coordinator);
}

TEST(EvictionScenario, ReaderDoesNotWaitUntilALargeWriteIsPaidFor) {
  EXPECT_GT(KeysWhenAnsweredDuringEvictions([](Cache& s) { return Command{"GET", s.Key('e')}; }), 3300u);
}

TEST(EvictionScenario, WriterIsPassedOnlyForAWhile) {
  EXPECT_GT(KeysWhenAnsweredDuringEvictions([](Cache& s) { return s.SmallKeys(5000, 400); }), 1500u);
}

TEST(EvictionScenario, SetsOfSmallMembersGoInSmallerSteps) {
  Options options = Cache::ThreeNodes();
  options.shard.slices.slice = 32;  // room for the members of two sets, or for the bytes of many
  Cache s(options);
  s.Configure("allkeys-lru", "0");
  for (int i = 0; i < 40; ++i) s.At(0, WithMembers("SADD", s.Name(i), 20));
  s.RunFor(kNoticedUs);
  s.WatchRemovals();
  s.Configure("allkeys-lru", "10000");
  s.RunFor(1'000'000);
  EXPECT_LE(s.BytesAt(0), 10'000u);
  EXPECT_LT(s.most_removed_per_turn(), 3 * 20u);
}

// Regression: a home that rose above its limit and fell far below it between two ticks never reported the
// fall. The coordinators paid its excess again and again, until the cache was empty.
TEST(EvictionScenario, LargeValuesDoNotDrainTheCache) {
  Cache s(Cache::ThreeNodes());
  s.Configure("allkeys-lru", "21000");
  for (int i = 0; i < 20; ++i) {
    EXPECT_EQ(s.At(0, {"SET", s.Name(i), std::string(2350, 'v')}), "+OK\r\n");
    s.RunFor(330'000);
  }
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.KeysAt(s.home(0)), 8u);
}

TEST(EvictionScenario, ExcessOfAFrozenHomeIsPaidOnce) {
  Cache s(Cache::ThreeNodes());
  s.Configure("allkeys-lru", "0");
  s.Fill(0, 0, 100);
  s.LimitOnly(s.home(2), std::to_string(s.BytesAt(s.home(2)) * 9 / 10));
  for (int ms = 0; ms < 1000 && s.KeysAt(s.home(0)) == 100; ++ms) s.RunFor(1000);
  s.cluster().node(s.home(2)).Pause();
  s.RunFor(kNoticedUs);
  EXPECT_NEAR(static_cast<double>(s.KeysAt(s.home(0))), 90, 1);
}

// Regression: each coordinator paid twice its part of the whole value, although much of it had fitted.
TEST(EvictionScenario, OneLargeWriteEvictsOnlyItsExcess) {
  Options options = Cache::ThreeNodes();
  options.slots = 12;
  Cache s(options);
  s.Configure("allkeys-lru", "0");
  s.FillTwoCoordinators();
  const uint64_t limit = s.BytesAt(0) + 20'000;
  s.Configure("allkeys-lru", std::to_string(limit));
  s.RunFor(kNoticedUs);
  // Peers know only the growth since a report, and only a home that is nearly full sends one.
  for (const size_t bytes : {15'000U, 0U, 50'000U}) {
    EXPECT_EQ(s.At(0, {"SET", s.Name(100), std::string(bytes, 'v')}), "+OK\r\n");
    s.RunFor(kNoticedUs);
  }
  EXPECT_THAT(s.BytesAt(0), testing::AllOf(testing::Le(limit), testing::Ge(limit - 4000)));
}

// Regression: each sample read the same first deadlines, found no key, and all writes got OOM for good.
TEST(EvictionScenario, VictimsAreFoundBehindManyDeadlinesOfFields) {
  Cache s(Cache::ThreeNodes());
  for (int i = 0; i < 300; ++i)
    ASSERT_EQ(s.At(0, {"HSETEX", s.Name(i), "EX", "1000", "FIELDS", "1", "f", "v"}), ":1\r\n");
  for (int i = 300; i < 320; ++i) s.At(0, {"SET", s.Name(i), kCachedValue, "EX", "5000"});
  s.Configure("volatile-ttl", "0");
  s.RunFor(kNoticedUs);
  const uint64_t limit = s.BytesAt(0) - 10'000;
  s.Configure("volatile-ttl", std::to_string(limit));
  s.RunFor(kNoticedUs);
  EXPECT_LE(s.BytesAt(0), limit);
  // A key that expires before all fields is still the first to go.
  const std::string count = s.At(0, {"DBSIZE"});
  EXPECT_EQ(s.At(0, {"SET", s.Name(400), kCachedValue, "EX", "500"}), "+OK\r\n");
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.At(0, {"EXISTS", s.Name(400)}), ":0\r\n");
  EXPECT_EQ(s.At(0, {"DBSIZE"}), count);
}

/// Two coordinators have 60 keys each, and one has slow links. After the delay, the limit is halved.
uint64_t KeysLeftAtTheQuickCoordinator(uint64_t delay_us) {
  Options options = Cache::ThreeNodes();
  options.slots = 12;
  options.shard.slices.slice = 1;  // room for one value
  Cache s(options);
  const size_t quick = s.home(0);
  s.Configure("allkeys-random", "0");
  const size_t slow = s.FillTwoCoordinators();
  for (const size_t other : {quick, 3 - quick - slow}) s.cluster().network().SetSlow(slow, other, 60'000);
  s.RunFor(kNoticedUs + delay_us);
  s.Configure("allkeys-random", std::to_string(s.BytesAt(quick) / 2));
  s.RunFor(kNoticedUs);
  return s.KeysAt(quick);
}

// Regression: at some moments between two ticks, the quick one paid again for the slow home's late report.
TEST(EvictionScenario, QuickCoordinatorDoesNotEvictForASlowOne) {
  for (uint64_t delay_us = 0; delay_us < 200'000; delay_us += 40'000)
    EXPECT_NEAR(static_cast<double>(KeysLeftAtTheQuickCoordinator(delay_us)), 30, 4) << delay_us;
}

// Regression: the count rose faster than keys went, so the node seemed unable to evict.
TEST(EvictionScenario, NodeThatIsStillCountingTakesWrites) {
  Options options = Cache::ThreeNodes();
  options.shard.counted_bytes_per_tick = 3000;
  options.shard.slices.slice = 1;
  Cache s(options);
  s.Fill(0, 0, 300);
  for (const size_t other : {1U, 2U}) s.cluster().network().SetSlow(s.home(0), s.home(other), 150'000);
  s.Configure("allkeys-lru", "10000");
  for (int i = 0; i < 16; ++i) {
    s.RunFor(300'000);
    ASSERT_EQ(s.At(s.home(0), {"SET", s.Key('e'), "7"}), "+OK\r\n") << i;
  }
  EXPECT_GT(s.BytesAt(s.home(0)), 20'000u);
}

TEST(EvictionScenario, OneTurnCountsOnlyAMegabyteOfOldRows) {
  Cache s(Cache::ThreeNodes());
  for (int i = 0; i < 60; ++i) EXPECT_EQ(s.At(0, {"SET", s.Name(i), std::string(100'000, 'v')}), "+OK\r\n");
  uint64_t counted = 0, most_per_turn = 0;
  SimNode& node = s.cluster().node(0);
  node.machine().loop(0).OnTurnEnd([&] {
    const uint64_t now = node.ShardOf(s.slot()).slots().byte_totals().bytes;
    most_per_turn = std::max(most_per_turn, now - std::min(now, std::exchange(counted, now)));
  });
  s.Configure("allkeys-lru", "100mb");
  s.RunFor(kNoticedUs);
  EXPECT_GT(counted, 6'000'000u);
  EXPECT_LT(most_per_turn, 1'300'000u);
}

TEST(EvictionScenario, OneDiskOfAnEarlierReleaseKeepsAllNodesFromEvicting) {
  Cache s(Cache::ThreeNodes());
  s.Fill(0, 0, 20);
  const size_t old = s.home(2);
  SimNode& node = s.cluster().node(old);
  node.Run(0, [&] { node.loop(0).store().Delete(storage::Table::kNode, "first-level"); });
  s.cluster().CrashNode(old, SIZE_MAX, 1000);
  s.cluster().StartNode(old);
  s.RunFor(kNoticedUs);
  s.Configure("allkeys-lru", "10000");
  s.RunUntilTraced("CONFIG SET eviction yes");
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.KeysAt(s.home(0)), 20u);
  EXPECT_EQ(s.At(0, {"CONFIG", "SET", "eviction", "yes"}), "+OK\r\n");
  s.RunFor(kNoticedUs);
  EXPECT_LT(s.KeysAt(s.home(0)), 10u);
  s.Settle();
}

}  // namespace
}  // namespace orrery::simulation
