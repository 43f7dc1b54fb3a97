// Nodes that restart. Their earlier incarnations are pruned, so that slot clocks stay short.

#include <memory>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/storage/row_key.h"
#include "simulation/scenarios/scenario.h"

namespace orrery::simulation {
namespace {

constexpr uint64_t kClosedWithinUs = 8'000'000;
// Delays within the two seconds of a pruning round. The fallback delivers its hint before it is asked, and
// the acknowledgement of the home arrives after the round.
constexpr uint64_t kAskedLateUs = 700'000;
constexpr uint64_t kHeardLateUs = 700'000;

const causality::SlotClock& ClockAt(Scenario* s, size_t node) {
  return s->cluster().node(node).ShardOf(s->slot()).slots().At(s->slot()).clock();
}

bool HasPruned(Scenario* s, size_t home, size_t node) {
  const SimNode& ended = s->cluster().node(node);
  return ClockAt(s, home).FloorOf(ended.id()) == ended.incarnation();
}

void StartAnew(Scenario* s, size_t node) {
  s->cluster().CrashNode(node, SIZE_MAX, 1000);
  s->RunFor(kNoticedUs);
  s->cluster().StartNode(node);
  s->RunFor(kClosedWithinUs);
}

size_t CellsOf(Scenario* s, size_t node, char key) {
  storage::StoredRow stored;
  const std::string row_key = storage::EncodeRowKey({0, s->Key(key), storage::RowTag::kString, {}});
  EXPECT_TRUE(
      storage::ReadStoredRow(s->cluster().node(node).StoreOf(s->slot()), s->slot(), row_key, &stored).ok());
  return stored.row.cells.size();
}

// A counter that its coordinator incremented in several incarnations keeps one entry in the clock. After the
// next increment it also has only one cell in its row.
TEST(IncarnationScenario, CounterOfManyIncarnationsKeepsOneEntryAndOneCell) {
  Scenario s;
  for (int round = 0; round < 4; ++round) {
    s.Do(s.home(0), 'b', "INCR");
    s.Do(s.home(0), 'b', "INCR");
    StartAnew(&s, s.home(0));
    for (size_t home = 0; home < 3; ++home) {
      EXPECT_TRUE(HasPruned(&s, s.home(home), s.home(0)));
      EXPECT_LE(ClockAt(&s, s.home(home)).counters().entries().size(), 2u);
    }
  }
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":9\r\n");
  s.RunFor(100'000);
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":10\r\n");
  s.RunFor(100'000);
  for (size_t home = 0; home < 3; ++home) EXPECT_EQ(CellsOf(&s, s.home(home), 'b'), 1u);
  s.Settle();
  EXPECT_EQ(s.Do(s.home(2), 'b', "GET"), "$2\r\n10\r\n");
}

TEST(IncarnationScenario, AClockFromJustBeforeThePruningCausesNoMerge) {
  Scenario s;
  s.Do(s.home(0), 'b', "INCR");
  s.cluster().CrashNode(s.home(0), SIZE_MAX, 1000);
  s.RunFor(kNoticedUs);
  s.cluster().StartNode(s.home(0));
  const replication::ClockMessage late{s.slot(), false, ClockAt(&s, s.home(1))};
  while (!HasPruned(&s, s.home(2), s.home(0))) ASSERT_TRUE(s.cluster().Step());
  s.cluster().node(s.home(2)).ShardOf(s.slot()).OnMessage(s.cluster().node(s.home(1)).id(), late);
  s.Settle();
  EXPECT_EQ(s.cluster().node(s.home(1)).ShardOf(s.slot()).stats().merges_done, 0U);
}

// An absent member may have a hint that no other node has, so nothing is pruned until it is back.
TEST(IncarnationScenario, NothingIsPrunedWhileAMemberIsAway) {
  Scenario s;
  s.Do(s.home(0), 'b', "INCR");
  s.cluster().CrashNode(s.away(1), SIZE_MAX, 1000);
  StartAnew(&s, s.home(0));
  EXPECT_FALSE(HasPruned(&s, s.home(0), s.home(0)));
  s.cluster().StartNode(s.away(1));
  s.RunFor(kClosedWithinUs);
  EXPECT_TRUE(HasPruned(&s, s.home(0), s.home(0)));
  s.Settle();
}

// A home comes back with a disk image from before the pruning, which lacks some of the events. It must not
// take the floor without the rows.
TEST(IncarnationScenario, HomeWithAnOlderDiskGetsTheRowsWithTheFloor) {
  Scenario s;
  EXPECT_EQ(s.Do(s.home(0), 'c', "SET", {"old"}), "+OK\r\n");
  s.RunFor(3'000'000);
  const auto image = s.cluster().node(s.home(2)).disk().CopyImage();
  EXPECT_EQ(s.Do(s.home(0), 'c', "SET", {"new"}), "+OK\r\n");
  StartAnew(&s, s.home(0));
  EXPECT_TRUE(HasPruned(&s, s.home(2), s.home(0)));
  s.cluster().CrashNode(s.home(2), SIZE_MAX, 1000);
  s.cluster().RestoreImage(s.home(2), *image);
  s.cluster().StartNode(s.home(2));
  s.RunFor(kClosedWithinUs);
  EXPECT_TRUE(HasPruned(&s, s.home(2), s.home(0)));
  s.cluster().CrashNode(s.home(0), SIZE_MAX, 1000);
  s.cluster().CrashNode(s.home(1), SIZE_MAX, 1000);
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(s.home(2), 'c', "GET"), "$3\r\nnew\r\n");
  s.Settle();
}

// home(0) increments a counter while it reaches only away(0), and loses power before the event is synced. The
// event now exists only as a hint on away(0), which cannot reach the other homes. All homes agree on the
// ended incarnation, but away(0) has its next event.
TEST(IncarnationScenario, NothingIsPrunedWhileAHintHasTheNextEvent) {
  Scenario s;
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":1\r\n");
  s.RunFor(3'000'000);
  const std::set<size_t> side = {s.home(0), s.away(0)};
  s.Isolate(side);
  s.RunFor(2'000'000);
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":2\r\n");
  s.cluster().CrashNode(s.home(0), 0, 1000);
  s.RunFor(1'000'000);
  s.Isolate(side, false);
  const auto block_hints = [&](bool blocked) {
    for (const size_t home : {s.home(1), s.home(2)}) s.Cut(s.away(0), home, blocked);
  };
  block_hints(true);
  s.RunFor(kNoticedUs);
  s.cluster().StartNode(s.home(0));
  s.RunFor(2 * kClosedWithinUs);
  EXPECT_FALSE(HasPruned(&s, s.home(0), s.home(0)));
  block_hints(false);
  s.RunFor(4 * kClosedWithinUs);
  EXPECT_TRUE(HasPruned(&s, s.home(0), s.home(0)));
  EXPECT_EQ(s.Do(s.home(0), 'b', "GET"), "$1\r\n2\r\n");
  s.Settle();
}

