#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <string>
#include <utility>
#include <vector>

#include "cluster/load.h"
#include "orrery/base/check.h"
#include "orrery/base/slot.h"

namespace orrery::cluster {
namespace {

constexpr size_t kHanging = 2;  // the node whose disk hangs

/// Three nodes. The disk of the last one can be made to hang (hanging_disk.cpp).
class HangingDiskTest : public testing::Test {
 protected:
  static std::string SwitchOf(const Processes& nodes) { return nodes.dir(kHanging) + "/disk-hangs"; }

  static void Prepare(Processes* nodes) {
    SetHanging(*nodes, false);
    nodes->SetEnvironment(kHanging, "LD_PRELOAD", ORRERY_HANGING_DISK);
    nodes->SetEnvironment(kHanging, "ORRERY_DISK_HANGS_FILE", SwitchOf(*nodes));
    nodes->SetEnvironment(kHanging, "ORRERY_DISK_HANGS_DIR", nodes->dir(kHanging) + "/rows");
  }

  // Writes in place, because the node has mapped the file.
  static void SetHanging(const Processes& nodes, bool hangs) {
    const int fd = ::open(SwitchOf(nodes).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    const char byte = hangs ? 1 : 0;
    ORRERY_CHECK(fd >= 0 && ::pwrite(fd, &byte, 1, 0) == 1);
    ::close(fd);
  }

  /// The node no longer writes on its own, as it does after the first writes of clients.
  static bool IsQuiet(Processes& nodes) {
    constexpr int kLooks = 50;
    int equal = 0;
    std::string before;
    return Eventually([&] {
      const std::string commits = FieldOf(nodes.Run(kHanging, {"INFO", "rocksdb"}), "commits");
      equal = std::exchange(before, commits) == commits ? equal + 1 : 0;
      return equal >= kLooks;
    });
  }

  static bool OthersMissIt(Processes& nodes) {
    return Eventually([&] {
      return FieldOf(nodes.Run(0, {"INFO", "dynamo"}), "members_alive") == "2" &&
             FieldOf(nodes.Run(1, {"INFO", "dynamo"}), "members_alive") == "2";
    });
  }
};

TEST_F(HangingDiskTest, OtherNodesKeepServingAndNothingIsLost) {
  for (const char* fsync : {"everysec", "always"}) {
    SCOPED_TRACE(fsync);
    Processes nodes(3, {"--appendfsync", fsync}, {.prepare = Prepare});
    ASSERT_TRUE(nodes.WaitUntilServing());
    Load load(nodes);
    WaitForWrites(load, 200);
    SetHanging(nodes, true);
    EXPECT_TRUE(OthersMissIt(nodes));
    WaitForWrites(load, 200);
    SetHanging(nodes, false);
    EXPECT_TRUE(nodes.WaitUntilServing());
    WaitForWrites(load, 200);
    load.Stop();
    ExpectNothingLost(&nodes, load);
  }
}

TEST_F(HangingDiskTest, NodeKilledWhileItsDiskHangsCatchesUp) {
  Processes nodes(3, {"--appendfsync", "always"}, {.prepare = Prepare});
  ASSERT_TRUE(nodes.WaitUntilServing());
  Load load(nodes);
  WaitForWrites(load, 200);
  SetHanging(nodes, true);
  EXPECT_TRUE(OthersMissIt(nodes));
  nodes.Crash(kHanging);
  SetHanging(nodes, false);
  WaitForWrites(load, 200);
  nodes.Start(kHanging);
  EXPECT_TRUE(nodes.WaitUntilServing());
  load.Stop();
  ExpectNothingLost(&nodes, load);
}

// Regression: the first loop, which writes nothing, kept telling the other nodes that the node was healthy.
// So they waited for it, and clients of the second loop's slots got an error after a few seconds.
TEST_F(HangingDiskTest, NodeWithOneHangingLoopIsReportedDownAndSaysWhy) {
  Processes nodes(3, {"--threads", "2"}, {.prepare = Prepare});
  ASSERT_TRUE(nodes.WaitUntilServing());
  std::vector<std::string> keys;  // in slots of the second loop
  for (int i = 0; keys.size() < 30; ++i) {
    if (SlotOf("k" + std::to_string(i)) % 2 == 1) keys.push_back("k" + std::to_string(i));
  }
  for (const std::string& key : keys) EXPECT_EQ(nodes.Run(0, {"SET", key, "0"}), "OK");
  ASSERT_TRUE(IsQuiet(nodes));
  // Each new connection goes to the next loop.
  std::vector<Client> clients;
  for (int i = 0; i < 2; ++i) clients.push_back(nodes.ClientOf(kHanging, 1));
  for (Client& client : clients) EXPECT_EQ(client.Run({"PING"}), "PONG");
  SetHanging(nodes, true);
  nodes.Run(0, {"SET", keys[0], "1"});  // the outcome is unknown if the node coordinates the slot
  EXPECT_TRUE(OthersMissIt(nodes));
  for (const std::string& key : keys) EXPECT_EQ(nodes.Run(0, {"SET", key, "1"}), "OK");
  std::string replies;
  for (Client& client : clients) replies += client.Run({"GET", keys[0]});
  EXPECT_NE(replies.find("-MISCONF"), std::string::npos) << replies;
  EXPECT_NE(replies.find("the disk hangs"), std::string::npos) << replies;

  SetHanging(nodes, false);
  EXPECT_TRUE(nodes.WaitUntilServing());
  for (const std::string& key : keys) EXPECT_EQ(nodes.Run(kHanging, {"GET", key}), "1");
  EXPECT_TRUE(Eventually([&] { return nodes.HaveConverged(keys); }));
}

}  // namespace
}  // namespace orrery::cluster
