// Nodes that join and leave while the cluster holds data, and the bugs found on the way.

#include <algorithm>

#include "orrery/base/marks.h"
#include "simulation/scenarios/scenario.h"

namespace orrery::simulation {
namespace {

size_t JoinOne(Scenario* s) {
  EXPECT_TRUE(s->cluster().Join());
  return s->cluster().members().back();
}

size_t MembersKnownTo(Scenario* s, size_t node) {
  return s->cluster().node(node).view().members.size();
}

// Runs until the node knows the founders. Before that it is not a member.
void LetJoin(Scenario* s, size_t node) {
  for (int i = 0; i < 1000 && !s->cluster().KnowsFounders(node); ++i) s->RunFor(5'000);
  EXPECT_TRUE(s->cluster().KnowsFounders(node));
}

TEST(TransferScenario, ClusterGrowsFromOneNodeToFourWithoutLoss) {
  Scenario s(Scenario::GrowingFrom(1));
  for (int i = 1; i <= 4; ++i) {
    EXPECT_EQ(s.Do(0, 'b', "INCR"), ":" + std::to_string(i) + "\r\n");
    s.RunFor(2'000'000);
    if (i < 4) LetJoin(&s, JoinOne(&s));
  }
  s.Settle();
  EXPECT_EQ(s.cluster().Homes(s.slot()).size(), 3);
  for (size_t node : s.cluster().members()) EXPECT_EQ(s.Do(node, 'b', "GET"), "$1\r\n4\r\n");
}

// Regression: only the incarnation that had made the copy knew that it must drop it.
TEST(TransferScenario, CopyOfATransferThatEndsWithARestartIsDropped) {
  Scenario s;
  const size_t target = s.away(0);
  EXPECT_EQ(s.Do(s.home(0), 'a', "SET", {"7"}), "+OK\r\n");
  s.RunFor(3'000'000);
  const auto shard = [&]() -> const auto& { return s.cluster().node(target).ShardOf(s.slot()); };
  const auto rows = [&] {
    const auto* replica = shard().slots().Find(s.slot());
    return replica == nullptr ? 0 : replica->row_count();
  };
  s.cluster().node(target).SetWeight(50);
  for (int i = 0; i < 100'000 && rows() == 0; ++i) s.RunFor(100);
  ASSERT_EQ(rows(), 1U);
  s.cluster().CrashNode(target, SIZE_MAX, 1);
  s.RunFor(1'000'000);
  s.cluster().node(target).ConfigureWeight(1);
  s.cluster().StartNode(target);
  s.Settle();
  EXPECT_FALSE(shard().context().placements.HasRecords(s.slot()));
  EXPECT_EQ(rows(), 0U);
}

// The source stops just before it gives the placement, and the target loses interest meanwhile. The source
// then confirms that the copy is spare, and gives the placement in the same frame. Few attempts hit
// that moment.
TEST(TransferScenario, TargetThatHasDroppedItsCopyGetsThePlacementAfterAll) {
  Options options = Scenario::GrowingFrom(1);
  options.n = 2;
  options.batching = 1;
  bool has_happened = false;
  for (uint64_t attempt = 0; attempt < 300 && !has_happened; ++attempt) {
    Scenario s(options, 1 + attempt / 5);
    s.cluster().node(0).SetWeight(50);
    EXPECT_EQ(s.Do(0, 'a', "SET", {"7"}), "+OK\r\n");
    s.RunFor(3'000'000);
    const size_t first = JoinOne(&s), second = JoinOne(&s);
    s.RunUntilTraced("event s" + std::to_string(s.slot()));
    s.RunFor(attempt % 5 * 50'000);
    const auto shard = [&](size_t node) -> const auto& { return s.cluster().node(node).ShardOf(s.slot()); };
    const size_t target = shard(first).context().taking.Contains(s.slot()) ? first : second;
    s.cluster().PauseNode(0);
    s.cluster().node(target).SetWeight(0);
    s.RunFor(1'000'000);
    s.cluster().ResumeNode(0);
    s.RunFor(5'000);
    has_happened = shard(target).stats().slots_dropped > 0 && shard(target).context().IsHome(s.slot());
    s.Settle();
    EXPECT_EQ(s.Do(target, 'a', "GET"), "$1\r\n7\r\n");
  }
  EXPECT_TRUE(has_happened);
}

// A single node's write needs one copy. When the slot gets a second placement, replies that depend on that
// write need both copies. Here the link to the second node is slow.
TEST(TransferScenario, OldEventsNeedTwoCopiesWhenTheSlotGetsASecondPlacement) {
  Scenario s(Scenario::GrowingFrom(1));
  EXPECT_EQ(s.Do(0, 'b', "INCR"), ":1\r\n");
  s.RunFor(2'000'000);
  const uint64_t counted = Times("a slot with more placements needs more copies of what it has");
  const size_t newcomer = JoinOne(&s);
  s.cluster().network().SetSlow(0, newcomer, 300'000);
  for (int i = 0; i < 4000 && s.cluster().Homes(s.slot()).size() < 2; ++i) {
    s.Send(0, 'b', "INCR");
    s.RunFor(500);
    s.Send(0, 'b', "GET");
    s.RunFor(500);
  }
  EXPECT_EQ(s.cluster().Homes(s.slot()).size(), 2u);
  const Call* get = s.Send(0, 'b', "GET");
  s.RunFor(1'000'000);
  EXPECT_TRUE(Scenario::Seen(*get).starts_with('$')) << Scenario::Seen(*get);
  EXPECT_GT(Times("a slot with more placements needs more copies of what it has"), counted);
  s.Settle();
}

// Regression: the source forgot the events that were waiting in its lane, and sent them all again.
TEST(TransferScenario, NewHomeOnASlowLinkGetsEachLongEventOnce) {
  Options options = Scenario::GrowingFrom(1);
  options.shard.pieces = {.whole_bytes_max = 1000, .piece_bytes = 100, .unacknowledged_max = 2};
  Scenario s(options);
  for (int i = 0; i < 4; ++i) EXPECT_EQ(s.Do(0, 'a', "SET", {std::string(5000, 'v')}), "+OK\r\n");
  const size_t newcomer = JoinOne(&s);
  s.cluster().network().SetSlow(0, newcomer, 20'000);
  s.RunFor(3 * kNoticedUs);
  EXPECT_EQ(s.cluster().Homes(s.slot()).size(), 2u);
  EXPECT_EQ(s.cluster().node(newcomer).ShardOf(s.slot()).stats().events_duplicate, 0u);
  s.Settle();
}

// A leaving node hands over its data and also its role as the coordinator.
TEST(TransferScenario, CountContinuesAfterTheCoordinatorHasLeft) {
  Scenario s(Scenario::GrowingFrom(5));
  const size_t leaver = s.home(0);
  EXPECT_EQ(s.Do(leaver, 'b', "INCR"), ":1\r\n");
  s.RunFor(2'000'000);
  s.cluster().Leave(leaver);
  for (int i = 2; i <= 20; ++i) {
    EXPECT_EQ(s.Do(s.cluster().members()[static_cast<size_t>(i) % 4], 'b', "INCR"),
              ":" + std::to_string(i) + "\r\n");
    s.RunFor(200'000);
  }
  s.Settle();
  EXPECT_FALSE(s.cluster().IsMember(leaver));
}

// Regression: the owner of the first placement died before it could give it to the newcomer. The ring already
// listed the newcomer as a home, so it was not a fallback. Two nodes were up, but writes that need two copies
// were refused.
TEST(TransferScenario, NewcomerWithoutAPlacementIsAFallbackForADeadHome) {
  Scenario s(Scenario::GrowingFrom(2));
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":1\r\n");
  s.RunFor(2'000'000);
  const size_t survivor = s.home(1);
  s.cluster().CrashNode(s.home(0), SIZE_MAX, 1000);
  s.RunFor(2'000'000);
  const size_t newcomer = JoinOne(&s);
  s.RunFor(5'000'000);
  EXPECT_EQ(MembersKnownTo(&s, survivor), 3);
  EXPECT_EQ(s.Do(survivor, 'b', "INCR"), ":2\r\n");
  EXPECT_EQ(s.Do(newcomer, 'b', "GET"), "$1\r\n2\r\n");
  s.Settle();
}

// Regression: a newcomer knew only one member and mistook the other homes for removed nodes. It ran a blind
// write itself and acknowledged it, but no home had the event.
TEST(TransferScenario, WritesThroughANewcomerWaitUntilItReachesAHome) {
  Options options = Scenario::GrowingFrom(5);
  options.w = 1;
  options.r = 3;
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    Scenario s(options, seed);
    EXPECT_EQ(s.Do(s.home(0), 'a', "SET", {"old"}), "+OK\r\n");
    s.RunFor(2'000'000);
    const size_t newcomer = JoinOne(&s);
    // without seeds it would found a cluster of its own
    if (s.cluster().node(newcomer).seeds().empty()) continue;
    EXPECT_EQ(s.Do(newcomer, 'a', "SET", {"new"}), "+OK\r\n");
    EXPECT_EQ(s.Do(s.home(0), 'a', "GET"), "$3\r\nnew\r\n");
    s.Settle();
  }
}

// Regression: a node started to leave before all others knew that the cluster holds data. Members that
// learned it later saw no further change of the ring, and never took over the node's placements.
TEST(TransferScenario, NodeCanLeaveRightAfterTheFirstWrite) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    Options options = Scenario::GrowingFrom(4);
    options.w = 1;
    Scenario s(options, seed);
    const Call* set = s.Send(s.home(0), 'a', "SET", {"v"});
    s.cluster().Leave(s.home(1));
    s.Settle();
    EXPECT_EQ(Scenario::Seen(*set), "+OK\r\n");
    EXPECT_EQ(s.cluster().members().size(), 3u);
  }
}

// Each of the two agreed to leave before it knew about the other. They keep the last placements and serve
// until a new node can take them.
TEST(TransferScenario, TwoNodesThatLeaveAtOnceServeUntilANodeIsAdded) {
  Scenario s(Scenario::GrowingFrom(4));
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":1\r\n");
  s.RunFor(2'000'000);
  const std::vector<size_t> leavers = {s.home(1), s.home(2)};
  for (size_t node : leavers) {
    s.cluster().node(node).Run(0, [&] { EXPECT_TRUE(s.cluster().node(node).control().Leave().ok()); });
  }
  s.RunFor(20'000'000);
  EXPECT_EQ(s.cluster().Homes(s.slot()).size(), 3);
  EXPECT_TRUE(!s.cluster().node(leavers[0]).HasLeft() || !s.cluster().node(leavers[1]).HasLeft());
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":2\r\n");
  LetJoin(&s, JoinOne(&s));
  s.RunFor(20'000'000);
  for (size_t node : leavers) EXPECT_TRUE(s.cluster().node(node).HasLeft());
  for (const NodeId home : s.cluster().Homes(s.slot())) {
    const size_t node = s.cluster().IndexOf(home);
    EXPECT_EQ(std::count(leavers.begin(), leavers.end(), node), 0);
    EXPECT_EQ(s.Do(node, 'b', "GET"), "$1\r\n2\r\n");
  }
}

// Regression: a newcomer did not know some owners yet and mistook them for removed nodes. So it claimed all
// their placements at once.
TEST(TransferScenario, NewcomerIsGivenPlacementsAndClaimsNone) {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    Scenario s(Scenario::GrowingFrom(5), seed);
    EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":1\r\n");
    s.RunFor(2'000'000);
    const uint64_t claimed = Times("the placement of a removed node is claimed");
    const size_t newcomer = JoinOne(&s);
    LetJoin(&s, newcomer);
    s.Settle();
    EXPECT_EQ(Times("the placement of a removed node is claimed"), claimed);
    EXPECT_EQ(s.Do(newcomer, 'b', "INCR"), ":2\r\n");
  }
}

// Regression: the member with the data contacted an empty newcomer first. The newcomer refused it because it
// held data, and the two never joined.
TEST(TransferScenario, EmptyNewcomerJoinsAMemberThatHasData) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    Scenario s(Scenario::GrowingFrom(3), seed);
    EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":1\r\n");
    s.RunFor(2'000'000);
    const size_t newcomer = JoinOne(&s);
    LetJoin(&s, newcomer);
    s.RunFor(1'000'000);
    EXPECT_EQ(MembersKnownTo(&s, newcomer), 4);
    EXPECT_EQ(s.cluster().node(newcomer).control().last_refusal(), "");
    s.Settle();
  }
}

