// Members that crash, forget the cluster, or are known to only some of the others.

#include <memory>

#include "orrery/base/marks.h"
#include "simulation/scenarios/scenario.h"

namespace orrery::simulation {
namespace {

// Regression: new members were not synced to disk. A machine that lost power soon after joining came back as
// a stranger. As both sides held data by then, the cluster refused it.
TEST(MembershipScenario, MemberThatLosesPowerRightAfterJoiningStaysAMember) {
  Options options = Scenario::Sizes();
  options.loops = 2;
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    Scenario s(options, seed);
    const size_t victim = s.home(0);
    EXPECT_EQ(s.Do(s.home(1), 'a', "SET", {"7"}), "+OK\r\n");
    s.cluster().CrashNode(victim, 0, 20'000);
    s.cluster().StartNode(victim);
    EXPECT_EQ(s.cluster().node(victim).control().members().size(), s.cluster().members().size());
    s.Settle();
    EXPECT_EQ(s.Do(victim, 'a', "GET"), "$1\r\n7\r\n");
  }
}

// Regression: the first founder asked the others for their placements while they were still newcomers. They
// never answered, and its clients waited for a second.
TEST(MembershipScenario, AllFoundersServeAtOnce) {
  Options options = Scenario::Sizes();
  options.nodes = 2;
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    const uint64_t before = Times("placements not compared in time");
    Scenario(options, seed).RunFor(1'500'000);
    EXPECT_EQ(Times("placements not compared in time"), before) << "seed " << seed;
  }
}

// Regression: a node crashed between the first write and the news of the founders. It came back with a lower
// weight, and listed the founders with that. Its list won, so slots changed their homes without a transfer.
TEST(MembershipScenario, WeightThatChangesAfterTheFirstWriteDoesNotChangeTheFounders) {
  Scenario s;
  const size_t victim = s.home(0), witness = s.home(1);
  const uint64_t ring = s.cluster().ring().Fingerprint();
  EXPECT_EQ(s.Do(victim, 'a', "SET", {"7"}), "+OK\r\n");
  ASSERT_FALSE(s.cluster().KnowsFounders(victim));
  s.cluster().CrashNode(victim, SIZE_MAX, 20'000);
  s.RunFor(1'000'000);
  s.cluster().node(victim).ConfigureWeight(0);
  s.cluster().StartNode(victim);
  s.Settle();
  EXPECT_EQ(s.cluster().node(witness).view().founders->Fingerprint(), ring);
  EXPECT_EQ(s.Do(victim, 'a', "GET"), "$1\r\n7\r\n");
}

uint64_t Forgotten() {
  return Times("member that has forgotten the cluster");
}

// Regression: a member came back with a disk image from before it had joined. It chose new tokens, as a
// newcomer does. So slots moved to nodes without their data, and the nodes with the data refused to take them
// back.
TEST(MembershipScenario, MemberThatForgotTheClusterKeepsItsPlaceInTheRing) {
  const uint64_t before = Forgotten();
  for (size_t node = 0; node < 5; ++node) {
    Scenario s;
    const uint64_t ring = s.cluster().ring().Fingerprint();
    EXPECT_EQ(s.Do(s.home(1), 'a', "SET", {"7"}), "+OK\r\n");
    s.RunFor(2'000'000);
    s.cluster().CrashNode(node, SIZE_MAX, 20'000);
    s.cluster().RestoreImage(node, s.cluster().first_image(node));
    s.RunFor(100'000);
    s.cluster().StartNode(node);
    s.Settle();
    EXPECT_EQ(s.cluster().ring().Fingerprint(), ring);
    EXPECT_EQ(s.Do(node, 'a', "GET"), "$1\r\n7\r\n");
  }
  EXPECT_GE(Forgotten(), before + 5);
}

// Regression: the fact that the cluster holds data was not synced to disk. A member without data of its own
// lost power and then accepted a stranger, so the other members had to accept it as well.
TEST(MembershipScenario, MemberThatLosesPowerStillKnowsThatTheClusterHoldsData) {
  Scenario s;
  const size_t victim = s.away(0);
  const size_t stranger = s.cluster().size() - 1;
  EXPECT_EQ(s.Do(s.home(0), 'a', "SET", {"7"}), "+OK\r\n");
  s.RunFor(3'000'000);
  s.cluster().CrashNode(victim, 0, 20'000);
  s.Isolate({victim, stranger});
  s.cluster().StartNode(victim);
  s.cluster().StartStranger(victim);
  s.RunFor(2'000'000);
  EXPECT_EQ(s.cluster().node(victim).control().members().Present().size(), 5);
  EXPECT_NE(s.cluster().node(stranger).control().last_refusal(), "");
  s.Settle();
}

Options Growing() {
  Options options = Scenario::Sizes();
  options.transfer = true;
  options.whole_ring = false;
  options.spares = 4;
  return options;
}

/// A node that has a single seed and is cut off from all other nodes when it starts.
class LonelyNewcomer {
 public:
  explicit LonelyNewcomer(const Options& options = Growing()) {
    for (uint64_t seed = 1;; ++seed) {
      scenario_ = std::make_unique<Scenario>(options, seed);
      EXPECT_EQ(scenario_->Do(scenario_->home(0), 'b', "INCR"), ":1\r\n");
      scenario_->RunFor(2'000'000);
      scenario_->Isolate({node()});
      EXPECT_TRUE(cluster().Join());
      if (cluster().node(node()).seeds().size() == 1) return;
      scenario_->Settle();
    }
  }
  Scenario& scenario() { return *scenario_; }
  Cluster& cluster() { return scenario_->cluster(); }
  size_t node() { return cluster().options().nodes; }
  size_t seed() { return *cluster().node(node()).seeds().begin(); }

 private:
  std::unique_ptr<Scenario> scenario_;
};

// Regression: after three seconds the newcomer served clients alone. As it then held data, the cluster
// refused it.
TEST(MembershipScenario, NewcomerThatReachesNoMemberServesNoClient) {
  LonelyNewcomer lonely;
  Scenario& s = lonely.scenario();
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(s.Do(lonely.node(), 'b', "INCR").substr(0, 12), "-CLUSTERDOWN");
    s.RunFor(5'000'000);
  }
  s.Settle();
  EXPECT_EQ(s.Do(lonely.node(), 'b', "INCR"), ":2\r\n");
}

// It cannot know that its seed holds no cluster, so it waits for CLUSTER MEET.
TEST(MembershipScenario, EmptyFounderThatRestartsWithASeedServesOnceItIsMet) {
  Options options = Growing();
  options.nodes = 1;
  Scenario s(options);
  s.cluster().CrashNode(0, SIZE_MAX, 20'000);
  ASSERT_TRUE(s.cluster().Join());
  s.cluster().CrashNode(1, SIZE_MAX, 20'000);
  for (size_t node = 0; node < 2; ++node) {
    s.cluster().node(node).seeds() = {1 - node};
    s.cluster().StartNode(node);
  }
  s.RunFor(1'500'000);
  EXPECT_TRUE(s.cluster().node(0).view().awaits_meeting);
  s.RunFor(10'000'000);
  EXPECT_EQ(s.Do(1, 'b', "INCR"), ":1\r\n");
}

// Regression: only one member knew the newcomer when that member was lost for good. The newcomer had accepted
// writes, and the cluster refused it because it accepts no node that already holds data.
TEST(MembershipScenario, NewcomerKnownOnlyToALostMemberIsAccepted) {
  const uint64_t before = Times("member that all others had forgotten");
  Options options = Growing();
  options.w = 1;
  options.r = 3;
  LonelyNewcomer lonely(options);
  Scenario& s = lonely.scenario();
  const size_t knows = lonely.seed();
  s.Isolate({lonely.node(), knows});
  lonely.scenario().Cut(lonely.node(), knows, false);
  s.RunFor(2'000'000);
  ASSERT_TRUE(lonely.cluster().Replace(knows, false));
  s.RunFor(2'000'000);
  EXPECT_EQ(s.Do(lonely.node(), 'a', "SET", {"7"}), "+OK\r\n");
  s.Settle();
  EXPECT_EQ(s.Do(s.home(0), 'a', "GET"), "$1\r\n7\r\n");
  EXPECT_GT(Times("member that all others had forgotten"), before);
}

// The lost member has acknowledged a write whose only other copy is a hint on the newcomer. The newcomer
// reaches the other members before they prune the lost member's incarnation, so they still accept the event.
TEST(MembershipScenario, HintOfAForgottenMemberArrivesBeforePruning) {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    Scenario s(Growing(), seed);
    const size_t lost = s.home(0), newcomer = s.cluster().options().nodes;
    EXPECT_EQ(s.Do(lost, 'b', "INCR"), ":1\r\n");
    s.RunFor(2'000'000);
    s.Isolate({lost, newcomer});
    s.RunFor(2'000'000);
    s.cluster().node(newcomer).seeds().insert(lost);
    ASSERT_TRUE(s.cluster().Join());
    s.RunFor(3'000'000);
    EXPECT_EQ(s.Do(lost, 'b', "INCR"), ":2\r\n");
    ASSERT_TRUE(s.cluster().Replace(lost, false));
    s.RunFor(3'000'000);
    s.Settle();
    EXPECT_EQ(s.Do(s.home(0), 'b', "GET"), "$1\r\n2\r\n");
  }
}

// Regression: a node came back with a disk image from when it was alone, and could not reach the others. It
// served alone and accepted a new node. Now there were two clusters with data, which refused each other.
TEST(MembershipScenario, ClustersWithTheSameFounderReunite) {
  const uint64_t before = Times("member that all others had forgotten");
  Options options = Growing();
  options.nodes = 3;
  options.r = options.w = 1;  // the settings of a single node
  Scenario s(options);
  const size_t newcomer = 3;
  EXPECT_EQ(s.Do(1, 'b', "INCR"), ":1\r\n");
  s.RunFor(3'000'000);
  s.Isolate({0, newcomer});
  s.cluster().CrashNode(0, SIZE_MAX, 20'000);
  s.cluster().RestoreImage(0, s.cluster().first_image(0));
  s.RunFor(100'000);
  s.cluster().StartNode(0);
  s.RunFor(2'000'000);
  EXPECT_EQ(s.Do(0, 'b', "INCR"), ":1\r\n");
  s.cluster().node(newcomer).seeds() = {0};
  s.cluster().node(0).seeds() = {newcomer};
  ASSERT_TRUE(s.cluster().Join());
  s.RunFor(1'000'000);
  EXPECT_EQ(s.Do(newcomer, 'b', "INCR"), ":2\r\n");
  EXPECT_EQ(s.Do(1, 'b', "INCR"), ":2\r\n");
  EXPECT_EQ(Times("member that all others had forgotten"), before);
  s.Settle();
  EXPECT_GT(Times("member that all others had forgotten"), before);
  for (size_t node = 0; node <= newcomer; ++node) EXPECT_EQ(s.Do(node, 'b', "GET"), "$1\r\n4\r\n");
}

}  // namespace
}  // namespace orrery::simulation
