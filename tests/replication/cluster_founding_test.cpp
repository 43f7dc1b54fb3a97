// When new nodes may found a cluster (docs/internals/cluster.md#founding-a-cluster).

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "replication/seed_net.h"

namespace orrery::replication {
namespace {

constexpr uint64_t kLongWaitUs = 10'000'000;
const std::vector<Seed> kThreeSeeds = SeedNet::SeedsOf({1, 2, 3});
const std::vector<Seed> kGroupSeed = {{"group", 7000, 17000}};

TEST(FoundingTest, SeedsThatStartTogetherServeAtOnce) {
  SeedNet net(3, kThreeSeeds);
  net.Start({1, 2, 3});
  net.Run(kHeartbeatUs);
  EXPECT_TRUE(net.AreOneCluster({1, 2, 3}));
  for (size_t node : {1, 2, 3}) {
    for (const ClusterViewPtr& view : net.node(node).views) EXPECT_EQ(view->WhyNothingIsServed(), nullptr);
  }
}

TEST(FoundingTest, FoundersFitTheirTokensToEachOther) {
  SeedNet net(5, SeedNet::SeedsOf({1, 2, 3, 4, 5}));
  net.Found({1, 2, 3, 4, 5});
  std::vector<ring::RingMember> earlier = RingMembersOf(net.control(1).members());
  const ring::RingMember last = earlier.back();
  earlier.pop_back();
  EXPECT_NE(last.token_seed, 0u);
  EXPECT_EQ(last.token_seed, ring::ChooseTokenSeed(earlier, last, 3));
}

// Regression: after three seconds it served alone, and the others refused it for good.
TEST(FoundingTest, SeedThatHasLostItsDiskWaitsForItsCluster) {
  CheckRule("founded-without-all-seeds", [] {
    SeedNet net(3, kThreeSeeds);
    net.Found({1, 2, 3});
    net.Stop({2, 3});
    net.Empty({1});
    net.Start({1});
    net.Run(kLongWaitUs);
    EXPECT_TRUE(Says(net.Refusal(1), "No answer from 10.0.0.2:7000, 10.0.0.3:7000.")) << net.Refusal(1);
    ASSERT_EQ(net.node(1).warned.size(), 1u);
    EXPECT_TRUE(Says(net.node(1).warned[0], "CONFIG SET expected-founders"));
    net.Start({2});
    net.Run(3'000'000);
    EXPECT_TRUE(net.AreOneCluster({1, 2})) << "one member is enough";
  });
}

TEST(FoundingTest, TwoEmptiedSeedsOfThreeWaitForTheThird) {
  CheckRule("founded-without-all-seeds", [] {
    SeedNet net(3, kThreeSeeds);
    net.Start({1, 2, 3});
    net.Run(2'000'000);
    net.Stop({3});
    net.Empty({1, 2});
    net.Start({1, 2});
    net.Run(kLongWaitUs);
    for (size_t node : {1, 2}) EXPECT_TRUE(Says(net.Refusal(node), "No answer from 10.0.0.3:7000."));
    net.Start({3});
    net.Run(4'000'000);
    EXPECT_TRUE(net.AreOneCluster({1, 2, 3}));
    for (size_t node : {1, 2}) {
      for (const std::string& line : net.node(node).logged) EXPECT_FALSE(Says(line, "founding"));
    }
  });
}

TEST(FoundingTest, NoSideOfAPartitionFoundsACluster) {
  CheckRule("absent-founders-count", [] {
    SeedNet net(3, kThreeSeeds);
    net.Start({1, 2, 3});
    for (size_t cut_off : {1, 2, 3}) {
      net.Partition({cut_off});
      net.Run(kLongWaitUs);
      for (size_t node : {1, 2, 3}) {
        EXPECT_TRUE(Says(net.Refusal(node), "No answer from")) << node << " without " << cut_off;
      }
    }
    net.Partition({});
    net.Run(2'000'000);
    EXPECT_TRUE(net.AreOneCluster({1, 2, 3}));
  });
}

TEST(FoundingTest, OperatorMayDoWithoutASeedThatNeverComes) {
  SeedNet net(3, kThreeSeeds);
  net.Start({1, 2});
  net.Run(kLongWaitUs);
  net.control(2).SetExpectedFounders(1);
  net.Run(2'000'000);
  EXPECT_TRUE(net.AreOneCluster({1, 2}));
}

TEST(FoundingTest, NodesThatJoinDoNotStandInForMissingSeeds) {
  CheckRule("joiners-replace-seeds", [] {
    SeedNet net(4, kThreeSeeds, 2);
    net.Start({1, 4});
    net.Run(kLongWaitUs);
    EXPECT_FALSE(net.Serves(1));
    EXPECT_EQ(net.Refusal(4), kAwaitsMeetingText);
    net.Start({2});
    net.Run(3'000'000);
    EXPECT_TRUE(net.AreOneCluster({1, 2, 4}));
  });
}

// The new node has all that its own settings ask for. The emptied seed knows better.
TEST(FoundingTest, EveryFounderMustAgree) {
  CheckRule("objections-ignored", [] {
    SeedNet net(4, kThreeSeeds);
    net.node(4).options.seeds = SeedNet::SeedsOf({1, 4});
    net.Start({1, 4});
    net.Run(kLongWaitUs);
    EXPECT_FALSE(net.Serves(1));
    EXPECT_TRUE(Says(net.Refusal(4), "Other founders are not ready")) << net.Refusal(4);
  });
}

TEST(FoundingTest, NodeThatWasTakenOutOfAClusterIsNoFounder) {
  SeedNet net(2, SeedNet::SeedsOf({1, 2}));
  net.node(2).options.seeds.clear();
  net.node(2).options.awaits_meeting = true;
  net.Start({1, 2});
  net.Run(kLongWaitUs);
  EXPECT_FALSE(net.Serves(1) || net.Serves(2));
}

TEST(FoundingTest, NewcomersOfEarlierReleasesCountWithoutAVote) {
  SeedNet net(2, SeedNet::SeedsOf({1, 2}));
  net.node(2).options.seeds = SeedNet::SeedsOf({1});
  net.loses = [](const ControlNet::Sent& sent) {
    return sent.bytes[0] == static_cast<char>(ControlKind::kVote);
  };
  net.Found({1, 2});
}

TEST(FoundingTest, OnlySeedFoundsAlone) {
  for (const char* host : {"10.0.0.1", "localhost", "machine"}) {
    SeedNet net(1, {{host, 7000, 17000}});
    net.node(1).options.machine_name = "machine";
    net.names[host] = {"10.0.0.1", "::1"};
    net.Found({1});
    EXPECT_TRUE(net.control(1).SeedsToDial().empty()) << host;
    for (const ClusterViewPtr& view : net.node(1).views) EXPECT_EQ(view->WhyNothingIsServed(), nullptr);
  }
}

void OnlySeedLosesItsDisk() {
  SeedNet net(3, SeedNet::SeedsOf({1}));
  net.Found({1, 2, 3});
  net.Empty({1});
  net.Partition({1});
  net.Start({1});
  net.Run(2'000'000);
  net.node(1).has_data = net.Serves(1);
  net.Partition({});
  net.Run(3'000'000);
  EXPECT_TRUE(net.AreOneCluster({1, 2, 3}));
}

TEST(FoundingTest, MembersFindTheirOnlySeedWhenItHasLostItsDisk) {
  CheckRule("seeds-dialled-once", OnlySeedLosesItsDisk);
  CheckRule("founded-without-patience", OnlySeedLosesItsDisk);
}

TEST(FoundingTest, MembersLeaveTheAddressOfARemovedSeedAlone) {
  SeedNet net(4, SeedNet::SeedsOf({1, 2, 3, 4}));
  net.Found({1, 2, 3, 4});
  net.Stop({4});
  net.Run(2'000'000);
  EXPECT_EQ(net.control(1).SeedsToDial().size(), 1u);
  ASSERT_TRUE(net.control(1).Remove(net.node(4).id).ok());
  EXPECT_TRUE(net.control(1).SeedsToDial().empty());
}

TEST(FoundingTest, OnlySeedWaitsForTheExpectedFounders) {
  SeedNet net(3, SeedNet::SeedsOf({1}), 3);
  net.Start({1, 2});
  net.Run(kLongWaitUs);
  EXPECT_TRUE(Says(net.Refusal(1), "Only 2 of 3 founders are here")) << net.Refusal(1);
  net.Start({3});
  net.Run(4'000'000);
  EXPECT_TRUE(net.AreOneCluster({1, 2, 3}));
}

TEST(FoundingTest, AddressesOfANameAppearOneByOne) {
  CheckRule("first-address-of-a-name-founds", [] {
    SeedNet net(3, kGroupSeed);
    for (size_t node : {1, 2, 3}) {
      EXPECT_FALSE(net.Serves(1));
      net.Start({node});
      net.Run(4'000'000);
      net.names["group"].insert(SeedNet::HostOf(node));
      net.Run(4'000'000);
    }
    EXPECT_TRUE(net.AreOneCluster({1, 2, 3}));
  });
}

TEST(FoundingTest, EveryAddressOfANameIsASeed) {
  CheckRule("one-address-per-seed", [] {
    SeedNet net(4, kGroupSeed);
    net.names["group"] = {"10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.4", "fd00::1"};
    net.Start({1, 2, 3});
    net.Run(kLongWaitUs);
    EXPECT_TRUE(Says(net.Refusal(1), "No answer from 10.0.0.4:7000.")) << net.Refusal(1);
    net.Start({4});
    net.Run(4'000'000);
    EXPECT_TRUE(net.AreOneCluster({1, 2, 3, 4}));
  });
}

TEST(FoundingTest, NameWithoutAnAddressIsAMissingSeed) {
  SeedNet net(2, {{"one", 7000, 17000}, {"two", 7000, 17000}});
  net.names["one"] = {"10.0.0.1"};
  net.Start({1});
  net.Run(kLongWaitUs);
  EXPECT_TRUE(Says(net.Refusal(1), "No answer from two:7000.")) << net.Refusal(1);
  net.names["two"] = {"10.0.0.2"};
  net.Found({2});
  EXPECT_TRUE(net.AreOneCluster({1, 2}));
}

/// Starts, stops, empties and cuts off machines at random. Clients write wherever a node serves. A disk is
/// lost only before the first write, or if another one has data.
void StirFounders(SeedNet* net, runtime::Random* random) {
  const size_t machine = 1 + random->Below(net->size());
  size_t with_data = 0;
  for (size_t i = 1; i <= net->size(); ++i) with_data += net->node(i).has_data;
  const uint64_t dice = random->Below(8);
  if (dice == 0) net->Stop({machine});
  if (dice == 1 && (with_data > 1 || !net->node(machine).has_data)) net->Empty({machine});
  if (dice == 2) net->Partition({machine});
  if (dice == 3) net->Partition({});
  if (dice > 3) net->Start({machine});
  for (uint64_t steps = random->Below(4) == 0 ? 40 : random->Below(4); steps > 0; --steps) {
    net->Run(kHeartbeatUs);
    for (size_t i = 1; i <= net->size(); ++i) net->node(i).has_data |= net->Serves(i);
  }
}

TEST(FoundingTest, RandomStartsAndLostDisksLeaveOneCluster) {
  CheckRule("founded-without-all-seeds", [] {
    for (uint64_t seed = 1; seed <= 20 && !HasFailure(); ++seed) {
      runtime::SeededRandom random(seed);
      SeedNet net(3, kThreeSeeds);
      for (int step = 0; step < 25; ++step) StirFounders(&net, &random);
      net.Partition({});
      net.Start({1, 2, 3});
      net.Run(kLongWaitUs);
      EXPECT_TRUE(net.AreOneCluster({1, 2, 3})) << "seed " << seed;
    }
  });
}

}  // namespace
}  // namespace orrery::replication