// Regression: a newcomer was given a placement before another home had a link to it. That home skipped the
// newcomer and coordinated itself, so there were two coordinators without any failure.
TEST(TransferScenario, NewcomerTakesNoPlacementBeforeTheOtherHomesReachIt) {
  size_t placed = 0;
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    Scenario s(Scenario::GrowingFrom(3), seed);
    EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":1\r\n");
    s.RunFor(2'000'000);
    const std::vector<NodeId> homes = s.cluster().Homes(s.slot());
    const size_t newcomer = JoinOne(&s);
    for (NodeId home : homes)
      s.cluster().SetBlocked(s.cluster().IndexOf(home), newcomer, home == homes[1] || home == homes[2]);
    s.RunFor(1'200'000);
    const std::vector<NodeId> now = s.cluster().Homes(s.slot());
    EXPECT_EQ(std::count(now.begin(), now.end(), s.cluster().node(newcomer).id()), 0);
    s.Settle();
    const std::vector<NodeId> then = s.cluster().Homes(s.slot());
    placed += static_cast<size_t>(std::count(then.begin(), then.end(), s.cluster().node(newcomer).id()));
  }
  EXPECT_GT(placed, 0);
}

// Regression: the reply to a node with more loops was dropped if the sender had no link to it yet, and the
// client never got it.
TEST(TransferScenario, NewcomerWithMoreLoopsGetsItsReplies) {
  Options options = Scenario::GrowingFrom(3);
  options.loops = 3;
  options.loops_vary = true;
  const uint64_t before = Times("answer waited for a link to who asked");
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    Scenario s(options, seed);
    EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":1\r\n");
    s.RunFor(2'000'000);
    const size_t newcomer = JoinOne(&s);
    LetJoin(&s, newcomer);
    EXPECT_EQ(s.Do(newcomer, 'b', "INCR"), ":2\r\n");
  }
  EXPECT_GT(Times("answer waited for a link to who asked"), before);
}

