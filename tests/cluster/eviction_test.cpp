// Eviction as clients see it. tests/simulation/scenarios/eviction_scenarios.cpp has the rules under faults,
// and tests/bench/eviction measures hit rates.

#include <gtest/gtest.h>

#include <filesystem>
#include <random>
#include <string>
#include <vector>

#include "cluster/processes.h"
#include "cluster/small_disk.h"

namespace orrery::cluster {
namespace {

constexpr int64_t kCacheBytes = 300'000;

class Cache : public Processes {
 public:
  Cache(size_t nodes, const std::string& policy)
      : Processes(nodes, {"--maxmemory", std::to_string(kCacheBytes), "--maxmemory-policy", policy}) {}

  int64_t Figure(size_t node, const std::string& name) {
    return std::stoll("0" + FieldOf(Run(node, {"INFO"}), name));
  }
  bool Shrinks() {
    return Eventually([this] {
      for (const size_t node : running()) {
        if (Figure(node, "used_memory") > kCacheBytes) return false;
      }
      return true;
    });
  }
};

// Writes values of 1 KB, and returns the first reply that is not OK.
std::string WriteCached(Client* client, const std::string& prefix, int count,
                        std::vector<std::string> options = {}) {
  options.insert(options.begin(), {"SET", "", std::string(1000, 'v')});
  for (int i = 0; i < count; ++i) {
    options[1] = prefix + std::to_string(i);
    if (std::string reply = client->Run(options); reply != "OK") return reply;
  }
  return "OK";
}

int CountCached(Client* client, const std::string& prefix, int count, const std::string& command = "EXISTS") {
  std::vector<std::string> words = {command};
  for (int i = 0; i < count; ++i) words.push_back(prefix + std::to_string(i));
  return std::stoi(client->Run(words));
}

TEST(EvictionTest, KeysThatAreReadStayAndEachEvictionIsCountedOnce) {
  Cache nodes(3, "allkeys-lru");
  ASSERT_TRUE(nodes.WaitUntilServing());
  Client client = nodes.ClientOf(0);
  ASSERT_EQ(WriteCached(&client, "hot", 20), "OK");
  ASSERT_EQ(client.Run({"CONFIG", "SET", "maxmemory-samples", "20"}), "OK");
  for (int round = 0; round < 40; ++round) {
    ASSERT_EQ(WriteCached(&client, "cold" + std::to_string(round) + ":", 25), "OK");
    CountCached(&client, "hot", 20, "TOUCH");
  }
  ASSERT_TRUE(nodes.Shrinks());
  EXPECT_GE(CountCached(&client, "hot", 20), 18);
  EXPECT_LE(CountCached(&client, "cold0:", 25), 2);
  EXPECT_GT(nodes.Figure(0, "used_memory"), kCacheBytes * 8 / 10);
  EXPECT_TRUE(Eventually([&] {
    int64_t keys = std::stoll(client.Run({"DBSIZE"}));
    for (const size_t node : nodes.running()) keys += nodes.Figure(node, "evicted_keys");
    return keys == 1020;
  }));
}

TEST(EvictionTest, VolatilePolicyRefusesWritesOnAllNodesOnceNoKeyHasAnExpiry) {
  Cache nodes(3, "volatile-ttl");
  ASSERT_TRUE(nodes.WaitUntilServing());
  Client client = nodes.ClientOf(0);
  ASSERT_EQ(WriteCached(&client, "volatile", 100, {"EX", "1000"}), "OK");
  ASSERT_EQ(WriteCached(&client, "kept", 280), "OK");
  WriteCached(&client, "more", 20);
  for (const size_t node : nodes.running())
    EXPECT_TRUE(Eventually([&] { return nodes.Run(node, {"SET", "probe", "v"}).starts_with("-OOM"); }));
  EXPECT_EQ(CountCached(&client, "volatile", 100), 0);
  EXPECT_EQ(CountCached(&client, "kept", 280, "DEL"), 280);
  EXPECT_TRUE(Eventually([&] { return nodes.Run(1, {"SET", "probe", "v"}) == "OK"; }));
}

TEST(EvictionTest, ListenersAndClientCachesLearnOfIt) {
  Cache nodes(3, "allkeys-random");
  ASSERT_TRUE(nodes.WaitUntilServing());
  Client client = nodes.ClientOf(0), listener = nodes.ClientOf(1), cache = nodes.ClientOf(2),
         reader = nodes.ClientOf(2);
  ASSERT_EQ(client.Run({"CONFIG", "SET", "notify-keyspace-events", "Ee"}), "OK");
  ASSERT_EQ(client.Run({"HSET", "key", "field", "value"}), "1");
  listener.Run({"SUBSCRIBE", "__keyevent@0__:evicted"});
  const std::string id = cache.Run({"CLIENT", "ID"});
  cache.Run({"SUBSCRIBE", "__redis__:invalidate"});
  ASSERT_EQ(reader.Run({"CLIENT", "TRACKING", "ON", "REDIRECT", id}), "OK");
  ASSERT_EQ(reader.Run({"HGET", "key", "field"}), "value");
  ASSERT_EQ(client.Run({"CONFIG", "SET", "maxmemory", "1"}), "OK");
  EXPECT_EQ(listener.Receive(), "message|__keyevent@0__:evicted|key");
  const std::string invalidation = cache.Receive();
  EXPECT_TRUE(invalidation.starts_with("message|__redis__:invalidate|")) << invalidation;
}

TEST(EvictionTest, IdleTimeAndFrequencyFollowUse) {
  Cache nodes(3, "allkeys-lru");
  ASSERT_TRUE(nodes.WaitUntilServing());
  ASSERT_EQ(nodes.Run(0, {"SET", "key", "v"}), "OK");
  const std::string dump = nodes.Run(0, {"DUMP", "key"});
  for (const size_t node : nodes.running()) {
    Client client = nodes.ClientOf(node);
    const auto is_idle = [&] { return std::stoi(client.Run({"OBJECT", "IDLETIME", "key"})) >= 1000; };
    const auto make_idle = [&] { client.Run({"RESTORE", "key", "0", dump, "REPLACE", "IDLETIME", "1000"}); };
    make_idle();
    for (const char* command : {"TTL", "TYPE", "EXISTS"}) client.Run({command, "key"});
    EXPECT_TRUE(is_idle());
    client.Run({"MGET", "other", "key"});
    EXPECT_FALSE(is_idle());
    make_idle();
    EXPECT_EQ(client.Run({"CLIENT", "NO-TOUCH", "ON"}), "OK");
    EXPECT_EQ(client.Run({"GET", "key"}), "v");
    EXPECT_EQ(client.Run({"EVAL", "return redis.call('GET', KEYS[1])", "1", "key"}), "v");
    EXPECT_TRUE(is_idle());
    EXPECT_EQ(client.Run({"TOUCH", "key"}), "1");
    EXPECT_FALSE(is_idle());
  }
  Client client = nodes.ClientOf(0);
  EXPECT_TRUE(
      client.Run({"OBJECT", "FREQ", "key"}).starts_with("-ERR An LFU maxmemory policy is not selected"));
  client.Run(
      {"CONFIG", "SET", "maxmemory-policy", "allkeys-lfu", "lfu-log-factor", "0", "lfu-decay-time", "0"});
  EXPECT_TRUE(
      client.Run({"OBJECT", "IDLETIME", "key"}).starts_with("-ERR An LFU maxmemory policy is selected"));
  client.Run({"RESTORE", "key", "0", dump, "REPLACE", "FREQ", "100"});
  for (int i = 0; i < 3; ++i) client.Run({"GET", "key"});
  EXPECT_EQ(client.Run({"OBJECT", "FREQ", "key"}), "103");
  client.Run({"DEL", "key"});
  client.Run({"SET", "key", "v"});
  EXPECT_EQ(client.Run({"OBJECT", "FREQ", "key"}), "5");
}

// A count that is too high or too low would not end at 0.
TEST(EvictionTest, DataOfAnEarlierReleaseStaysUntilAnOperatorAgrees) {
  for (const std::string archive : {"format-1.tar.gz", "format-2.tar.gz"}) {
    Processes::How how;
    how.prepare = [&](Processes* nodes) {
      const std::string unpack =
          "tar -xzf '" ORRERY_STORED_DATA "/" + archive + "' -C '" + nodes->dir(0) + "'";
      ASSERT_EQ(std::system(unpack.c_str()), 0);
    };
    Processes nodes(1, {"--maxmemory", "1", "--maxmemory-policy", "allkeys-lru"}, how);
    ASSERT_TRUE(nodes.WaitUntilServing());
    const auto field = [&](const std::string& name) {
      return FieldOf(nodes.Run(0, {"INFO", "memory"}), name);
    };
    ASSERT_TRUE(
        Eventually([&] { return nodes.Log(0).find("CONFIG SET eviction yes") != std::string::npos; }));
    EXPECT_EQ(field("maxmemory_policy"), "noeviction");
    EXPECT_EQ(nodes.Run(0, {"DBSIZE"}), "14");
    ASSERT_EQ(nodes.Run(0, {"CONFIG", "SET", "eviction", "yes", "maxmemory", "0"}), "OK");
    ASSERT_TRUE(Eventually([&] { return field("used_memory_uncounted_slots") == "0"; }));
    const std::string counted = field("used_memory");
    EXPECT_GT(std::stoi(counted), 1000);
    nodes.Crash(0);
    nodes.Start(0);
    ASSERT_TRUE(nodes.WaitUntilServing());
    EXPECT_TRUE(Eventually([&] { return field("used_memory") == counted; }));
    ASSERT_EQ(nodes.Run(0, {"CONFIG", "SET", "maxmemory", "1"}), "OK");
    EXPECT_TRUE(Eventually([&] { return field("used_memory") == "0" && nodes.Run(0, {"DBSIZE"}) == "0"; }));
  }
}

TEST(EvictionTest, DiskThatFillsUpMakesRoomForNewKeys) {
  Processes nodes(1, {"--maxmemory-policy", "allkeys-lru"}, {.started = 0});
  std::filesystem::create_directories(nodes.dir(0));
  const SmallDisk disk(nodes.dir(0));
  if (!disk.mounted()) GTEST_SKIP() << "mounting a small file system requires root";
  nodes.Start(0);
  ASSERT_TRUE(nodes.WaitUntilServing());
  std::mt19937_64 random(1);
  Client client = nodes.ClientOf(0);
  // More than the disk holds. It is in memory, so the writes may outrun compactions for a moment.
  constexpr int kKeys = 3000;
  for (int i = 0; i < kKeys; ++i) {
    std::string value(30'000, '\0');
    for (char& byte : value) byte = static_cast<char>(random());
    ASSERT_TRUE(Eventually([&] { return client.Run({"SET", "key" + std::to_string(i), value}) == "OK"; }))
        << i;
  }
  EXPECT_EQ(client.Run({"STRLEN", "key" + std::to_string(kKeys - 1)}), "30000");
  EXPECT_GT(std::stoi(client.Run({"DBSIZE"})), 200);
}

}  // namespace
}  // namespace orrery::cluster
