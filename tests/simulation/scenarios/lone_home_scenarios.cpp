// A home that reaches fallbacks but no other home must keep serving, whatever happened before.

#include <string>

#include "simulation/scenarios/scenario.h"

namespace orrery::simulation {
namespace {

void KillAndStart(Scenario* s, size_t node) {
  s->cluster().CrashNode(node, SIZE_MAX, 1000);
  s->RunFor(100'000);
  s->cluster().StartNode(node);
}

// A restart empties the backlog, so the home cannot send its earlier events to the fallback.
TEST(LoneHomeScenario, ServesAfterARestart) {
  Scenario s;
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":1\r\n");
  s.Isolate({s.home(0), s.away(0)});
  KillAndStart(&s, s.home(0));
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(s.home(0), 'b', "GET"), "$1\r\n1\r\n");
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":2\r\n");
  s.Settle();
  EXPECT_EQ(s.Do(s.home(1), 'b', "GET"), "$1\r\n2\r\n");
}

// The dead coordinator's last event reached only one home. That home must copy it before it shows it.
TEST(LoneHomeScenario, HintsTheEventsInItsBacklogBeforeItShowsThem) {
  Scenario s;
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":1\r\n");
  s.Isolate({s.home(0), s.home(1)});
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":2\r\n");
  s.cluster().CrashNode(s.home(0), 0, 1000);
  s.Isolate({s.home(1), s.away(0)});
  s.Cut(s.home(1), s.away(0), false);
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(s.home(1), 'b', "GET"), "$1\r\n2\r\n");
  EXPECT_EQ(s.cluster().node(s.away(0)).ShardOf(s.slot()).stats().hints_stored, 2U);
  s.Settle();
}

// The home misses two events. The first goes to one fallback, and the second to the other.
TEST(LoneHomeScenario, ServesAlthoughItCannotApplyTheHintsOfItsFallback) {
  Scenario s;
  const size_t lone = s.home(2);
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":1\r\n");
  s.RunFor(100'000);
  for (const size_t absent : {s.away(0), s.away(1)}) {
    s.cluster().network().Heal();
    s.Isolate({lone});
    s.Isolate({absent});
    s.RunFor(kNoticedUs);
    EXPECT_TRUE(s.Do(s.home(0), 'b', "INCR").starts_with(':'));
    s.RunFor(100'000);
  }
  s.cluster().network().Heal();
  s.Isolate({lone, s.away(0)});
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(lone, 'b', "INCR"), ":2\r\n");
  s.Settle();
  EXPECT_EQ(s.Do(lone, 'b', "GET"), "$1\r\n4\r\n");
}

// The sides change without a heal in between, so homes also learn events from hints and merges.
void ExpectBothSidesServeInEachPartition(uint64_t seed) {
  Options options = Scenario::Sizes();
  if (seed % 2 == 0) options.shard.backlog_bytes_max = 200;
  Scenario s(options, seed);
  runtime::Random& random = s.cluster().random();
  for (int round = 0; round < 6; ++round) {
    const size_t lone = random.Below(3);
    const std::set<size_t> side = {s.home(lone), s.away(random.Below(2))};
    s.Isolate(side);
    if (random.Below(2) == 0) KillAndStart(&s, random.Below(5));
    s.RunFor(2 * kNoticedUs);
    for (size_t i = 0; i < 6; ++i) {
      const std::string reply = s.Do(s.home(i % 3), 'b', "INCR");
      EXPECT_TRUE(reply.starts_with(':'))
          << "seed " << seed << ", round " << round << (i % 3 == lone ? ", lone home: " : ": ") << reply;
    }
    s.Isolate(side, false);
  }
  s.Settle();
  EXPECT_EQ(s.Do(s.away(0), 'b', "GET"), "$2\r\n36\r\n") << "seed " << seed;
}

TEST(LoneHomeScenario, ServesThroughChangingPartitions) {
  for (uint64_t seed = 1; seed <= 4; ++seed) ExpectBothSidesServeInEachPartition(seed);
}

}  // namespace
}  // namespace orrery::simulation