// Regression: if the first placement changed its owner after a node had been removed, the removed node's
// incarnations were never pruned.
TEST(TransferScenario, IncarnationsOfAReplacedNodeArePrunedByTheNextOwner) {
  for (size_t i = 0; i < 3; ++i) {
    Scenario s(Scenario::GrowingFrom(4));
    EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":1\r\n");
    s.RunFor(3'000'000);
    EXPECT_TRUE(s.cluster().Replace(s.home(i), false));
    s.RunFor(8'000'000);
    s.Settle();
    EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":2\r\n");
  }
}

// Regression in the checker: a node that claimed a placement applied its own hint of a deletion after the
// turn's commit. The deleted row was not there, so no row changed, and the checker reported a backlog that
// had not been trimmed.
TEST(TransferScenario, ClaimThatBeginsWithAHintedDeletionTrimsItsBacklogInTime) {
  Options options = Scenario::GrowingFrom(4);
  options.shard.backlog_bytes_max = 1;
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    Scenario s(options, seed);
    EXPECT_EQ(s.Do(s.home(0), 'a', "SET", {"v"}), "+OK\r\n");
    s.RunFor(3'000'000);
    const size_t lost = s.home(0);
    s.cluster().CrashNode(lost, SIZE_MAX, 60'000'000);
    s.RunFor(2'000'000);
    EXPECT_EQ(s.Do(s.home(1), 'a', "DEL"), ":1\r\n");
    const uint64_t claimed = Times("the placement of a removed node is claimed");
    EXPECT_TRUE(s.cluster().Replace(lost, false));
    s.RunFor(10'000'000);
    EXPECT_GT(Times("the placement of a removed node is claimed"), claimed);
    s.Settle();
    EXPECT_EQ(s.Do(s.home(0), 'a', "GET"), "$-1\r\n");
  }
}

