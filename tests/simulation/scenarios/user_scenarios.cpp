// Rights that were taken away stay away, on whole nodes. tests/server/user_seeds_test.cpp tries random
// histories.

#include <gmock/gmock.h>

#include "simulation/scenarios/scenario.h"

namespace orrery::simulation {
namespace {

class UserScenario : public testing::Test, protected Scenario {
 protected:
  std::string At(size_t node, Command command) { return Await(Send(node, std::move(command))); }
  bool AppMay(size_t node, const std::string& command) {
    return At(node, {"ACL", "DRYRUN", "app", command, "key"}) == "+OK\r\n";
  }
  void StartWithOldDisk(size_t node, const storage::MemoryDatabase::Image& image) {
    cluster().CrashNode(node, SIZE_MAX, 1000);
    cluster().RestoreImage(node, image);
    cluster().StartNode(node);
  }
};

TEST_F(UserScenario, BothSidesOfAPartitionTakeRightsAway) {
  EXPECT_EQ(At(0, {"ACL", "SETUSER", "app", "~*", "+@all"}), "+OK\r\n");
  Isolate({3, 4});
  RunFor(kNoticedUs);
  EXPECT_EQ(At(0, {"ACL", "SETUSER", "app", "-get"}), "+OK\r\n");
  EXPECT_EQ(At(4, {"ACL", "SETUSER", "app", "-del"}), "+OK\r\n");
  Isolate({3, 4}, false);
  RunFor(kNoticedUs);
  for (size_t node = 0; node < 5; ++node) {
    EXPECT_FALSE(AppMay(node, "get") || AppMay(node, "del"));
    EXPECT_TRUE(AppMay(node, "incr"));
  }
  EXPECT_EQ(At(2, {"ACL", "SETUSER", "app", "+get"}), "+OK\r\n");
  EXPECT_TRUE(AppMay(4, "get"));
  EXPECT_FALSE(AppMay(4, "del"));
  Settle();
}

// Two concurrent changes of a password would leave the user without one.
TEST_F(UserScenario, PausedNodeCatchesUpBeforeItPlansAChange) {
  for (const uint64_t pause_us : {0, 3'000'000, 60'000'000}) {
    SCOPED_TRACE(pause_us);
    const std::string password = std::to_string(pause_us);
    cluster().PauseNode(4);
    RunFor(pause_us);
    const Call* later = Send(4, {"ACL", "SETUSER", "app", "resetpass", ">" + password});
    EXPECT_EQ(At(0, {"ACL", "SETUSER", "app", "on", "resetpass", ">earlier"}), "+OK\r\n");
    cluster().ResumeNode(4);
    EXPECT_EQ(Await(later), "+OK\r\n");
    RunFor(kNoticedUs);
    EXPECT_EQ(At(1, {"AUTH", "app", password}), "+OK\r\n");
  }
  Settle();
}

TEST_F(UserScenario, NodeWithAnOldDiskDoesNotUndoItsOwnChange) {
  EXPECT_EQ(At(4, {"ACL", "SETUSER", "app", "~*", "+@all"}), "+OK\r\n");
  const auto image = cluster().node(4).disk().CopyImage();
  EXPECT_EQ(At(4, {"ACL", "SETUSER", "app", "-get"}), "+OK\r\n");
  Isolate({4});
  StartWithOldDisk(4, *image);
  RunFor(kNoticedUs);
  EXPECT_EQ(At(4, {"ACL", "SETUSER", "app", "on"}), "+OK\r\n");
  Isolate({4}, false);
  RunFor(kNoticedUs);
  for (size_t node = 0; node < 5; ++node) EXPECT_FALSE(AppMay(node, "get"));
  Settle();
}

TEST_F(UserScenario, StartingNodeRunsNothingWithRightsThatAreGone) {
  const auto image = cluster().node(4).disk().CopyImage();
  EXPECT_EQ(At(0, {"ACL", "SETUSER", "default", "-incr"}), "+OK\r\n");
  Isolate({4});
  StartWithOldDisk(4, *image);
  const Call* early = Send(4, 'b', "INCR");
  RunFor(100'000);
  Isolate({4}, false);
  Await(early);
  RunFor(kNoticedUs);
  EXPECT_EQ(Do(0, 'b', "GET"), "$-1\r\n");
  EXPECT_THAT(Do(4, 'b', "INCR"), testing::StartsWith("-NOPERM"));
}

}  // namespace
}  // namespace orrery::simulation