// Regression: the homes came back with old disk images that had no event of an incarnation, and the hint of
// its first event was lost the same way. No clock had an entry for the incarnation, so it was never pruned,
// and the hint of its second event stayed forever.
TEST(IncarnationScenario, HintOfAnIncarnationThatNoHomeKnowsIsDropped) {
  Scenario s;
  s.RunFor(2'000'000);
  const size_t coordinator = s.home(0);
  const size_t with_first = s.away(0);
  const size_t with_second = s.away(1);
  const auto image_of_coordinator = s.cluster().node(coordinator).disk().CopyImage();
  const auto image_of_fallback = s.cluster().node(with_first).disk().CopyImage();
  for (const size_t fallback : {with_first, with_second}) {
    s.Isolate({coordinator, fallback});
    s.RunFor(2'500'000);
    EXPECT_TRUE(s.Do(coordinator, 'b', "INCR").starts_with(':'));
    s.Isolate({coordinator, fallback}, false);
    if (fallback == with_first) s.Isolate({with_first});
  }
  s.Isolate({s.home(1), s.home(2)});
  s.cluster().CrashNode(coordinator, SIZE_MAX, 1000);
  s.cluster().CrashNode(with_first, SIZE_MAX, 1000);
  s.cluster().RestoreImage(coordinator, *image_of_coordinator);
  s.cluster().RestoreImage(with_first, *image_of_fallback);
  s.RunFor(3'000'000);
  s.cluster().StartNode(coordinator);
  s.cluster().StartNode(with_first);
  s.Settle();
  EXPECT_EQ(s.Do(coordinator, 'b', "GET"), "$-1\r\n");
}

// Runs until the trace shows a frame that contains this text. False if none arrives in time.
bool RunUntilFrame(Scenario* s, const std::string& part, uint64_t within_us) {
  const uint64_t until_us = s->cluster().scheduler().now_us() + within_us;
  while (s->cluster().scheduler().now_us() < until_us && s->cluster().Step()) {
    const auto& trace = s->cluster().trace();
    if (!trace.empty() && trace.back().contains(part)) return true;
  }
  return false;
}