// The source leaves. The next owner of its placement crashes right after it became the owner, before it
// learns that. It loses the rows that it has copied.
size_t StopTheTaker(Scenario* s, size_t transfer_source) {
  const std::vector<size_t> takers = {s->away(0), s->away(1)};
  for (const size_t taker : takers) s->cluster().node(taker).StallSyncs(true);
  s->cluster().Leave(transfer_source);
  SimNode& node = s->cluster().node(transfer_source);
  const replication::OwnershipTable& placements = node.ShardOf(s->slot()).context().placements;
  while (!placements.HasPending(s->slot()) && s->cluster().Step()) continue;
  const size_t transfer_target = s->cluster().IndexOf(placements.Owners(s->slot())[0]);
  EXPECT_NE(transfer_target, transfer_source);
  s->cluster().CrashNode(transfer_target, 0, 1000);
  for (const size_t taker : takers) s->cluster().node(taker).StallSyncs(false);
  return transfer_target;
}

// The last acknowledged event of home(0) is only in a hint on away(0) when the machine is lost for good.
// away(0) reaches no home, and the new owner of the placement learns about the hint late. It must serve the
// acknowledged value anyway.
TEST(TransferScenario, NewOwnerOfALostNodesPlacementHasWhatOnlyAHintHad) {
  size_t told = 0;
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    Scenario s(Scenario::GrowingFrom(5), seed);
    const size_t lost = s.home(0), keeper = s.away(0);
    const std::vector<size_t> others = {s.home(1), s.home(2)};
    EXPECT_EQ(s.Do(lost, 'b', "INCR"), ":1\r\n");
    s.RunFor(3'000'000);
    s.Isolate({lost, keeper});
    s.RunFor(2'000'000);
    EXPECT_EQ(s.Do(lost, 'b', "INCR"), ":2\r\n");
    EXPECT_TRUE(s.cluster().Replace(lost, false));
    s.Isolate({lost, keeper}, false);
    for (const size_t home : others) s.Cut(keeper, home);
    for (const size_t member : s.cluster().members()) s.cluster().network().SetSlow(keeper, member, 700'000);
    const NodeId lost_id = s.cluster().node(lost).id();
    const auto owner = [&] { return s.cluster().Homes(s.slot())[0]; };
    for (int i = 0; i < 1000 && owner() == lost_id; ++i) s.RunFor(1'000);
    const size_t transfer_target = s.cluster().IndexOf(owner());
    if (transfer_target == lost) continue;  // away(0) itself would get the placement but reaches no home
    ++told;
    EXPECT_EQ(s.Do(transfer_target, 'b', "GET"), "$1\r\n2\r\n") << "seed " << seed;
    s.Settle();
  }
  EXPECT_GT(told, 0u);
}

// The new owner crashes before it has any row, and later all other homes crash. The source must still have
// its rows.
TEST(TransferScenario, SourceKeepsItsRowsUntilTheTargetIsInService) {
  Scenario s(Scenario::GrowingFrom(5));
  const size_t transfer_source = s.home(0);
  const std::vector<size_t> others = {s.home(1), s.home(2)};
  EXPECT_EQ(s.Do(transfer_source, 'b', "INCR"), ":1\r\n");
  s.RunFor(3'000'000);
  const size_t transfer_target = StopTheTaker(&s, transfer_source);
  s.RunFor(10'000'000);
  for (const size_t home : others) s.cluster().CrashNode(home, SIZE_MAX, 1000);
  s.cluster().StartNode(transfer_target);
  s.RunFor(10'000'000);
  EXPECT_EQ(s.Do(transfer_target, 'b', "GET"), "$1\r\n1\r\n");
  s.Settle();
  EXPECT_EQ(s.Do(transfer_target, 'b', "INCR"), ":2\r\n");
}

// The new owner crashes before it has any row. After its restart it learns only the source's final clock, and
// gets the missing events later. It must not serve before that (checker: transferred).
TEST(TransferScenario, RestartedTargetServesOnlyWithEverythingThatTheSourceHad) {
  Options options = Scenario::GrowingFrom(5);
  options.shard.anti_entropy_interval_us = 60'000'000;
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    Scenario s(options, seed);
    const size_t transfer_source = s.home(0);
    EXPECT_EQ(s.Do(transfer_source, 'b', "INCR"), ":1\r\n");
    s.RunFor(3'000'000);
    const size_t transfer_target = StopTheTaker(&s, transfer_source);
    s.RunFor(3'000'000);
    for (const size_t home : {s.home(1), s.home(2)}) s.Cut(home, transfer_target);
    s.cluster().network().SetSlow(transfer_target, transfer_source, 600'000);  // slower than a sync
    s.cluster().StartNode(transfer_target);
    s.RunFor(5'000'000);
    s.Isolate({transfer_target}, false);
    s.RunFor(2'000'000);
    EXPECT_EQ(s.Do(transfer_target, 'b', "INCR"), ":2\r\n");
    s.Settle();
  }
}

// A node is removed while it is down. It comes back with all its data but must not serve.
TEST(TransferScenario, RemovedNodeThatComesBackServesNothing) {
  Scenario s(Scenario::GrowingFrom(4));
  const size_t removed = s.home(0);
  EXPECT_EQ(s.Do(removed, 'b', "INCR"), ":1\r\n");
  s.RunFor(3'000'000);
  EXPECT_TRUE(s.cluster().Replace(removed, true));
  s.RunFor(15'000'000);
  EXPECT_TRUE(s.cluster().node(removed).up());
  EXPECT_EQ(s.Do(removed, 'b', "INCR"), "-CLUSTERDOWN this node was removed from the cluster\r\n");
  s.Settle();
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":2\r\n");
}

