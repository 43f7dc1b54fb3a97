// What a node does above its shards: connections, EXEC, the catalog, a failed disk, and the ways to end.

#include <gmock/gmock.h>

#include "simulation/scenarios/scenario.h"
#include "simulation/transactions/batches.h"

namespace orrery::simulation {
namespace {

using testing::StartsWith;

Options WithLoops() {
  Options options = Scenario::Sizes();
  options.loops = 3;
  return options;
}

std::string Ask(Scenario& s, size_t entry, Command command) {
  return s.Await(s.Send(entry, std::move(command)));
}

void AwaitEnd(Scenario& s, size_t node) {
  const uint64_t until_us = s.cluster().scheduler().now_us() + 60'000'000;
  while (s.cluster().node(node).up() && s.cluster().scheduler().now_us() < until_us) s.RunFor(1000);
  ASSERT_FALSE(s.cluster().node(node).up());
}

TEST(NodeScenario, ExecRepliesInTheOrderOfItsQueueOrNotAtAll) {
  Options options = WithLoops();
  options.kinds = "x";
  Scenario s(options);
  const Command increment = {"INCR", s.Key('x')};
  EXPECT_EQ(Ask(s, s.away(0), Multi({increment, {"ECHO", "hi"}, increment})),
            "*3\r\n:1\r\n$2\r\nhi\r\n:2\r\n");
  EXPECT_THAT(Ask(s, s.away(0), Multi({increment, {"INCR"}})), StartsWith("-EXECABORT"));
  EXPECT_EQ(s.Do(s.home(1), 'x', "INCR"), ":3\r\n");
  s.Settle();
}

TEST(NodeScenario, LoadedScriptReachesEveryLoopEvenOfANodeThatWasCutOff) {
  Scenario s(WithLoops());
  const std::string sha = scripting::Sha1Hex("return 7");
  const auto expect_everywhere = [&](size_t node) {
    // Connections take turns among the loops.
    for (size_t loop = 0; loop < 3; ++loop)
      EXPECT_EQ(Ask(s, node, {"SCRIPT", "EXISTS", sha}), "*1\r\n:1\r\n");
  };
  s.Isolate({4});
  s.RunFor(kNoticedUs);
  EXPECT_EQ(Ask(s, 0, {"SCRIPT", "LOAD", "return 7"}), "$40\r\n" + sha + "\r\n");
  for (size_t node = 0; node < 4; ++node) expect_everywhere(node);
  EXPECT_EQ(Ask(s, 4, {"SCRIPT", "EXISTS", sha}), "*1\r\n:0\r\n");
  s.Isolate({4}, false);
  s.RunFor(kNoticedUs);
  expect_everywhere(4);
  s.Settle();
}

TEST(NodeScenario, NodeWithAFailedDiskForwardsReadsAndStartsAgainByItself) {
  Scenario s(WithLoops());
  const size_t failed = s.home(0), other = s.home(1);
  SimNode& node = s.cluster().node(failed);
  EXPECT_EQ(s.Do(failed, 'b', "INCR"), ":1\r\n");
  node.disk().FailWrites(Status::IoError("simulated disk"));
  s.Do(failed, 'a', "SET", {"lost or not"});
  s.RunFor(200'000);  // much less than the failure detector needs
  EXPECT_EQ(s.Do(other, 'b', "INCR"), ":2\r\n");
  for (size_t loop = 0; loop < 3; ++loop) EXPECT_EQ(s.Do(failed, 'b', "GET"), "$1\r\n2\r\n");
  EXPECT_THAT(s.Do(failed, 'b', "INCR"), StartsWith("-MISCONF"));

  const uint64_t incarnation = node.incarnation();
  node.disk().FailWrites(Status::Ok());
  s.RunFor(kNoticedUs);
  EXPECT_GT(node.incarnation(), incarnation);
  EXPECT_EQ(s.Do(failed, 'b', "INCR"), ":3\r\n");
  s.Settle();
}

TEST(NodeScenario, NodeWithAFailedDiskLearnsWhyItsReadIsRefused) {
  Scenario s;
  s.RunFor(kNoticedUs);
  const size_t failed = s.home(0);
  s.cluster().node(failed).disk().FailWrites(Status::IoError("simulated disk"));
  s.Do(failed, 'a', "SET", {"lost or not"});
  s.Isolate({failed, s.home(1)});
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(failed, 'b', "GET"), "-CLUSTERDOWN not enough nodes to read\r\n");
  s.cluster().node(failed).disk().FailWrites(Status::Ok());
  s.Settle();
}

TEST(NodeScenario, ShutdownAnswersTheCommandsInFlight) {
  Scenario s(WithLoops());
  const size_t entry = s.away(0);
  s.cluster().network().SetSlow(s.home(0), entry, 300'000);
  const Call* call = s.Send(entry, 'b', "INCR");
  s.RunFor(1000);
  s.cluster().node(entry).Shutdown();
  EXPECT_EQ(s.Await(call), ":1\r\n");
  AwaitEnd(s, entry);
  s.Settle();
}

TEST(NodeScenario, PowerFailureAfterAShutdownLosesNothing) {
  Options options = WithLoops();
  options.shard.sync = replication::SyncPolicy::kNo;
  Scenario s(options);
  const std::vector<size_t> homes = {s.home(0), s.home(1), s.home(2)};
  EXPECT_EQ(s.Do(homes[0], 'b', "INCR"), ":1\r\n");
  s.RunFor(kNoticedUs);  // the first write changes the member entries, which are synced at once
  EXPECT_EQ(s.Do(homes[0], 'b', "INCR"), ":2\r\n");
  s.RunFor(100'000);
  for (const size_t home : homes) {
    ASSERT_GT(s.cluster().node(home).disk().unsynced_commits(), 0U);
    s.cluster().node(home).Shutdown();
  }
  for (const size_t home : homes) AwaitEnd(s, home);
  s.Settle();
  EXPECT_EQ(s.Do(homes[0], 'b', "GET"), "$1\r\n2\r\n");
}

TEST(NodeScenario, ResetIsRefusedToAMemberWithKeys) {
  Options options = WithLoops();
  options.transfer = true;
  options.whole_ring = false;
  Scenario s(options);
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":1\r\n");
  EXPECT_THAT(Ask(s, s.home(0), {"CLUSTER", "RESET"}), StartsWith("-ERR"));
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":2\r\n");
  s.Settle();
}

TEST(NodeScenario, ResetOfANodeThatHasLeftEndsIt) {
  Options options = WithLoops();
  options.transfer = true;
  options.whole_ring = false;
  Scenario s(options);
  const size_t leaver = s.home(0), stays = s.home(1);
  EXPECT_EQ(s.Do(leaver, 'b', "INCR"), ":1\r\n");
  s.RunFor(2'000'000);
  EXPECT_EQ(Ask(s, leaver, {"RING", "LEAVE"}), "+OK\r\n");
  s.RunFor(30'000'000);
  ASSERT_TRUE(s.cluster().node(leaver).HasLeft());
  EXPECT_THAT(s.Do(leaver, 'b', "INCR"), StartsWith("-CLUSTERDOWN"));
  EXPECT_EQ(Ask(s, leaver, {"CLUSTER", "RESET"}), "+OK\r\n");
  AwaitEnd(s, leaver);
  EXPECT_EQ(s.Do(stays, 'b', "INCR"), ":2\r\n");
}

}  // namespace
}  // namespace orrery::simulation