// As above, but the hint reaches a home right after that home has answered, and away(0) has dropped the hint
// before it is asked. Only the second question to the homes reveals the new event.
void DeliverTheHintBetweenTheQuestions(uint64_t seed) {
  Scenario s(Scenario::Sizes(), seed);
  const size_t asker = s.home(0), keeper = s.away(0);
  const std::vector<size_t> others = {s.home(1), s.home(2)};
  EXPECT_EQ(s.Do(asker, 'b', "INCR"), ":1\r\n");
  s.RunFor(3'000'000);
  const std::set<size_t> side = {asker, keeper};
  s.Isolate(side);
  s.RunFor(2'000'000);
  EXPECT_EQ(s.Do(asker, 'b', "INCR"), ":2\r\n");
  s.cluster().CrashNode(asker, 0, 1000);
  s.RunFor(1'000'000);
  s.Isolate(side, false);
  const auto block_hints = [&](bool blocked) {
    for (const size_t home : others) s.Cut(keeper, home, blocked);
  };
  block_hints(true);
  s.RunFor(kNoticedUs);
  s.cluster().StartNode(asker);
  s.RunFor(2 * kClosedWithinUs);
  EXPECT_FALSE(HasPruned(&s, asker, asker));

  Network& network = s.cluster().network();
  network.SetSlow(asker, keeper, kAskedLateUs);
  s.RunFor(kClosedWithinUs);
  const std::string answer = NodeName(others[0]) + " -> " + NodeName(asker) + " | prune! 1 ";
  ASSERT_TRUE(RunUntilFrame(&s, answer, 4 * kClosedWithinUs));
  block_hints(false);
  network.SetSlow(asker, keeper, 0);
  for (const size_t home : others) {
    for (const size_t peer : {asker, others[0], others[1]}) network.SetSlow(home, peer, kHeardLateUs);
  }
  s.RunFor(2'000'000);
  for (const size_t home : others) {
    for (const size_t peer : {asker, others[0], others[1]}) network.SetSlow(home, peer, 0);
  }
  s.RunFor(5 * kClosedWithinUs);
  EXPECT_TRUE(HasPruned(&s, asker, asker));
  EXPECT_EQ(s.Do(asker, 'b', "GET"), "$1\r\n2\r\n");
  s.Settle();
}

// The seed decides whether the homes sync the event soon enough for away(0) to drop its hint.
TEST(IncarnationScenario, NothingIsPrunedWhenAHomeGetsTheNextEventBetweenTheQuestions) {
  const std::string refused = "incarnations not pruned: a home got an event since it was asked for hints";
  const uint64_t refused_before = Times(refused);
  for (uint64_t seed = 1; seed <= 30 && Times(refused) == refused_before && !HasFailure(); ++seed)
    DeliverTheHintBetweenTheQuestions(seed);
  EXPECT_GT(Times(refused), refused_before);
}

void Suspect(Scenario* s, size_t node, const std::vector<size_t>& peers, uint64_t duration_us) {
  for (const size_t peer : peers) s->cluster().node(node).Suspect(s->cluster().node(peer).id(), duration_us);
  s->RunFor(kNoticedUs);
}