// Regression: two clusters that both hold data are linked for a moment, until one refuses the other. The
// ownership records that arrived before the refusal had higher versions and replaced the cluster's own.
TEST(TransferScenario, PlacementsOfAnotherClusterAreIgnored) {
  Scenario s(Scenario::GrowingFrom(3));
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":1\r\n");
  s.RunFor(2'000'000);
  const std::vector<NodeId> homes = s.cluster().Homes(s.slot());
  const NodeId stranger{0x5757};
  replication::OwnershipMessage theirs;
  for (uint8_t index = 0; index < static_cast<uint8_t>(homes.size()); ++index) {
    theirs.records.push_back({s.slot(), index, {9, stranger, true, NodeId{0x5858}}});
  }
  for (size_t node : s.cluster().members()) {
    SimNode& hearer = s.cluster().node(node);
    const size_t loop = s.slot() % hearer.loops();
    hearer.Run(loop, [&] { hearer.ShardOf(s.slot()).OnMessage(stranger, theirs); });
  }
  s.RunFor(2'000'000);
  ASSERT_EQ(s.cluster().Homes(s.slot()), homes);
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":2\r\n");
  s.Settle();
}

// Regression: a node came back with a disk image from when it was alone. It believed that one copy was
// enough, and served outdated data without asking the others.
TEST(TransferScenario, NodeWithADiskFromWhenItWasAloneAsksTheOthersFirst) {
  Scenario s(Scenario::GrowingFrom(1));
  EXPECT_EQ(s.Do(0, 'b', "INCR"), ":1\r\n");
  s.RunFor(2'000'000);
  const auto image = s.cluster().node(0).disk().CopyImage();
  for (int i = 0; i < 3; ++i) LetJoin(&s, JoinOne(&s));
  s.RunFor(10'000'000);
  EXPECT_EQ(s.Do(1, 'b', "INCR"), ":2\r\n");
  s.cluster().CrashNode(0, SIZE_MAX, 20'000);
  s.cluster().RestoreImage(0, *image);
  s.RunFor(2'000'000);
  s.cluster().StartNode(0);
  EXPECT_EQ(s.Do(0, 'b', "INCR"), ":3\r\n");
  s.Settle();
}

// The target lacks more data than can be sent while clients wait. So the data is sent first, and the
// placement is given afterwards.
TEST(TransferScenario, PlacementOfABusySlotIsGivenWhenTheTargetHasAlmostEverything) {
  Scenario s(Scenario::GrowingFrom(5));
  const size_t transfer_source = s.home(0);
  for (char c = 'a'; c < 'e'; ++c)
    EXPECT_EQ(s.Do(transfer_source, 'c', "SET", {std::string(150'000, c)}), "+OK\r\n");
  s.RunFor(3'000'000);
  const uint64_t before = Times("a placement of a busy slot waits for what its target lacks");
  s.cluster().Leave(transfer_source);
  s.Settle();
  EXPECT_GT(Times("a placement of a busy slot waits for what its target lacks"), before);
  EXPECT_FALSE(s.cluster().IsMember(transfer_source));
  EXPECT_EQ(s.Do(s.home(0), 'c', "STRLEN"), ":150000\r\n");
}

// The image takes seconds, and the backlogs have the events of less than one.
TEST(TransferScenario, TargetMergesABusySlotOnce) {
  Options options = Scenario::GrowingFrom(4);
  options.shard.backlog_bytes_max = 3'000;
  options.shard.merge_part_bytes = 1;
  Scenario s(options);
  std::vector<std::string> members(1500);
  for (size_t i = 0; i < members.size(); ++i) members[i] = std::to_string(i);
  EXPECT_EQ(s.Do(s.home(0), 'm', "SADD", members), ":1500\r\n");
  s.RunFor(3'000'000);
  const replication::ShardStats& target = s.cluster().node(s.away(0)).ShardOf(s.slot()).stats();
  s.cluster().Leave(s.home(2));
  for (int i = 0; i < 300; ++i) {
    s.Do(s.home(0), 'b', "INCR");
    s.RunFor(20'000);
  }
  s.Settle();
  EXPECT_EQ(target.merges_done, 1U);
}

// A node has given away its placement, together with the events that it made there, and is then cut off from
// all homes. As a fallback it would continue its old sequence of events without having the earlier ones.
TEST(TransferScenario, FormerOwnerIsNotAFallbackForItsOldPlacement) {
  Scenario s(Scenario::GrowingFrom(5));
  const size_t transfer_source = s.home(0);
  EXPECT_EQ(s.Do(transfer_source, 'c', "SET", {"v"}), "+OK\r\n");
  s.RunFor(3'000'000);
  s.cluster().node(transfer_source).SetWeight(0);
  s.RunFor(20'000'000);
  const auto homes = s.cluster().Homes(s.slot());
  EXPECT_EQ(std::count(homes.begin(), homes.end(), s.cluster().node(transfer_source).id()), 0);
  s.Isolate({transfer_source});
  s.RunFor(6'000'000);
  EXPECT_EQ(s.Do(transfer_source, 'c', "SET", {"w"}).substr(0, 12), "-CLUSTERDOWN");
  s.Settle();
  EXPECT_EQ(s.Do(transfer_source, 'c', "SET", {"x"}), "+OK\r\n");
}

// An incarnation is due for pruning while only some members know a newcomer. The newcomer may have an event
// that none of the asked nodes has, so pruning has to wait.
TEST(TransferScenario, NothingIsPrunedWhileMembersDiffer) {
  const uint64_t before = Times("incarnations not pruned: members or homes differ");
  for (uint64_t moment = 0; moment < 16; ++moment) {
    Scenario s(Scenario::GrowingFrom(4));
    const size_t ended = s.home(0);
    EXPECT_EQ(s.Do(ended, 'b', "INCR"), ":1\r\n");
    s.RunFor(3'000'000);
    s.cluster().CrashNode(ended, SIZE_MAX, 1000);
    s.RunFor(2'000'000);
    s.cluster().StartNode(ended);
    for (size_t node : s.cluster().members()) s.cluster().network().SetSlow(node, ended, 600'000);
    s.RunFor(4'000'000 + moment * 200'000);
    JoinOne(&s);
    s.RunFor(3'000'000);
    s.Settle();
    EXPECT_EQ(s.Do(s.home(1), 'b', "GET"), "$1\r\n1\r\n");
  }
  EXPECT_GT(Times("incarnations not pruned: members or homes differ"), before);
}

}  // namespace
}  // namespace orrery::simulation
