// What clients see when a node leaves the cluster or is removed from it.

#include <gtest/gtest.h>
#include <signal.h>

#include <atomic>
#include <map>
#include <mutex>
#include <set>
#include <sstream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "cluster/processes.h"
#include "orrery/base/slot.h"

namespace orrery::cluster {
namespace {

constexpr size_t kLeaver = 4;

/// The slot ranges in a reply of CLUSTER NODES, by the client port of their node. Leaves out nodes without
/// slots.
std::map<int, std::vector<std::pair<int, int>>> SlotsOfNodes(const std::string& text) {
  std::map<int, std::vector<std::pair<int, int>>> nodes;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string id, address, word;
    words >> id >> address;
    for (int i = 0; i < 6; ++i) words >> word;
    while (words >> word) {
      const size_t dash = word.find('-');
      const int first = std::stoi(word);
      const int last = dash == std::string::npos ? first : std::stoi(word.substr(dash + 1));
      nodes[std::stoi(address.substr(address.find(':') + 1))].emplace_back(first, last);
    }
  }
  return nodes;
}

/// A client that works like those for Redis Cluster: it sends each key's command to the node in its slot map,
/// and loads a new map only after a MOVED error.
class ClusterClient {
 public:
  explicit ClusterClient(int port) { Learn(port); }

  std::string Run(const std::vector<std::string>& words) {
    for (int tries = 0; tries < 5; ++tries) {
      const int port = ports_[SlotOf(words[1])];
      std::string reply = At(port).Run(words);
      if (!reply.starts_with("-MOVED ")) return reply;
      Learn(port);
    }
    return "-TOOMANY redirections";
  }

 private:
  Client& At(int port) { return clients_.try_emplace(port, port).first->second; }
  // Uses a separate connection, as many clients do.
  void Learn(int port) {
    ports_.clear();
    for (const auto& [node, slots] : SlotsOfNodes(Client(port).Run({"CLUSTER", "NODES"}))) {
      for (const auto& [first, last] : slots) {
        for (int slot = first; slot <= last; ++slot) ports_[static_cast<SlotId>(slot)] = node;
      }
    }
  }

  std::map<SlotId, int> ports_;
  std::map<int, Client> clients_;
};

/// Cluster clients on threads. Each increments its own keys, so that any lost or repeated write shows.
class CountingClients {
 public:
  explicit CountingClients(const Processes& nodes) {
    for (size_t c = 0; c < 3; ++c) threads_.emplace_back([this, &nodes, c] { Work(nodes, c); });
  }
  ~CountingClients() { Stop(); }
  void Stop() {
    stop_ = true;
    for (std::thread& thread : threads_) thread.join();
    threads_.clear();
  }
  void WaitForMore() {
    const int64_t target = done_ + 3000;
    EXPECT_TRUE(Eventually([&] { return done_ >= target; }, 60)) << "the clients make no progress";
  }
  std::vector<std::string> errors() {
    const std::scoped_lock lock(mutex_);
    return errors_;
  }

 private:
  void Work(const Processes& nodes, size_t c) {
    ClusterClient client(nodes.port(c));
    std::map<std::string, int> counts;
    for (int i = 0; !stop_; ++i) {
      const std::string key = "count:" + std::to_string(c) + ":" + std::to_string(i % 100);
      const std::string reply = client.Run({"INCR", key});
      if (reply != std::to_string(++counts[key])) {
        const std::scoped_lock lock(mutex_);
        errors_.push_back(key + ": " + reply + ", not " + std::to_string(counts[key]));
        counts[key] = std::atoi(reply.c_str());
      }
      ++done_;
    }
  }