// The disks of all homes are slow, so the last event of home(0) is only in memory when its incarnation ends.
// If a floor were raised now, a power failure could erase both the floor and the event from all homes. The
// same floor, raised again, would then represent fewer events.
TEST(IncarnationScenario, NothingIsPrunedBeforeItsEventsAreOnDisk) {
  Scenario s;
  const std::vector<size_t> homes = {s.home(0), s.home(1), s.home(2)};
  EXPECT_EQ(s.Do(homes[0], 'b', "INCR"), ":1\r\n");
  s.RunFor(3'000'000);
  for (const size_t home : homes) s.cluster().node(home).StallSyncs(true);
  EXPECT_EQ(s.Do(homes[0], 'b', "INCR"), ":2\r\n");
  s.RunFor(100'000);
  s.cluster().CrashNode(homes[0], 0, 1000);
  s.RunFor(kNoticedUs);
  s.cluster().StartNode(homes[0]);
  s.RunFor(2 * kClosedWithinUs);
  EXPECT_EQ(s.Do(homes[0], 'b', "GET"), "$1\r\n2\r\n");
  for (const size_t home : homes) s.cluster().CrashNode(home, 0, 1000);
  s.RunFor(kNoticedUs);
  for (const size_t home : homes) {
    s.cluster().node(home).StallSyncs(false);
    s.cluster().StartNode(home);
  }
  s.RunFor(2 * kClosedWithinUs);
  for (const size_t home : homes) EXPECT_TRUE(HasPruned(&s, home, homes[0]));
  s.Settle();
}

// All three homes have incremented the counter in incarnations that are now pruned. home(1) suspects home(0),
// although all frames arrive, so both coordinate. Each may fold only its own cells: if both folded those of
// home(2), they would count twice.
TEST(IncarnationScenario, ConcurrentCoordinatorsFoldOnlyTheirOwnCells) {
  Scenario s;
  const size_t first = s.home(0), second = s.home(1), third = s.home(2);
  EXPECT_EQ(s.Do(first, 'b', "INCR"), ":1\r\n");
  Suspect(&s, second, {first}, kNoticedUs);
  EXPECT_EQ(s.Do(second, 'b', "INCR"), ":2\r\n");
  s.RunFor(kNoticedUs);
  Suspect(&s, third, {first, second}, kNoticedUs);
  EXPECT_EQ(s.Do(third, 'b', "INCR"), ":3\r\n");
  s.RunFor(kNoticedUs);
  for (const size_t node : {first, second, third}) StartAnew(&s, node);
  s.RunFor(4 * kClosedWithinUs);
  for (const size_t node : {first, second, third}) EXPECT_TRUE(HasPruned(&s, first, node));
  EXPECT_EQ(CellsOf(&s, first, 'b'), 3u);

  Suspect(&s, second, {first}, 60'000'000);
  EXPECT_EQ(s.Do(first, 'b', "INCR"), ":4\r\n");
  EXPECT_EQ(s.Do(second, 'b', "INCR"), ":5\r\n");
  s.RunFor(30'000'000);
  const std::string folded = "increments of a pruned incarnation folded";
  const uint64_t folded_before = Times(folded);
  const Call* at_first = s.Send(first, 'b', "INCR");
  const Call* at_second = s.Send(second, 'b', "INCR");
  s.RunFor(1'000'000);
  EXPECT_TRUE(Scenario::Seen(*at_first).starts_with(':'));
  EXPECT_TRUE(Scenario::Seen(*at_second).starts_with(':'));
  EXPECT_EQ(Times(folded), folded_before + 2);
  s.Settle();
  EXPECT_EQ(s.Do(first, 'b', "GET"), "$1\r\n7\r\n");
  EXPECT_EQ(CellsOf(&s, first, 'b'), 3u);
}

// home(0) increments the counter twice while home(1) is down. When it makes the second increment, it reaches
// only away(0), and then it loses power before the event is synced: only the hint on away(0) is left. The
// next incarnation of home(0) must not fold the cell of the first increment, because the second one is a
// later version of that cell.
TEST(IncarnationScenario, CellOfAnIncarnationThatIsNotPrunedIsNotFolded) {
  const std::string left_alone = "increments of an unpruned incarnation stay";
  const uint64_t left_alone_before = Times(left_alone);
  size_t lost_to_homes = 0;
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    Scenario s(Scenario::Sizes(), seed);
    const size_t coordinator = s.home(0), absent = s.home(1), other = s.home(2), keeper = s.away(0);
    EXPECT_EQ(s.Do(coordinator, 'b', "INCR"), ":1\r\n");
    s.RunFor(3'000'000);
    s.cluster().CrashNode(absent, SIZE_MAX, 1000);
    s.RunFor(kNoticedUs);
    EXPECT_EQ(s.Do(coordinator, 'b', "INCR"), ":2\r\n");
    s.RunFor(3'000'000);
    s.Cut(coordinator, other);
    s.cluster().node(coordinator).StallSyncs(true);
    EXPECT_EQ(s.Do(coordinator, 'b', "INCR"), ":3\r\n");
    const causality::Dot lost{s.cluster().node(coordinator).actor(), 3};
    s.cluster().CrashNode(coordinator, 0, 1000);
    s.cluster().node(coordinator).StallSyncs(false);
    s.Cut(absent, keeper);
    s.RunFor(kNoticedUs);
    s.Cut(coordinator, other, false);
    s.cluster().StartNode(absent);
    s.cluster().StartNode(coordinator);
    s.RunFor(kNoticedUs);
    // A link may survive the partition and deliver the frames that it held.
    if (ClockAt(&s, other).Covers(lost)) continue;
    ++lost_to_homes;
    EXPECT_EQ(s.Do(coordinator, 'b', "INCR"), ":3\r\n");
    s.RunFor(kNoticedUs);
    EXPECT_EQ(s.Do(coordinator, 'b', "INCR"), ":4\r\n");
    s.RunFor(kNoticedUs);
    s.Cut(absent, keeper, false);
    s.RunFor(kNoticedUs);
    s.Settle();
    EXPECT_EQ(s.Do(coordinator, 'b', "GET"), "$1\r\n5\r\n");
  }
  EXPECT_GT(lost_to_homes, 0u);
  EXPECT_GE(Times(left_alone), left_alone_before + lost_to_homes);
}

