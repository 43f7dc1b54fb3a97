// Events whose rows a home must read from its disk (docs/internals/storage.md).

#include <string>

#include "simulation/scenarios/scenario.h"

namespace orrery::simulation {
namespace {

class SlowReadScenario : public testing::Test, protected Scenario {
 protected:
  static Options WithOneLoop() {
    Options options = Sizes();
    options.nodes = 3;
    options.loops = 1;
    options.slots = 2;
    return options;
  }

  // Two events wait at the last home. Only the first needs the disk.
  SlowReadScenario() : Scenario(WithOneLoop()) {
    RunFor(kNoticedUs);
    Do(home(0), 'a', "SET", {"old"});
    RunFor(kNoticedUs);
    slow().StoreOf(slot()).ForgetCachedRows();
    slow().DelayReads(kNoticedUs);
    EXPECT_EQ(Do(home(0), 'a', "SET", {"new"}), "+OK\r\n");
    EXPECT_EQ(Do(home(0), 'c', "INCRBY", {"1"}), ":1\r\n");
    RunFor(kNoticedUs / 20);
    slow().DelayReads(0);
  }
  SimNode& slow() { return cluster().node(home(2)); }
  const replication::ShardStats& stats() { return slow().ShardOf(slot()).stats(); }
};

TEST_F(SlowReadScenario, EventsOfTheSlotWaitInTheirOrder) {
  EXPECT_EQ(stats().events_applied, 1u);
  RunFor(kNoticedUs);
  EXPECT_EQ(stats().events_applied, 3u);
  EXPECT_EQ(stats().events_early, 0u);
  Settle();
}

TEST_F(SlowReadScenario, OtherSlotsGoOn) {
  const SlotId other = cluster().slots()[1];
  const replication::SlotReplica& replica = slow().ShardOf(other).slots().At(other);
  EXPECT_EQ(Await(Send(home(0), {"SET", cluster().KeysOf(other).front(), "other"})), "+OK\r\n");
  RunFor(kNoticedUs / 20);
  EXPECT_EQ(replica.row_count(), 1u);
  EXPECT_EQ(slow().ShardOf(slot()).slots().At(slot()).row_count(), 1u);
  Settle();
}

// Regression: a SCAN read hundreds of slots in one turn, and on a slow disk the node was taken for dead.
TEST_F(SlowReadScenario, WalksOfKeysWaitForTheDiskByThemselves) {
  constexpr uint64_t kReadUs = 400'000;
  RunFor(kNoticedUs);
  SimNode& coordinator = cluster().node(home(0));
  for (const Command& walk :
       {Command{"SCAN", "0", "MATCH", "*" + Key('a')}, Command{"KEYS", "*" + Key('a')}}) {
    coordinator.StoreOf(slot()).ForgetCachedRows();
    coordinator.DelayReads(kReadUs);
    const Call* call = Send(home(0), walk);
    RunFor(kReadUs / 2);
    EXPECT_FALSE(call->reply) << walk[0];
    EXPECT_THAT(Await(call), testing::HasSubstr(Key('a')));
  }
}

TEST_F(SlowReadScenario, WaitingEventsComeAgainAfterACrash) {
  const size_t node = home(2);
  cluster().CrashNode(node, SIZE_MAX, 1000);
  cluster().StartNode(node);
  Settle();
  EXPECT_EQ(slow().ShardOf(slot()).slots().At(slot()).row_count(), 2u);
}

}  // namespace
}  // namespace orrery::simulation
