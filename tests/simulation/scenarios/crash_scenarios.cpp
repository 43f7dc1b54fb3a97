// Nodes that crash, and nodes that come back with less data than they had.

#include "simulation/scenarios/scenario.h"

namespace orrery::simulation {
namespace {

// The coordinator loses power before anything is synced. The other copies keep the acknowledged write.
TEST(CrashScenario, AcknowledgedWriteSurvivesItsCoordinator) {
  Scenario s;
  EXPECT_EQ(s.Do(s.home(0), 'c', "SET", {"kept"}), "+OK\r\n");
  s.cluster().CrashNode(s.home(0), 0, 1000);
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(s.home(1), 'c', "GET"), "$4\r\nkept\r\n");
  s.Settle();
  EXPECT_EQ(s.Do(s.home(0), 'c', "GET"), "$4\r\nkept\r\n");
}

// A node that has lost unsynced events must not reuse their dots for new events.
TEST(CrashScenario, LostEventsAndNewOnesNeverShareDots) {
  Scenario s;
  for (int i = 0; i < 5; ++i) s.Do(s.home(0), 'b', "INCR");
  s.cluster().CrashNode(s.home(0), 0, 1000);
  s.RunFor(100'000);
  s.cluster().StartNode(s.home(0));
  s.RunFor(3'000'000);
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":6\r\n");
  s.Settle();
  EXPECT_EQ(s.Do(s.home(2), 'b', "GET"), "$1\r\n6\r\n");
}

// A home gets its hinted events and loses power before they are on disk. The fallback must still have the
// hints.
TEST(CrashScenario, HintsStayUntilTheHomeHasThemOnDisk) {
  Scenario s;
  s.cluster().CrashNode(s.home(1), SIZE_MAX, 1000);
  s.cluster().CrashNode(s.home(2), SIZE_MAX, 1000);
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(s.home(0), 'c', "SET", {"hinted"}), "+OK\r\n");
  s.RunFor(3'000'000);
  s.cluster().CrashNode(s.home(0), SIZE_MAX, 1000);
  s.cluster().StartNode(s.home(1));
  s.RunFor(900'000);
  s.cluster().CrashNode(s.home(1), 0, 1000);
  s.RunFor(1'000'000);
  s.cluster().StartNode(s.home(1));
  s.cluster().StartNode(s.home(2));
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(s.home(1), 'c', "GET"), "$6\r\nhinted\r\n");
  s.Settle();
}

// The entry node withdraws the requests at the second home, so they stay at the first one.
TEST(QueueScenario, WorkersThatLeaveWhileTheirCoordinatorHangsDoNotHoldUpTheOthers) {
  Scenario s;
  s.RunFor(2'000'000);
  for (int i = 0; i < 10; ++i) s.Send(s.away(0), 'k', "BRPOP", {"1.5"});
  s.RunFor(100'000);
  s.cluster().PauseNode(s.home(0));
  s.RunFor(2'000'000);
  s.cluster().ResumeNode(s.home(0));
  s.RunFor(500'000);
  ASSERT_EQ(s.Do(s.away(1), 'k', "LPUSH", {"job"}), ":1\r\n");
  EXPECT_TRUE(s.Do(s.away(1), 'k', "BRPOP", {"0.3"}).ends_with("job\r\n"));
  s.Settle();
}

TEST(QueueScenario, WorkersOfADeadNodeDoNotHoldUpTheOthers) {
  Scenario s;
  s.RunFor(2'000'000);
  for (int i = 0; i < 10; ++i) s.Send(s.away(0), 'k', "BRPOP", {"20"});
  s.RunFor(100'000);
  const Call* survivor = s.Send(s.away(1), 'k', "BRPOP", {"20"});
  s.RunFor(100'000);
  s.cluster().CrashNode(s.away(0), 0, 1000);
  ASSERT_EQ(s.Do(s.home(0), 'k', "LPUSH", {"job"}), ":1\r\n");
  s.RunFor(1'500'000);
  EXPECT_TRUE(Scenario::Seen(*survivor).ends_with("job\r\n")) << Scenario::Seen(*survivor);
  s.Settle();
}

}  // namespace
}  // namespace orrery::simulation
