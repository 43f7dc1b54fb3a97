#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <future>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "cluster/processes.h"

namespace orrery::cluster {
namespace {

// Blocked clients on real processes.
class BlockingTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(nodes_.WaitUntilServing());
    const std::string first = nodes_.HomesOf("queue").front();
    for (size_t i = 0; i < nodes_.size(); ++i) {
      if (nodes_.address(i) == first) coordinator_ = i;
    }
  }
  /// The i-th of the nodes that do not coordinate the key.
  size_t Other(size_t i) const { return (coordinator_ + 1 + i) % nodes_.size(); }

  /// Starts a client that blocks. Returns once the client is blocked.
  std::future<std::string> Wait(size_t node, const std::vector<std::string>& command) {
    const std::string before = BlockedAt(node);
    auto reply = std::async(std::launch::async, [this, node, command] { return nodes_.Run(node, command); });
    EXPECT_TRUE(Eventually([&] { return BlockedAt(node) != before; }));
    // Connections take turns among the loops. One of these requests therefore takes the same path, and the
    // coordinator has received the blocked request before it.
    for (int loop = 0; loop < 3; ++loop) EXPECT_TRUE(nodes_.Run(node, {"EXISTS", "queue"}).starts_with("0"));
    return reply;
  }
  std::string BlockedAt(size_t node) {
    return FieldOf(nodes_.Run(node, {"INFO", "clients"}), "blocked_clients");
  }
  /// Repeats the command until it succeeds, as clients do while the nodes are still finding each other.
  std::string RunUntilDone(size_t node, const std::vector<std::string>& command) {
    std::string reply;
    EXPECT_TRUE(Eventually([&] {
      reply = nodes_.Run(node, command);
      return !reply.starts_with("-");
    })) << reply;
    return reply;
  }

  Processes nodes_{3, {}};
  size_t coordinator_ = 0;
};

TEST_F(BlockingTest, ServesBlockedClientsInOrderWhicheverNodeTheyUse) {
  std::vector<std::future<std::string>> waiting;
  for (size_t i = 0; i < 6; ++i) waiting.push_back(Wait(i % 3, {"BZPOPMIN", "queue", "0"}));
  for (size_t i = 0; i < 6; ++i) {
    const std::string member = "m" + std::to_string(i);
    EXPECT_EQ(nodes_.Run((i + 1) % 3, {"ZADD", "queue", "1", member}), "1");
    EXPECT_EQ(waiting[i].get(), "queue|" + member + "|1");
  }
}

TEST_F(BlockingTest, APopOfUnknownOutcomeClosesTheConnectionIfConfigured) {
  ASSERT_EQ(nodes_.Run(Other(1), {"CONFIG", "SET", "disconnect-on-unknown", "yes"}), "OK");
  Client told = nodes_.ClientOf(Other(0)), disconnected = nodes_.ClientOf(Other(1));
  // A loop that has just started holds requests back until it has compared placements with a peer.
  for (Client* client : {&told, &disconnected}) ASSERT_EQ(client->Run({"EXISTS", "queue"}), "0");
  nodes_.Kill(coordinator_, SIGSTOP);
  for (Client* client : {&told, &disconnected}) ASSERT_TRUE(client->Send({"BRPOP", "queue", "5"}));
  EXPECT_THAT(told.Receive(), testing::StartsWith("-UNKNOWN"));
  EXPECT_THAT(disconnected.Receive(), testing::StartsWith("-CONNECTION"));
  nodes_.Crash(coordinator_);
}