  std::atomic<bool> stop_ = false;
  std::atomic<int64_t> done_ = 0;
  std::mutex mutex_;
  std::vector<std::string> errors_;
  std::vector<std::thread> threads_;
};

class LeavingTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(nodes_.WaitUntilServing()); }
  void LetLeave(size_t node) {
    ASSERT_EQ(nodes_.Run(node, {"RING", "LEAVE"}), "OK");
    EXPECT_TRUE(Eventually([&] { return nodes_.HasLeft(node); }, 90)) << nodes_.Run(node, {"RING", "STATUS"});
  }
  /// The ports of the nodes that have slots, according to this node. Every slot must have a node.
  std::set<int> Coordinators(size_t at) {
    std::set<int> ports;
    int count = 0;
    for (const auto& [port, slots] : SlotsOfNodes(nodes_.Run(at, {"CLUSTER", "NODES"}))) {
      ports.insert(port);
      for (const auto& [first, last] : slots) count += last - first + 1;
    }
    return count == kSlotCount ? ports : std::set<int>();
  }
  std::set<int> Ports(const std::vector<size_t>& nodes) {
    std::set<int> ports;
    for (size_t node : nodes) ports.insert(nodes_.port(node));
    return ports;
  }
  bool IsMovedToAnother(const std::string& reply, const std::string& key, size_t from) {
    const std::string begin = "-MOVED " + std::to_string(SlotOf(key)) + " 127.0.0.1:";
    if (!reply.starts_with(begin)) return false;
    const int port = std::atoi(reply.c_str() + begin.size());
    return port != nodes_.port(from) && Client(port).Run({"PING"}) == "PONG";
  }

  // Generous timeouts: on a busy machine, processes sometimes stall for a second.
  Processes nodes_{5,
                   {"--failure-detection-timeout", "3000", "--request-timeout", "20000", "--leave-timeout",
                    "2", "--enable-debug-command", "yes"}};
};

TEST_F(LeavingTest, ClusterClientsSeeNoErrorWhenNodesLeaveAndAreStopped) {
  CountingClients clients(nodes_);
  clients.WaitForMore();
  for (const size_t node : {size_t{4}, size_t{3}}) {
    LetLeave(node);
    clients.WaitForMore();
    nodes_.Kill(node, SIGTERM);
    EXPECT_EQ(nodes_.Reap(node), 0);
    clients.WaitForMore();
  }
  clients.Stop();
  EXPECT_EQ(clients.errors(), std::vector<std::string>());
}

TEST_F(LeavingTest, PlainClientsAreServedUntilTheLeaveTimeout) {
  ASSERT_EQ(nodes_.Run(kLeaver, {"CONFIG", "SET", "leave-timeout", "1000"}), "OK");
  Client plain = nodes_.ClientOf(kLeaver), cluster = nodes_.ClientOf(kLeaver);
  cluster.Run({"READONLY"});
  ASSERT_EQ(nodes_.Run(kLeaver, {"RING", "LEAVE"}), "OK");
  const auto step = [&] { return FieldOf(nodes_.Run(kLeaver, {"INFO", "dynamo"}), "leaving"); };
  int count = 0;
  // Two slots, so the leaving node leads a transaction.
  const std::vector<std::string> script = {
      "EVAL", "redis.call('incr', 'twin') return redis.call('incr', 'k')", "2", "k", "twin"};
  const auto exec = [](Client* client, const std::vector<std::string>& keys) {
    client->Run({"MULTI"});
    for (const std::string& key : keys) client->Run({"INCR", key});
    return client->Run({"EXEC"});
  };
  const auto use_until = [&](const std::string& wanted) {
    return Eventually(
        [&] {
          EXPECT_EQ(plain.Run({"INCR", "k"}), std::to_string(++count));
          EXPECT_EQ(plain.Run(script), std::to_string(++count));
          const std::string next = std::to_string(++count);
          EXPECT_EQ(exec(&plain, {"k", "twin", "twin"}), next + "|" + std::to_string(count - 1) + "|" + next);
          return step() == wanted;
        },
        60);
  };
  ASSERT_TRUE(use_until("forwarding"));
  EXPECT_TRUE(IsMovedToAnother(cluster.Run({"GET", "k"}), "k", kLeaver));
  EXPECT_EQ(plain.Run({"GET", "k"}), std::to_string(count));
  EXPECT_EQ(plain.Run({"DBSIZE"}), "2");
  EXPECT_EQ(plain.Run(script), std::to_string(++count));
  EXPECT_TRUE(IsMovedToAnother(exec(&cluster, {"k"}), "k", kLeaver));
  ASSERT_EQ(nodes_.Run(kLeaver, {"CONFIG", "SET", "leave-timeout", "0"}), "OK");
  ASSERT_TRUE(Eventually([&] { return nodes_.HasLeft(kLeaver); }));
  EXPECT_TRUE(IsMovedToAnother(plain.Run({"INCR", "k"}), "k", kLeaver));
  EXPECT_EQ(plain.Run({"DBSIZE"}), "-CLUSTERDOWN this node was removed from the cluster");
  EXPECT_TRUE(IsMovedToAnother(plain.Run({"EVAL", script[1], "1", "k"}), "k", kLeaver));
  EXPECT_TRUE(plain.Run(script).starts_with("-CLUSTERDOWN"));
  EXPECT_TRUE(exec(&plain, {"k", "twin"}).starts_with("-CLUSTERDOWN"));
  EXPECT_EQ(nodes_.Run(0, {"GET", "twin"}), std::to_string(count));
  EXPECT_EQ(nodes_.Run(0, {"GET", "k"}), std::to_string(count)) << "a refused write must not be applied";
}

