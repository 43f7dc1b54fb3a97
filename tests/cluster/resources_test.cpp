// File descriptors, memory and long pipelines of real processes.

#include <gtest/gtest.h>
#include <hiredis/hiredis.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "cluster/processes.h"

namespace orrery::cluster {
namespace {

/// While this object exists, nodes start with this hard limit of open files.
class LowFileLimit {
 public:
  explicit LowFileLimit(int files)
      : path_(testing::TempDir() + "orrery_limited_" + std::to_string(::getpid())) {
    const char* before = std::getenv("ORRERY_SERVER");
    server_ = before == nullptr ? "" : before;
    std::ofstream(path_) << "#!/bin/sh\nulimit -n " << files << "\nexec '"
                         << (server_.empty() ? ORRERY_SERVER : server_) << "' \"$@\"\n";
    ::chmod(path_.c_str(), 0755);
    ::setenv("ORRERY_SERVER", path_.c_str(), 1);
  }
  ~LowFileLimit() {
    server_.empty() ? ::unsetenv("ORRERY_SERVER") : ::setenv("ORRERY_SERVER", server_.c_str(), 1);
    ::unlink(path_.c_str());
  }

 private:
  const std::string path_;
  std::string server_;
};

/// Connections that send nothing.
class IdleConnections {
 public:
  IdleConnections(int port, int count) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<uint16_t>(port));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    for (int i = 0; i < count; ++i) {
      sockets_.push_back(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
      EXPECT_EQ(::connect(sockets_.back(), reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    }
  }
  ~IdleConnections() {
    for (const int socket : sockets_) ::close(socket);
  }

 private:
  std::vector<int> sockets_;
};

void WriteValues(Client& client, int count, size_t bytes) {
  const std::string value(bytes, 'v');
  constexpr int kTogether = 100;
  for (int i = 0; i < count; i += kTogether) {
    for (int j = i; j < i + kTogether; ++j)
      ASSERT_TRUE(client.Send({"SET", "key:" + std::to_string(j), value}));
    for (int j = 0; j < kTogether; ++j) ASSERT_EQ(client.Receive(), "OK");
  }
}

class FileLimitTest : public testing::TestWithParam<int> {};

TEST_P(FileLimitTest, WritesContinueWhileIdleClientsUseAllTheirFiles) {
  const LowFileLimit limit(GetParam());
  // Small write buffers produce many table files.
  Processes nodes(1, {"--write-buffer-size", "1mb"});
  ASSERT_TRUE(nodes.WaitUntilServing());
  Client client = nodes.ClientOf(0, 30);
  ASSERT_EQ(client.Run({"SET", "k", "v"}), "OK");
  const IdleConnections idle(nodes.port(0), GetParam() + 100);
  WriteValues(client, 20'000, 2000);
  EXPECT_EQ(FieldOf(client.Run({"INFO", "persistence"}), "writes_stopped"), "0");
  EXPECT_NE(FieldOf(client.Run({"INFO", "stats"}), "rejected_connections"), "0");
  const std::string maxclients = FieldOf(client.Run({"INFO", "clients"}), "maxclients");
  EXPECT_LT(std::stoi(maxclients), GetParam());
  EXPECT_EQ(client.Run({"CONFIG", "GET", "maxclients"}), "maxclients|" + maxclients);
  EXPECT_EQ(client.Run({"CONFIG", "SET", "maxclients", "10000"}),
            "-ERR CONFIG SET failed (possibly related to argument 'maxclients') - The operating system is "
            "not able to "
            "handle the specified number of clients, try with " +
                maxclients);
}

INSTANTIATE_TEST_SUITE_P(Limits, FileLimitTest, testing::Values(256, 1024));

TEST(StartTest, NodeWithoutFilesForItselfDoesNotStart) {
  const LowFileLimit limit(64);
  Processes nodes(1, {});
  EXPECT_EQ(nodes.Reap(0), 1);
  std::ifstream log(nodes.dir(0) + "/log");
  const std::string text{std::istreambuf_iterator<char>(log), {}};
  EXPECT_NE(text.find("'ulimit -n' of 64 is not enough for the server to start"), std::string::npos) << text;
}

TEST(MemoryTest, RowCachesOfAllLoopsTogetherHaveTheConfiguredSize) {
  Processes nodes(1, {"--threads", "4", "--row-cache-size", "4mb"});
  ASSERT_TRUE(nodes.WaitUntilServing());
  Client client = nodes.ClientOf(0);
  WriteValues(client, 20'000, 1000);
  const uint64_t bytes = std::stoull(FieldOf(client.Run({"INFO", "rocksdb"}), "row_cache_bytes"));
  EXPECT_GT(bytes, 3u << 20);
  EXPECT_LE(bytes, 4u << 20);
}

TEST(MemoryTest, RowCacheLeavesRoomForTheRestOfTheProcess) {
  Processes nodes(1, {"--row-cache-size", "32mb", "--block-cache-size", "1mb", "--backlog-size", "1mb"});
  ASSERT_TRUE(nodes.WaitUntilServing());
  Client client = nodes.ClientOf(0);
  WriteValues(client, 30'000, 1000);
  const auto bytes = [&] { return std::stoull(FieldOf(client.Run({"INFO", "rocksdb"}), "row_cache_bytes")); };
  EXPECT_TRUE(Eventually([&] { return bytes() < 17u << 20; }));
  EXPECT_GT(bytes(), 15u << 20);
  const uint64_t limit = std::stoull(FieldOf(client.Run({"INFO", "rocksdb"}), "row_cache_limit"));
  EXPECT_TRUE(limit > 15u << 20 && limit < 32u << 20) << limit;
  EXPECT_EQ(client.Run({"GET", "key:0"}), std::string(1000, 'v'));
}

// Until the client is gone, the node keeps 300 MB of replies for it.
Client ClientThatReadsNoReplies(Processes& nodes) {
  Client client = nodes.ClientOf(0);
  EXPECT_EQ(client.Run({"SET", "k", std::string(10'000, 'v')}), "OK");
  for (int i = 0; i < 30'000 && client.connected(); ++i) EXPECT_TRUE(client.Send({"GET", "k"}));
  return client;
}

void ExpectReleaseOfUnreadReplies(Processes& nodes) {
  ASSERT_TRUE(nodes.WaitUntilServing());
  const int64_t before = nodes.ResidentBytes(0);
  {
    const Client greedy = ClientThatReadsNoReplies(nodes);
    ASSERT_TRUE(Eventually([&] { return nodes.ResidentBytes(0) > before + (200 << 20); }));
  }
  // From here on the node is idle.
  EXPECT_TRUE(Eventually([&] { return nodes.ResidentBytes(0) < before + (50 << 20); }));
}

TEST(MemoryTest, IdleNodeReleasesMemory) {
  Processes nodes(1, {}, {.prepare = [](Processes* processes) {
                    processes->SetEnvironment(0, "MALLOC_CONF", "dirty_decay_ms:1000");
                  }});
  ExpectReleaseOfUnreadReplies(nodes);
}

// The allocator alone would keep the pages for five minutes.
TEST(MemoryTest, NodeAboveItsSettingsKeepsNoFreedMemory) {
  Processes nodes(1, {"--row-cache-size", "4mb", "--block-cache-size", "8mb", "--write-buffer-size", "8mb",
                      "--backlog-size", "1mb"});
  ExpectReleaseOfUnreadReplies(nodes);
}

// The text of /proc/PID/status shows whether a process may get huge pages.
bool MayGetHugePages(pid_t pid) {
  std::ifstream status("/proc/" + std::to_string(pid) + "/status");
  return std::string(std::istreambuf_iterator<char>(status), {}).find("THP_enabled:\t1") != std::string::npos;
}

TEST(MemoryTest, NodeGetsHugePagesOnlyWellBelowItsSettings) {
  if (!MayGetHugePages(::getpid())) GTEST_SKIP() << "this system has no huge pages";
  Processes nodes(1, {"--row-cache-size", "4mb", "--block-cache-size", "8mb", "--write-buffer-size", "8mb",
                      "--backlog-size", "200mb"});
  ASSERT_TRUE(nodes.WaitUntilServing());
  {
    const Client greedy = ClientThatReadsNoReplies(nodes);
    EXPECT_TRUE(Eventually([&] { return !MayGetHugePages(nodes.pid(0)); }));
  }
  EXPECT_TRUE(
      Eventually([&] { return nodes.Run(0, {"MEMORY", "PURGE"}) == "OK" && MayGetHugePages(nodes.pid(0)); }));
}

void ExpectLoadOfALargeSetAfter(int signal) {
  constexpr int kSetSize = 20'000;
  Processes nodes(1, {});
  const auto add = [&](int first) {
    std::vector<std::string> command = {"SADD", "set"};
    for (int i = first; i < first + kSetSize; ++i) command.push_back(std::to_string(i));
    return nodes.Run(0, command);
  };
  const auto number = [&](const std::string& name) {
    return FieldOf(nodes.Run(0, {"INFO", "rocksdb"}), name);
  };
  ASSERT_TRUE(nodes.WaitUntilServing());
  ASSERT_EQ(add(0), std::to_string(kSetSize));
  if (signal == SIGKILL) nodes.Run(0, {"SCARD", "set"});  // waits until all members are applied
  nodes.Kill(0, signal);
  ASSERT_EQ(nodes.Reap(0) == 0, signal == SIGTERM);
  nodes.Start(0);
  ASSERT_TRUE(nodes.WaitUntilServing());
  ASSERT_TRUE(Eventually([&] { return std::stoi(number("row_cache_rows")) > kSetSize; }));
  ASSERT_TRUE(Eventually([&] { return number("row_cache_slots_to_load") == "0"; }));
  const int hits = std::stoi(number("row_cache_hits"));
  const int misses = std::stoi(number("row_cache_misses"));  // the start has read the key counts
  EXPECT_EQ(add(kSetSize / 2), std::to_string(kSetSize / 2));
  ASSERT_TRUE(Eventually([&] { return std::stoi(number("row_cache_hits")) > hits + kSetSize; }));
  EXPECT_LT(std::stoi(number("row_cache_misses")), misses + 100);
}

// The new process usually has to apply the rest of the members.
TEST(MemoryTest, RestartedNodeLoadsALargeSet) {
  ExpectLoadOfALargeSetAfter(SIGTERM);
}

// The set's rows then come from the journal, and are dirty.
TEST(MemoryTest, KilledNodeLoadsALargeSet) {
  ExpectLoadOfALargeSetAfter(SIGKILL);
}

TEST(MemoryTest, ElementsOfANewKeyAreNotLookedUpInTheFiles) {
  Processes nodes(3, {"--row-cache-size", "1mb", "--write-quorum", "3"});
  ASSERT_TRUE(nodes.WaitUntilServing());
  Client client = nodes.ClientOf(0);
  const auto add_hash = [&](int number) {
    std::vector<std::string> command = {"HSET", "{slot}" + std::to_string(number)};
    for (int i = 0; i < 50; ++i) command.insert(command.end(), {std::to_string(i), std::string(1000, 'v')});
    ASSERT_EQ(client.Run(command), "50");
  };
  constexpr int kHashes = 200;
  for (int i = 0; i < kHashes; ++i) add_hash(i);
  for (size_t node = 0; node < 3; ++node) {
    const int misses = std::stoi(FieldOf(nodes.Run(node, {"INFO", "rocksdb"}), "row_cache_misses"));
    EXPECT_GT(misses, 0);
    EXPECT_LT(misses, 5 * kHashes);
  }
}

TEST(LongPipelineTest, ThreeNodesAnswerAllOfItInOrder) {
  Processes nodes(3, {});
  ASSERT_TRUE(nodes.WaitUntilServing());
  Client client = nodes.ClientOf(0, 60);
  constexpr int kKeys = 1000;
  for (int i = 0; i < kKeys; ++i) {
    ASSERT_EQ(client.Run({"SET", "key:" + std::to_string(i), std::to_string(i) + std::string(500, 'v')}),
              "OK");
  }
  constexpr int kCommands = 200'000;
  for (int i = 0; i < kCommands; ++i) ASSERT_TRUE(client.Send({"GET", "key:" + std::to_string(i % kKeys)}));
  for (int i = 0; i < kCommands; ++i) {
    ASSERT_EQ(client.Receive(), std::to_string(i % kKeys) + std::string(500, 'v')) << i;
  }
}

}  // namespace
}  // namespace orrery::cluster
