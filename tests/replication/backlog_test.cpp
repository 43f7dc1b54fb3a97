#include "replication/replica/backlog.h"

#include <gtest/gtest.h>

#include <string>

namespace orrery::replication {
namespace {

using causality::Actor;
using causality::Dot;
using causality::EventPtr;
using causality::SlotClock;

const Actor kActorA{NodeId{1}, 1};
const Actor kActorB{NodeId{2}, 1};

EventPtr MakeEvent(const Actor& actor, uint64_t counter, size_t bytes = 0) {
  causality::Event event;
  event.changes.push_back({std::string(bytes, 'k'), {}, {}});
  event.slot = 3;
  event.dot = {actor, counter};
  return causality::MakeEventPtr(event);
}

SlotClock Clock(uint64_t a, uint64_t b) {
  causality::VersionVector counters;
  if (a > 0) counters.Raise(kActorA, a);
  if (b > 0) counters.Raise(kActorB, b);
  SlotClock clock;
  clock.JoinCounters(counters);
  return clock;
}

std::vector<Dot> Dots(const std::vector<EventPtr>& events) {
  std::vector<Dot> dots;
  for (const EventPtr& event : events) dots.push_back(event->dot);
  return dots;
}

class BacklogTest : public ::testing::Test {
 protected:
  BacklogTest() {
    for (const auto& [actor, counter] :
         {std::pair{kActorA, 1}, {kActorB, 1}, {kActorA, 2}, {kActorA, 3}, {kActorB, 2}}) {
      backlog_.Append(MakeEvent(actor, static_cast<uint64_t>(counter)));
    }
  }
  BacklogRing ring_;
  Backlog backlog_{&ring_};
};

TEST_F(BacklogTest, GivesMissingEventsInTheOrderOfApplication) {
  const auto events = backlog_.Since(Clock(1, 1), Clock(3, 2));
  ASSERT_TRUE(events.has_value());
  EXPECT_EQ(Dots(*events), (std::vector<Dot>{{kActorA, 2}, {kActorA, 3}, {kActorB, 2}}));
}

TEST_F(BacklogTest, GivesNothingToAPeerThatIsAhead) {
  const auto events = backlog_.Since(Clock(9, 9), Clock(3, 2));
  ASSERT_TRUE(events.has_value());
  EXPECT_TRUE(events->empty());
}

TEST_F(BacklogTest, ReportsThatItNoLongerHasTheMissingEvents) {
  ring_.DropOldest();
  EXPECT_FALSE(backlog_.Since(Clock(0, 0), Clock(3, 2)).has_value());
  EXPECT_TRUE(backlog_.Since(Clock(1, 0), Clock(3, 2)).has_value());
}

// A merge advances the clock by events that never were in the backlog.
TEST_F(BacklogTest, DoesNotMistakeItsLastEventsForTheClock) {
  EXPECT_FALSE(backlog_.Since(Clock(3, 2), Clock(4, 2)).has_value());
}

TEST_F(BacklogTest, EmptyBacklogServesOnlyPeersThatLackNothing) {
  const Backlog empty;
  EXPECT_TRUE(empty.Since(Clock(1, 1), Clock(1, 1)).has_value());
  EXPECT_FALSE(empty.Since(Clock(1, 0), Clock(1, 1)).has_value());
}

TEST_F(BacklogTest, EventsOfAPrunedIncarnationAreNotMissing) {
  SlotClock pruned = Clock(3, 0);
  pruned.RaiseFloor(kActorB.node, 2);
  const auto events = backlog_.Since(pruned, Clock(3, 2));
  ASSERT_TRUE(events.has_value());
  EXPECT_TRUE(events->empty());
}

TEST_F(BacklogTest, GivesOneActorsEventsOfARange) {
  const auto events = backlog_.Of(kActorA, 1, 3);
  ASSERT_TRUE(events.has_value());
  EXPECT_EQ(Dots(*events), (std::vector<Dot>{{kActorA, 2}, {kActorA, 3}}));
  EXPECT_FALSE(backlog_.Of(kActorA, 1, 4).has_value());
  ring_.DropOldest();
  EXPECT_FALSE(backlog_.Of(kActorA, 0, 3).has_value());
}

TEST_F(BacklogTest, FindsTheLastGapOfARange) {
  backlog_.Append(MakeEvent(kActorA, 6));
  backlog_.Append(MakeEvent(kActorA, 7));
  EXPECT_EQ(backlog_.LastMissing(kActorA, 1, 3), 1u);
  EXPECT_EQ(backlog_.LastMissing(kActorA, 1, 4), 4u);
  EXPECT_EQ(backlog_.LastMissing(kActorA, 1, 7), 5u);
  EXPECT_EQ(backlog_.LastMissing(kActorA, 6, 7), 6u);
  EXPECT_EQ(backlog_.LastMissing(kActorA, 7, 7), 7u);
}

TEST_F(BacklogTest, CopiesOneEventMoreThanARoundSends) {
  EXPECT_EQ(Dots(backlog_.Since({}, Clock(3, 2), 1).value()), (std::vector<Dot>{{kActorA, 1}, {kActorB, 1}}));
  EXPECT_FALSE(backlog_.Since({}, Clock(4, 2), 1).has_value());
}

TEST_F(BacklogTest, KeptEventsOutliveTheRingUntilTheyAreCommitted) {
  for (; ring_.begin() <= 3; ring_.DropOldest()) {
    if (ring_[ring_.begin()].dot.actor == kActorA) backlog_.KeepOldestOfRing();
  }
  EXPECT_EQ(Dots(backlog_.All()), (std::vector<Dot>{{kActorA, 1}, {kActorA, 2}, {kActorA, 3}, {kActorB, 2}}));
  backlog_.DropKept(Clock(1, 0).counters());
  EXPECT_EQ(backlog_.LastMissing(kActorA, 0, 3), 1u);
  backlog_.DropKept(Clock(2, 0).counters());
  EXPECT_EQ(backlog_.kept_bytes(), 0u);
}

TEST_F(BacklogTest, ClearedEventsDoNotComeBack) {
  backlog_.Clear();
  backlog_.Append(MakeEvent(kActorB, 7));
  backlog_.KeepOldestOfRing();
  ring_.DropOldest();
  EXPECT_EQ(Dots(backlog_.All()), (std::vector<Dot>{{kActorB, 7}}));
}

TEST(BacklogRingTest, SlotsGetTheirOwnEventsOfAllSizesBack) {
  const auto event_of = [](uint64_t counter) { return MakeEvent(kActorA, counter, counter * 37 % 1500); };
  BacklogRing ring;
  Backlog even(&ring), odd(&ring);
  for (uint64_t counter = 1; counter <= 1000; ++counter) {
    (counter % 2 == 0 ? even : odd).Append(event_of(counter));
    if (counter > 300) ring.DropOldest();
  }
  uint64_t counter = 700;
  for (const EventPtr& event : even.All()) EXPECT_EQ(event->bytes, event_of(counter += 2)->bytes);
  EXPECT_EQ(counter, 1000u);
  while (!ring.empty()) ring.DropOldest();
  EXPECT_EQ(ring.bytes() + odd.size(), 0u);
}

}  // namespace
}  // namespace orrery::replication