TEST_F(LeavingTest, BlockedClientIsSentAwayAndLosesNothing) {
  Client waiting = nodes_.ClientOf(kLeaver, 90);
  ASSERT_TRUE(waiting.Send({"BLPOP", "queue", "0"}));
  ASSERT_TRUE(Eventually(
      [&] { return FieldOf(nodes_.Run(kLeaver, {"INFO", "clients"}), "blocked_clients") == "1"; }));
  LetLeave(kLeaver);
  EXPECT_TRUE(IsMovedToAnother(waiting.Receive(), "queue", kLeaver));
  EXPECT_EQ(nodes_.Run(0, {"RPUSH", "queue", "job"}), "1");
  EXPECT_EQ(nodes_.Run(1, {"BLPOP", "queue", "1"}), "queue|job");
}

TEST_F(LeavingTest, NodeThatHasLeftShowsTheRemainingMembers) {
  LetLeave(kLeaver);
  EXPECT_EQ(Coordinators(kLeaver), Ports({0, 1, 2, 3}));
  LetLeave(3);
  EXPECT_TRUE(Eventually([&] { return Coordinators(kLeaver) == Ports({0, 1, 2}); }));
  nodes_.Crash(2);
  EXPECT_TRUE(Eventually([&] { return Coordinators(kLeaver) == Ports({0, 1}); }));
  for (const std::string key : {"a", "b", "c", "d"})
    EXPECT_TRUE(IsMovedToAnother(nodes_.Run(kLeaver, {"GET", key}), key, kLeaver));
}

TEST_F(LeavingTest, NodeRemovedDuringAPartitionSendsItsClientsAway) {
  Client subscriber = nodes_.ClientOf(kLeaver), tracker = nodes_.ClientOf(kLeaver);
  ASSERT_EQ(subscriber.Run({"SUBSCRIBE", "news"}), "subscribe|news|1");
  ASSERT_EQ(tracker.Run({"CLIENT", "TRACKING", "ON", "BCAST"}), "OK");
  const std::string id = nodes_.Run(kLeaver, {"CLUSTER", "MYID"});
  std::vector<std::string> cut = {"DEBUG", "LINK", "DROP"};
  for (size_t node = 0; node < kLeaver; ++node) {
    cut.push_back(nodes_.Run(node, {"CLUSTER", "MYID"}));
    ASSERT_EQ(nodes_.Run(node, {"DEBUG", "LINK", "DROP", id}), "OK");
  }
  ASSERT_EQ(nodes_.Run(kLeaver, cut), "OK");
  ASSERT_TRUE(Eventually([&] { return nodes_.Run(0, {"CLUSTER", "FORGET", id}) == "OK"; }));
  for (size_t node = 0; node <= kLeaver; ++node) ASSERT_EQ(nodes_.Run(node, {"DEBUG", "LINK", "HEAL"}), "OK");
  EXPECT_TRUE(
      Eventually([&] { return IsMovedToAnother(nodes_.Run(kLeaver, {"SET", "k", "v"}), "k", kLeaver); }));
  EXPECT_TRUE(Eventually([&] { return Coordinators(kLeaver) == Ports({0, 1, 2, 3}); }));
  for (Client* listener : {&subscriber, &tracker})
    EXPECT_TRUE(Eventually([&] { return listener->Run({"PING"}) == "-CONNECTION"; }));
}

}  // namespace
}  // namespace orrery::cluster
