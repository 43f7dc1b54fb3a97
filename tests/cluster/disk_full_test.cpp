#include <gtest/gtest.h>
#include <signal.h>

#include <filesystem>
#include <iostream>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "cluster/load.h"
#include "cluster/small_disk.h"

namespace orrery::cluster {
namespace {

constexpr char kOomReply[] = "-OOM command not allowed when used memory > 'maxmemory'.";

std::string DiskField(Processes& nodes, size_t node, const std::string& name) {
  return FieldOf(nodes.Run(node, {"INFO", "persistence"}), name);
}

/// Cannot be compressed.
std::string RandomValue(size_t bytes) {
  static std::mt19937_64 random(1);
  std::string value(bytes, '\0');
  for (char& byte : value) byte = static_cast<char>(random());
  return value;
}

/// Nodes with two loops, each on a small disk of its own.
struct SmallCluster {
  explicit SmallCluster(size_t count, const std::string& size_of_the_first_two = "64m")
      : nodes(count, {"--threads", "2", "--backlog-size", "8mb"}, {.started = 0}) {
    for (size_t i = 0; i < count; ++i) {
      std::filesystem::create_directories(nodes.dir(i));
      disks.push_back(std::make_unique<SmallDisk>(nodes.dir(i), i < 2 ? size_of_the_first_two : "64m"));
      if (disks.back()->mounted()) nodes.Start(i);
    }
  }
  /// Writes values until one is refused. Returns the refusal.
  std::string Fill() {
    Client client = nodes.ClientOf(0);
    for (;; ++keys) {
      const std::string value = RandomValue(30'000);
      if (std::string reply = client.Run({"SET", "key" + std::to_string(keys), value}); reply != "OK")
        return reply;
    }
  }
  bool HasFreeMegabytes(size_t node, int64_t megabytes) {
    return std::stoll("0" + DiskField(nodes, node, "disk_free_bytes")) >= megabytes << 20;
  }

  Processes nodes;
  std::vector<std::unique_ptr<SmallDisk>> disks;
  int keys = 0;
};

TEST(DiskFullTest, EqualDisksFillTogetherAndDeletingBringsTheClusterBack) {
  SmallCluster cluster(3);
  if (!cluster.disks[0]->mounted()) GTEST_SKIP() << "mounting a small file system requires root";
  Processes& nodes = cluster.nodes;
  ASSERT_TRUE(nodes.WaitUntilServing());
  ASSERT_EQ(cluster.Fill(), kOomReply);
  Client client = nodes.ClientOf(1);
  EXPECT_EQ(client.Run({"STRLEN", "key0"}), "30000");
  for (int i = 1; i < cluster.keys; ++i) ASSERT_EQ(client.Run({"DEL", "key" + std::to_string(i)}), "1");
  for (size_t node = 0; node < nodes.size(); ++node) {
    EXPECT_TRUE(Eventually([&] { return cluster.HasFreeMegabytes(node, 45); }, 60));
    EXPECT_TRUE(Eventually([&] { return nodes.Run(node, {"SET", "k", "v"}) == "OK"; }));
    EXPECT_EQ(nodes.Log(node).find("stops acknowledging"), std::string::npos);
  }
  EXPECT_EQ(client.Run({"STRLEN", "key0"}), "30000");
}

TEST(DiskFullTest, LargeValueIsRefusedOrTakesItsRoomOnlyOnce) {
  SmallCluster cluster(3);
  if (!cluster.disks[0]->mounted()) GTEST_SKIP() << "mounting a small file system requires root";
  Processes& nodes = cluster.nodes;
  ASSERT_TRUE(nodes.WaitUntilServing());
  const std::string refused = nodes.Run(0, {"SET", "k", RandomValue(30 << 20)});
  EXPECT_TRUE(refused.starts_with("-OOM command not allowed when it writes more than")) << refused;
  ASSERT_EQ(nodes.Run(0, {"SET", "k", RandomValue(12 << 20)}), "OK");
  for (size_t node = 0; node < nodes.size(); ++node) {
    const auto has_one_copy = [&] {
      const int64_t bytes = std::stoll(FieldOf(nodes.Run(node, {"INFO", "rocksdb"}), "sst_bytes"));
      return bytes >= 12 << 20 && cluster.HasFreeMegabytes(node, 42);
    };
    EXPECT_TRUE(Eventually(has_one_copy, 60));
    EXPECT_EQ(nodes.Log(node).find("stops acknowledging"), std::string::npos);
  }
}

TEST(DiskFullTest, SmallestDiskLimitsAWriteAndWaitsWithAMergeThatItCannotHold) {
  SmallCluster cluster(3, "512m");
  if (!cluster.disks[0]->mounted()) GTEST_SKIP() << "mounting a small file system requires root";
  Processes& nodes = cluster.nodes;
  ASSERT_TRUE(nodes.WaitUntilServing());
  const auto waits_for_room = [&] { return FieldOf(nodes.Run(2, {"INFO", "dynamo"}), "slots_without_room"); };
  const std::string value = RandomValue(20 << 20);
  for (const std::string key : {"a", "b", "c", "d"}) {
    // The first report of the small disk may be on its way.
    EXPECT_TRUE(Eventually([&] { return nodes.Run(0, {"SET", key, value}).starts_with("-OOM"); }));
    nodes.Run(0, {"DEL", key});
  }
  nodes.Crash(2);
  for (int i = 0; i < 160; ++i) {
    const auto is_set = [&] {
      return !nodes.Run(0, {"HSET", "big", std::to_string(i), RandomValue(250'000)}).starts_with('-');
    };
    ASSERT_TRUE(Eventually(is_set));
  }
  nodes.Start(2);
  ASSERT_TRUE(nodes.WaitUntilServing());
  EXPECT_TRUE(Eventually([&] { return waits_for_room() == "1"; }, 60));
  EXPECT_EQ(nodes.Run(2, {"HLEN", "big"}), "160");
  EXPECT_EQ(nodes.Run(2, {"DEL", "big"}), "1");
  EXPECT_TRUE(Eventually([&] { return waits_for_room() == "0"; }, 90));
  EXPECT_EQ(nodes.Log(2).find("stops acknowledging"), std::string::npos);
}

TEST(DiskFullTest, NodeStartsOnADiskWithoutAFreeByteAndCanBeEmptied) {
  SmallCluster cluster(1);
  if (!cluster.disks[0]->mounted()) GTEST_SKIP() << "mounting a small file system requires root";
  Processes& nodes = cluster.nodes;
  ASSERT_TRUE(nodes.WaitUntilServing());
  ASSERT_EQ(cluster.Fill(), kOomReply);
  nodes.Crash(0);
  cluster.disks[0]->Fill();
  // The start deletes files that the crash has left behind. That must not free the whole reserve.
  nodes.SetOwnSettings(0, {"--disk-reserve", "24mb"});
  nodes.Start(0);
  ASSERT_TRUE(Eventually([&] { return nodes.Run(0, {"STRLEN", "key0"}) == "30000"; }));
  EXPECT_EQ(nodes.Run(0, {"SET", "k", "v"}), kOomReply);
  EXPECT_EQ(nodes.Run(0, {"FLUSHALL"}), "OK");
  EXPECT_TRUE(Eventually([&] { return nodes.Run(0, {"SET", "k", "v"}) == "OK"; }, 60));
}

TEST(DiskFullTest, RefusalsFollowTheRulesOfRedis) {
  Processes nodes(1, {});
  ASSERT_TRUE(nodes.WaitUntilServing());
  Client client = nodes.ClientOf(0), queued = nodes.ClientOf(0);
  ASSERT_EQ(client.Run({"SET", "k", "v"}), "OK");
  ASSERT_EQ(queued.Run({"MULTI"}), "OK");
  ASSERT_EQ(queued.Run({"SET", "k", "w"}), "QUEUED");
  ASSERT_EQ(client.Run({"CONFIG", "SET", "disk-reserve", "1000000000gb"}), "OK");
  ASSERT_TRUE(Eventually([&] { return client.Run({"SET", "k", "v"}) == kOomReply; }));
  EXPECT_TRUE(queued.Run({"EXEC"}).starts_with("-EXECABORT Transaction discarded because of: OOM"));
  EXPECT_EQ(client.Run({"MULTI"}), "OK");
  EXPECT_EQ(client.Run({"GET", "k"}), "QUEUED");
  EXPECT_EQ(client.Run({"DEL", "k"}), "QUEUED");
  EXPECT_EQ(client.Run({"EXEC"}), "v|1");
  const std::string set = "return redis.call('set', KEYS[1], 'v')";
  EXPECT_TRUE(client.Run({"EVAL", set, "1", "k"}).starts_with(kOomReply));
  EXPECT_EQ(client.Run({"EVAL", "redis.call('del', KEYS[1]) " + set, "1", "k"}), "OK");
  EXPECT_EQ(client.Run({"EVAL", "#!lua\nreturn 1", "0"}), kOomReply);
  EXPECT_EQ(client.Run({"EVAL", "#!lua flags=no-writes\nreturn 1", "0"}), "1");
  EXPECT_EQ(client.Run({"EVAL", "#!lua flags=allow-oom\n" + set, "1", "k"}), "OK");
  ASSERT_EQ(client.Run({"CONFIG", "SET", "disk-reserve", "0"}), "OK");
  EXPECT_TRUE(Eventually([&] { return client.Run({"SET", "k", "v"}) == "OK"; }));
}

TEST(DiskFullTest, NodeWithAFullDiskRefusesWritesAndTheOthersKeepServing) {
  Processes nodes(3, {"--appendfsync", "always"});
  ASSERT_TRUE(nodes.WaitUntilServing());
  nodes.Kill(2, SIGTERM);
  nodes.Reap(2);
  const std::string aside = nodes.dir(2) + ".aside";
  std::filesystem::copy(nodes.dir(2), aside, std::filesystem::copy_options::recursive);
  const SmallDisk disk(nodes.dir(2));
  if (!disk.mounted()) GTEST_SKIP() << "mounting a small file system requires root";
  std::filesystem::copy(aside, nodes.dir(2), std::filesystem::copy_options::recursive);
  nodes.Start(2);
  ASSERT_TRUE(nodes.WaitUntilServing());

  Load load(nodes);
  WaitForWrites(load, 200);
  ASSERT_EQ(nodes.Run(0, {"MSET", "a", "1", "b", "2", "c", "3"}), "OK");
  disk.Fill();
  EXPECT_TRUE(Eventually([&] {
    return FieldOf(nodes.Run(2, {"INFO", "persistence"}), "writes_stopped") == "1";
  })) << "the node with the full disk still accepts writes";
  const std::string refused = nodes.Run(2, {"SET", "k", "v"});
  EXPECT_TRUE(refused.starts_with("-MISCONF")) << refused;
  EXPECT_TRUE(Eventually([&] { return nodes.Run(0, {"SET", "other", "v"}) == "OK"; }));
  EXPECT_TRUE(Eventually([&] { return nodes.Run(2, {"GET", "other"}) == "v"; }));
  EXPECT_EQ(nodes.Run(2, {"MGET", "a", "b", "c"}), "1|2|3");
  EXPECT_EQ(DiskField(nodes, 2, "disk_state"), "failed");
  const std::string unstored = nodes.Run(2, {"RING", "WEIGHT", "2"});
  EXPECT_TRUE(unstored.starts_with("-ERR the disk of this node has failed")) << unstored;
  WaitForWrites(load, 200);
  disk.Free();
  ASSERT_TRUE(nodes.WaitUntilServing()) << "the node should recover once there is room again";
  EXPECT_EQ(FieldOf(nodes.Run(2, {"INFO", "persistence"}), "writes_stopped"), "0");
  load.Stop();
  ExpectNothingLost(&nodes, load);
  nodes.Kill(2, SIGTERM);
  nodes.Reap(2);
}

}  // namespace
}  // namespace orrery::cluster
