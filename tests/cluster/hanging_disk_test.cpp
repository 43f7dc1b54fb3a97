#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <future>
#include <string>
#include <utility>
#include <vector>

#include "cluster/load.h"
#include "orrery/base/check.h"
#include "orrery/base/slot.h"

namespace orrery::cluster {
namespace {

constexpr size_t kHanging = 2;  // the node whose disk hangs, if only one does

/// Three nodes. Their disks can be made to hang (hanging_disk.cpp).
class HangingDiskTest : public testing::Test {
 protected:
  enum class Hang : char { kNothing = 0, kWritesAndSyncs = 1, kSyncs = 2 };

  static std::string SwitchOf(const Processes& nodes, size_t node) { return nodes.dir(node) + "/disk-hangs"; }

  static void Prepare(Processes* nodes) {
    for (size_t node = 0; node < nodes->size(); ++node) {
      Set(*nodes, node, Hang::kNothing);
      nodes->SetEnvironment(node, "LD_PRELOAD", ORRERY_HANGING_DISK);
      nodes->SetEnvironment(node, "ORRERY_DISK_HANGS_FILE", SwitchOf(*nodes, node));
      nodes->SetEnvironment(node, "ORRERY_DISK_HANGS_DIR", nodes->dir(node) + "/rows");
    }
  }

  // Writes in place, because the node has mapped the file.
  static void Set(const Processes& nodes, size_t node, Hang hang) {
    const int fd = ::open(SwitchOf(nodes, node).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    ORRERY_CHECK(fd >= 0 && ::pwrite(fd, &hang, 1, 0) == 1);
    ::close(fd);
  }
  static void SetHanging(const Processes& nodes, bool hangs) {
    Set(nodes, kHanging, hangs ? Hang::kWritesAndSyncs : Hang::kNothing);
  }

  /// The node no longer writes on its own, as it does after the first writes of clients.
  static bool IsQuiet(Processes& nodes, size_t node = kHanging) {
    constexpr int kLooks = 50;
    int equal = 0;
    std::string before;
    return Eventually([&] {
      const std::string commits = FieldOf(nodes.Run(node, {"INFO", "rocksdb"}), "commits");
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

// Regression: the nodes took writes until their memtables were full. Then all of them stalled at once.
TEST_F(HangingDiskTest, WritesWaitWhileMostDisksAreBehindButReadsGoOn) {
  Processes nodes(3, {"--threads", "2"}, {.prepare = Prepare});
  ASSERT_TRUE(nodes.WaitUntilServing());
  const auto field = [&](const char* name) { return FieldOf(nodes.Run(0, {"INFO"}), name); };
  // A node's loop waits for one sync when it learns that the cluster has data.
  ASSERT_EQ(nodes.Run(0, {"SET", "large", "first"}), "OK");
  ASSERT_TRUE(IsQuiet(nodes, 1) && IsQuiet(nodes, 2));
  // The clients' node has the only good disk.
  for (const size_t node : {1U, 2U}) Set(nodes, node, Hang::kSyncs);
  ASSERT_EQ(nodes.Run(0, {"SET", "large", std::string(5 << 20, 'v')}), "OK");
  ASSERT_TRUE(Eventually([&] { return field("aof_delayed_fsync") == "1"; }));
  auto write = std::async(std::launch::async,
                          [client = nodes.ClientOf(0)]() mutable { return client.Run({"SET", "k", "v"}); });
  EXPECT_TRUE(Eventually([&] { return field("blocked_clients") == "1"; }));
  EXPECT_EQ(nodes.Run(0, {"CLIENT", "PAUSE", "1", "ALL"}), "OK");
  EXPECT_EQ(nodes.Run(0, {"CLIENT", "UNPAUSE"}), "OK");
  EXPECT_EQ(nodes.Run(0, {"EXISTS", "large", "k"}), "1");
  EXPECT_NE(nodes.Log(0).find("disks are too slow"), std::string::npos);
  Set(nodes, 1, Hang::kNothing);
  EXPECT_EQ(write.get(), "OK");
  Set(nodes, 2, Hang::kNothing);
}

}  // namespace
}  // namespace orrery::cluster