/// home(0) makes an event that no other home receives, loses it in a power failure, and restarts. Returns the
/// event and its dot. The event is nullptr if a link survived the partition and delivered it after all.
std::pair<causality::Dot, causality::EventPtr> CountAndLose(Scenario* s) {
  const size_t coordinator = s->home(0);
  EXPECT_EQ(s->Do(coordinator, 'b', "INCR"), ":1\r\n");
  s->RunFor(3'000'000);
  s->Isolate({coordinator});
  s->Send(coordinator, 'b', "INCR");
  s->RunFor(10'000);
  const causality::Dot lost{s->cluster().node(coordinator).actor(), 2};
  const causality::Event* event = s->checkers().history().Find(s->slot(), lost);
  EXPECT_NE(event, nullptr);
  const causality::EventPtr bytes = causality::MakeEventPtr(*event);
  s->cluster().CrashNode(coordinator, 0, 1000);
  s->Isolate({coordinator}, false);
  s->RunFor(kNoticedUs);
  const bool heard = ClockAt(s, s->home(1)).Covers(lost) || ClockAt(s, s->home(2)).Covers(lost);
  s->cluster().StartNode(coordinator);
  return {lost, heard ? nullptr : bytes};
}

// The event that home(0) lost arrives late: at a home that has agreed to prune the incarnation, and as a hint
// at another member. Both refuse it, and the incarnation is pruned without the event.
TEST(IncarnationScenario, EventsOfAFrozenIncarnationAreRefused) {
  Options options = Scenario::Sizes();
  options.r = 1;
  std::unique_ptr<Scenario> scenario;
  std::pair<causality::Dot, causality::EventPtr> counted;
  for (uint64_t seed = 1; seed < 20 && counted.second == nullptr; ++seed) {
    scenario = std::make_unique<Scenario>(options, seed);
    counted = CountAndLose(scenario.get());
  }
  ASSERT_NE(counted.second, nullptr);
  Scenario& s = *scenario;
  const size_t coordinator = s.home(0), home = s.home(1), keeper = s.away(0);
  const auto deliver = [&](size_t node, const replication::Message& message) {
    SimNode& receiver = s.cluster().node(node);
    const NodeId from = s.cluster().node(s.away(1)).id();
    receiver.Run(s.slot() % receiver.loops(), [&] { receiver.ShardOf(s.slot()).OnMessage(from, message); });
  };
  const auto run_until_sealed = [&](size_t node) {
    const auto sealed = [&] {
      return s.cluster().node(node).ShardOf(s.slot()).context().frozen.Forbids(s.slot(), counted.first);
    };
    for (int i = 0; i < 200'000 && !sealed() && s.cluster().Step(); ++i) continue;
    return sealed();
  };
  ASSERT_TRUE(run_until_sealed(home));
  deliver(home, replication::EventMessage{0, counted.second});
  EXPECT_FALSE(ClockAt(&s, home).Covers(counted.first));
  ASSERT_TRUE(run_until_sealed(keeper));
  deliver(keeper, replication::HintMessage{s.cluster().node(home).id(), 1, counted.second});
  s.RunFor(4 * kClosedWithinUs);
  EXPECT_TRUE(HasPruned(&s, coordinator, coordinator));
  EXPECT_EQ(s.Do(coordinator, 'b', "GET"), "$1\r\n1\r\n");
  s.Settle();
}

// An answer takes longer than a whole round. The homes end their freeze, and a later round prunes the
// incarnation.
TEST(IncarnationScenario, PruningIsTriedAgainAfterATimeout) {
  Scenario s;
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":1\r\n");
  s.cluster().CrashNode(s.home(0), SIZE_MAX, 1000);
  s.RunFor(kNoticedUs);
  s.cluster().StartNode(s.home(0));
  ASSERT_TRUE(RunUntilFrame(&s, "| prune? 2 ", 4 * kClosedWithinUs));
  s.cluster().network().SetSlow(s.home(1), s.home(0), 2'500'000);
  s.RunFor(3'000'000);
  EXPECT_FALSE(HasPruned(&s, s.home(0), s.home(0)));
  s.cluster().network().SetSlow(s.home(1), s.home(0), 0);
  s.RunFor(4 * kClosedWithinUs);
  EXPECT_TRUE(HasPruned(&s, s.home(0), s.home(0)));
  s.Settle();
}

}  // namespace
}  // namespace orrery::simulation