/// Sends these bytes, closes the sending side, and returns everything that the node replies until it closes.
std::string SayAndEnd(int port, const std::string& bytes) {
  const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  EXPECT_EQ(::connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
  EXPECT_EQ(::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL), static_cast<ssize_t>(bytes.size()));
  ::shutdown(fd, SHUT_WR);
  std::string said;
  char piece[4096];
  for (pollfd ready{fd, POLLIN, 0}; ::poll(&ready, 1, 20'000) > 0;) {
    const ssize_t n = ::recv(fd, piece, sizeof(piece), 0);
    if (n <= 0) break;
    said.append(piece, static_cast<size_t>(n));
  }
  ::close(fd);
  return said;
}

TEST_F(BlockingTest, ClientThatHasClosedItsSendingSideIsNotBlocked) {
  EXPECT_EQ(nodes_.Run(0, {"RPUSH", "queue", "a"}), "1");
  EXPECT_EQ(SayAndEnd(nodes_.port(Other(0)), "PING\r\nBLPOP queue 0\r\nRENAME queue queue\r\nPING\r\n"),
            "+PONG\r\n*2\r\n$5\r\nqueue\r\n$1\r\na\r\n-ERR no such key\r\n+PONG\r\n");
  EXPECT_EQ(SayAndEnd(nodes_.port(Other(0)), "PING\r\nBLPOP queue 0\r\nPING\r\n"), "+PONG\r\n");
  EXPECT_EQ(nodes_.Run(0, {"RPUSH", "queue", "b"}), "1");
  EXPECT_EQ(nodes_.Run(0, {"LLEN", "queue"}), "1") << "the element was given to a client that had left";
}

TEST_F(BlockingTest, BlockedClientsSurviveTheCoordinatorAndKeepTheirOrder) {
  auto first = Wait(Other(0), {"BZPOPMIN", "queue", "0"});
  auto second = Wait(Other(1), {"BZPOPMIN", "queue", "0"});
  nodes_.Crash(coordinator_);
  RunUntilDone(Other(1), {"ZADD", "queue", "1", "a"});
  EXPECT_EQ(first.get(), "queue|a|1");
  // The second client is still blocked when the coordinator returns and takes over again.
  nodes_.Start(coordinator_);
  ASSERT_TRUE(nodes_.WaitUntilServing());
  RunUntilDone(coordinator_, {"ZADD", "queue", "1", "b"});
  EXPECT_EQ(second.get(), "queue|b|1");
  EXPECT_EQ(nodes_.Run(0, {"ZCARD", "queue"}), "0");
}

TEST_F(BlockingTest, ListsServeBlockedClientsOfAllNodesEvenAfterTheCoordinatorDies) {
  auto first = Wait(Other(0), {"BLPOP", "queue", "0"});
  auto second = Wait(Other(1), {"BLMOVE", "queue", "taken", "LEFT", "RIGHT", "0"});
  auto third = Wait(coordinator_, {"BLMPOP", "0", "2", "none", "queue", "RIGHT"});
  EXPECT_EQ(nodes_.Run(Other(1), {"RPUSH", "queue", "a"}), "1");
  EXPECT_EQ(first.get(), "queue|a");
  auto fourth = Wait(Other(0), {"BRPOP", "queue", "0"});
  nodes_.Crash(coordinator_);
  EXPECT_EQ(third.get(), "-CONNECTION");
  RunUntilDone(Other(1), {"RPUSH", "queue", "b"});
  RunUntilDone(Other(0), {"RPUSH", "queue", "c"});
  // The two blocked requests reach the slot's new coordinator in either order.
  const std::string moved = second.get();
  EXPECT_THAT(moved, testing::AnyOf("b", "c"));
  EXPECT_EQ(fourth.get(), moved == "b" ? "queue|c" : "queue|b");
  EXPECT_EQ(RunUntilDone(Other(0), {"LRANGE", "taken", "0", "-1"}), moved);
  EXPECT_EQ(RunUntilDone(Other(1), {"LLEN", "queue"}), "0");
}

TEST_F(BlockingTest, NothingIsPoppedForADisconnectedClient) {
  {
    Client leaves = nodes_.ClientOf(Other(0));
    const std::string before = BlockedAt(Other(0));
    leaves.Send({"BLPOP", "queue", "0"});
    EXPECT_TRUE(Eventually([&] { return BlockedAt(Other(0)) != before; }));
  }
  EXPECT_TRUE(Eventually([&] { return BlockedAt(Other(0)) == "0"; }));
  EXPECT_EQ(nodes_.Run(Other(1), {"RPUSH", "queue", "a"}), "1");
  EXPECT_EQ(nodes_.Run(Other(0), {"LLEN", "queue"}), "1");
}

// Regression: the node had stopped reading, so the dead client took the next job.
TEST_F(BlockingTest, NoticesTheEndOfAClientThatHasSentMuchMore) {
  {
    Client leaves = nodes_.ClientOf(Other(0));
    leaves.Send({"BLPOP", "queue", "0"});
    leaves.Send({"SET", "later", std::string(200'000, 'x')});
    ASSERT_TRUE(Eventually([&] { return BlockedAt(Other(0)) == "1"; }));
  }
  ASSERT_TRUE(Eventually([&] { return BlockedAt(Other(0)) == "0"; }));
  EXPECT_EQ(nodes_.Run(Other(0), {"RPUSH", "queue", "job"}), "1");
  EXPECT_EQ(nodes_.Run(Other(0), {"LPOP", "queue"}), "job");
  EXPECT_EQ(nodes_.Run(Other(0), {"EXISTS", "later"}), "0");
}

TEST_F(BlockingTest, BlocksInAPipelineAndIsUnblocked) {
  Client client = nodes_.ClientOf(Other(0));
  const std::string id = client.Run({"CLIENT", "ID"});
  for (const auto& [how, expected] : {std::pair<std::vector<std::string>, std::string>{{}, "(nil)"},
                                      {{"TIMEOUT"}, "(nil)"},
                                      {{"ERROR"}, "-UNBLOCKED client unblocked via CLIENT UNBLOCK"}}) {
    const std::string before = BlockedAt(Other(0));
    client.Send({"SET", "before", "1"});
    client.Send({"BLPOP", "queue", "0"});
    client.Send({"GET", "before"});
    EXPECT_TRUE(Eventually([&] { return BlockedAt(Other(0)) != before; }));
    std::vector<std::string> unblock{"CLIENT", "UNBLOCK", id};
    unblock.append_range(how);
    // Succeeds only once the client is blocked.
    EXPECT_TRUE(Eventually([&] { return nodes_.Run(Other(0), unblock) == "1"; }));
    EXPECT_EQ(client.Receive(), "OK");
    EXPECT_EQ(client.Receive(), expected);
    EXPECT_EQ(client.Receive(), "1");
    EXPECT_EQ(nodes_.Run(Other(0), unblock), "0");
  }
}

TEST_F(BlockingTest, NodeStopsWithoutWaitingForBlockedClients) {
  auto waiting = Wait(coordinator_, {"BZPOPMIN", "queue", "0"});
  auto elsewhere = Wait(Other(0), {"BZPOPMIN", "queue", "0"});
  nodes_.Kill(coordinator_, SIGTERM);
  EXPECT_EQ(nodes_.Reap(coordinator_), 0);
  EXPECT_EQ(waiting.get(), "-CONNECTION");
  RunUntilDone(Other(1), {"ZADD", "queue", "1", "a"});
  EXPECT_EQ(elsewhere.get(), "queue|a|1");
}

// Producers and consumers use all nodes while the coordinator is killed and restarted. No acknowledged
// element may remain, except for pops of which the consumer was told that the outcome is unknown. While the
// nodes disagree about the coordinator, two of them may give out the same element: at most once per consumer
// and change.
TEST_F(BlockingTest, QueueUnderLoadLosesNothingWhenTheCoordinatorDies) {
  constexpr size_t kProducers = 2;
  constexpr size_t kConsumers = 3;
  std::atomic<bool> stop = false;
  std::atomic<size_t> produced = 0;
  std::vector<std::set<std::string>> added(kProducers);
  std::vector<std::vector<std::string>> taken(kConsumers);
  std::vector<size_t> unknown(kConsumers);
  std::vector<std::thread> threads;
  for (size_t p = 0; p < kProducers; ++p) {
    threads.emplace_back([&, p] {
      Client client = nodes_.ClientOf(Other(p));
      for (size_t i = 0; !stop; ++i) {
        const std::string member = std::to_string(p) + "-" + std::to_string(i);
        if (client.Run({"ZADD", "queue", "1", member}) == "1") added[p].insert(member), ++produced;
      }
    });
  }
  std::atomic<bool> producing = true;
  for (size_t c = 0; c < kConsumers; ++c) {
    threads.emplace_back([&, c] {
      Client client = nodes_.ClientOf(Other(c % 2));
      for (;;) {
        const bool last = !producing;
        const std::string reply = client.Run({"BZPOPMIN", "queue", "0.5"});
        if (reply.starts_with("queue|")) {
          taken[c].push_back(reply.substr(6, reply.rfind('|') - 6));
        } else if (reply.starts_with("-UNKNOWN") || reply.starts_with("-CONNECTION")) {
          ++unknown[c];
        } else if (last && reply == "(nil)") {
          return;
        }
      }
    });
  }
  const auto wait_for_more = [&](size_t more) {
    const size_t goal = produced + more;
    EXPECT_TRUE(Eventually([&] { return produced >= goal; }, 60));
  };
  wait_for_more(200);
  nodes_.Crash(coordinator_);
  wait_for_more(200);
  nodes_.Start(coordinator_);
  wait_for_more(200);
  stop = true;
  for (size_t p = 0; p < kProducers; ++p) threads[p].join();
  producing = false;
  for (size_t c = 0; c < kConsumers; ++c) threads[kProducers + c].join();

  std::multiset<std::string> all;
  for (const auto& some : taken) all.insert(some.begin(), some.end());
  const size_t twice = all.size() - std::set<std::string>(all.begin(), all.end()).size();
  size_t lost = 0;
  for (const auto& some : added) {
    lost += static_cast<size_t>(
        std::count_if(some.begin(), some.end(), [&](const auto& m) { return !all.contains(m); }));
  }
  size_t in_doubt = 0;
  for (size_t n : unknown) in_doubt += n;
  EXPECT_LE(twice, 2 * kConsumers);
  EXPECT_LE(lost, in_doubt);
  EXPECT_EQ(nodes_.Run(Other(0), {"ZCARD", "queue"}), "0");
}

}  // namespace
}  // namespace orrery::cluster
