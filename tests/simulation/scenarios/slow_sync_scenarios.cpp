// Transfers whose records wait for the disk.

#include "simulation/scenarios/scenario.h"

namespace orrery::simulation {
namespace {

constexpr size_t kKeepAll = SIZE_MAX;
constexpr uint64_t kLongUs = 5'000'000;

Options WithCopies(uint8_t n) {
  Options options = Scenario::Sizes();
  options.transfer = true;
  options.whole_ring = false;
  options.n = n;
  options.r = options.w = static_cast<uint8_t>(n / 2 + 1);
  options.shard.backlog_bytes_max = 4 << 20;
  options.shard.anti_entropy_interval_us = 60'000'000;
  return options;
}

class SlowSyncScenario : public testing::Test {
 protected:
  void Start(const Options& options) {
    scenario_.emplace(options);
    source_ = scenario().home(0);
    EXPECT_EQ(Increment(source_), ":1\r\n");
    scenario().RunFor(3'000'000);
  }
  // The slot's first home prepares to give its placement away, but its disk does not sync.
  void Begin(const Options& options) {
    Start(options);
    Scenario& s = scenario();
    source().StallSyncs(true);
    source().SetWeight(0);
    s.RunFor(kLongUs);
    const auto planned =
        replication::PlanTransfers(placements(), s.slot(), source().view().ring->Homes(s.slot()));
    target_ = cluster().IndexOf(planned.at(0).target);
  }
  std::string Increment(size_t entry) { return scenario().Do(entry, 'b', "INCR"); }
  void Restart(size_t node, size_t unsynced_to_keep) {
    cluster().CrashNode(node, unsynced_to_keep, 1000);
    scenario().RunFor(500'000);
    cluster().StartNode(node);
  }
  // Between two ticks, the slot gets more than a target may lack.
  void WriteUntilGiven(int writes_max) {
    for (int i = 0; i < writes_max && IsSourceTheOwner(); ++i) {
      EXPECT_EQ(scenario().Do(source_, 'c', "SET", {std::string(300'000, 'x')}), "+OK\r\n");
      scenario().RunFor(30'000);
    }
  }
  void RunUntilGiven() {
    source().StallSyncs(false);
    while (IsSourceTheOwner() && cluster().Step()) continue;
  }

  Scenario& scenario() { return scenario_.value(); }
  Cluster& cluster() { return scenario().cluster(); }
  SimNode& source() { return cluster().node(source_); }
  const replication::OwnershipTable& placements() {
    return source().ShardOf(scenario().slot()).context().placements;
  }
  bool IsSourceTheOwner() { return placements().IsOwner(scenario().slot(), source().id()); }

  std::optional<Scenario> scenario_;
  size_t source_ = 0;
  size_t target_ = 0;
};

TEST_F(SlowSyncScenario, SlotServesUntilTheHandoverIsOnDisk) {
  Begin(WithCopies(3));
  EXPECT_TRUE(IsSourceTheOwner());
  EXPECT_EQ(Increment(target_), ":2\r\n");
  cluster().node(target_).StallSyncs(true);
  RunUntilGiven();
  scenario().RunFor(kLongUs);
  EXPECT_FALSE(placements().InService(scenario().slot(), cluster().node(target_).id()));
  EXPECT_EQ(Increment(target_), ":3\r\n");
  cluster().node(target_).StallSyncs(false);
  scenario().Settle();
  EXPECT_EQ(scenario().home(0), target_);
}

TEST_F(SlowSyncScenario, CrashEnactsAPreparedHandoverWithTheWritesThatCameAfterIt) {
  Begin(WithCopies(1));
  EXPECT_EQ(Increment(source_), ":2\r\n");
  Restart(source_, kKeepAll);
  EXPECT_FALSE(IsSourceTheOwner());
  source().StallSyncs(false);
  scenario().Settle();
  EXPECT_EQ(Increment(target_), ":3\r\n");
}

TEST_F(SlowSyncScenario, WithdrawnHandoverStaysWithdrawnAfterARestart) {
  Begin(WithCopies(1));
  cluster().CrashNode(target_, kKeepAll, 1000);
  scenario().RunFor(kNoticedUs);
  source().StallSyncs(false);
  scenario().RunFor(kLongUs);
  Restart(source_, kKeepAll);
  EXPECT_TRUE(IsSourceTheOwner());
  scenario().Settle();
  EXPECT_EQ(Increment(target_), ":2\r\n");
}

// Regression: the source waited forever for a quiet moment.
TEST_F(SlowSyncScenario, BusySlotIsGivenWhileItsWritesGoOn) {
  Start(WithCopies(1));
  WriteUntilGiven(3);
  source().SetWeight(0);
  WriteUntilGiven(200);
  EXPECT_FALSE(IsSourceTheOwner());
  scenario().Settle();
}

TEST_F(SlowSyncScenario, TargetKeepsUpWhileMoreThanTheBacklogIsWrittenDuringTheSync) {
  Begin(WithCopies(1));
  const uint64_t withdrawn = Times("a prepared placement is withdrawn");
  WriteUntilGiven(40);
  source().StallSyncs(false);
  WriteUntilGiven(20);
  EXPECT_FALSE(IsSourceTheOwner());
  EXPECT_EQ(Times("a prepared placement is withdrawn"), withdrawn);
  scenario().Settle();
}

// The owner is lost, and the ring soon stops to want the node that has prepared its claim.
TEST_F(SlowSyncScenario, WithdrawnClaimStaysWithdrawnAfterARestart) {
  Begin(WithCopies(3));
  SimNode& target = cluster().node(target_);
  target.StallSyncs(true);
  cluster().Replace(source_, false);
  scenario().RunFor(kLongUs);
  const uint64_t withdrawn = Times("a prepared placement is withdrawn");
  target.SetWeight(0);
  scenario().RunFor(200'000);
  EXPECT_GT(Times("a prepared placement is withdrawn"), withdrawn);
  Restart(target_, kKeepAll);
  EXPECT_FALSE(target.IsHome(scenario().slot()));
  target.StallSyncs(false);
  scenario().Settle();
}

// Regression: the source was given a second placement of the slot, whose record replaced the prepared one.
TEST_F(SlowSyncScenario, SourceThatIsGivenASecondPlacementTakesItFirst) {
  Begin(WithCopies(3));
  const SlotId slot = scenario().slot();
  const NodeId other = placements().Owners(slot)[1];
  const replication::OwnershipMessage second{{{slot, 1, {1, source().id(), false, other}}}};
  const uint64_t withdrawn = Times("a placement was not given after all");
  for (const size_t index : cluster().members()) {
    SimNode& node = cluster().node(index);
    node.Run(slot % node.loops(), [&] { node.ShardOf(slot).OnMessage(other, second); });
  }
  scenario().RunFor(kLongUs);
  ASSERT_GT(Times("a placement was not given after all"), withdrawn);
  source().StallSyncs(false);
  scenario().Settle();
  EXPECT_FALSE(IsSourceTheOwner());
  EXPECT_EQ(Increment(target_), ":2\r\n");
}

// The target restarts, and learns the last clock. The only copy of its newest event is then lost.
TEST_F(SlowSyncScenario, TargetAsksAgainIfTheSourceHasLostEventsOfItsLastClock) {
  const std::string asked = "a placement that was given is asked for again";
  Options options = WithCopies(1);
  options.shard.sync = replication::SyncPolicy::kNo;
  Begin(options);
  EXPECT_EQ(Increment(source_), ":2\r\n");
  RunUntilGiven();
  source().StallSyncs(true);
  cluster().network().SetSlow(target_, source_, 400'000);
  Restart(target_, 0);
  const uint64_t before = Times(asked);
  for (int i = 0; i < 10'000 && Times(asked) == before; ++i) scenario().RunFor(1'000);
  scenario().RunFor(20'000);
  Restart(source_, 0);
  source().StallSyncs(false);
  scenario().RunFor(2 * kLongUs);
  EXPECT_EQ(scenario().Do(target_, 'b', "GET"), "$1\r\n1\r\n");
  scenario().Settle();
}

}  // namespace
}  // namespace orrery::simulation
