#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <cstdlib>
#include <iostream>
#include <random>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "cluster/load.h"

namespace orrery::cluster {
namespace {

constexpr size_t kCountingNodes = 5;
constexpr size_t kClients = 8;

struct Count {
  std::atomic<int64_t> acknowledged = 0;
  std::atomic<int64_t> unknown = 0;
  std::atomic<int64_t> refused = 0;
};

// Clients that increment a counter until they are stopped, each through its own node.
class Counting {
 public:
  explicit Counting(const Processes& nodes) {
    for (size_t c = 0; c < kClients; ++c) threads_.emplace_back([this, &nodes, c] { Work(nodes, c); });
  }
  ~Counting() { Stop(); }
  void Stop() {
    stop_ = true;
    for (std::thread& thread : threads_) thread.join();
    threads_.clear();
  }
  const Count& count() const { return count_; }

 private:
  void Work(const Processes& nodes, size_t c) {
    Client client(nodes.port(c % kCountingNodes));
    while (!stop_) {
      const std::string reply = client.Run({"INCR", "visits"});
      if (!reply.starts_with("-")) {
        ++count_.acknowledged;
      } else {
        ++(NothingWasApplied(reply) ? count_.refused : count_.unknown);
      }
    }
  }

  std::atomic<bool> stop_ = false;
  Count count_;
  std::vector<std::thread> threads_;
};

class Links {
 public:
  explicit Links(Processes* nodes) : nodes_(nodes) {
    for (size_t i = 0; i < kCountingNodes; ++i) ids_.push_back(nodes->Run(i, {"CLUSTER", "MYID"}));
  }
  // Cuts about a third of the links, at one end or at both.
  void PartitionAtRandom(std::mt19937_64* random) {
    for (size_t i = 0; i < kCountingNodes; ++i) {
      std::vector<std::string> args = {"DEBUG", "LINK", "DROP"};
      for (size_t j = 0; j < kCountingNodes; ++j) {
        if (j != i && (*random)() % 5 == 0) args.push_back(ids_[j]);
      }
      if (args.size() > 3) {
        EXPECT_EQ(nodes_->Run(i, args), "OK");
      }
    }
  }
  void Heal() {
    for (size_t i = 0; i < kCountingNodes; ++i) EXPECT_EQ(nodes_->Run(i, {"DEBUG", "LINK", "HEAL"}), "OK");
  }

 private:
  Processes* nodes_;
  std::vector<std::string> ids_;
};

// Regression: only the first such write of a slot got its reply. The others ended with UNKNOWN.
TEST(CountersTest, LoneNodeServesClientsThatAskForOneCopyUntilItsBacklogIsFull) {
  Processes nodes(3, {"--backlog-size", "1mb"});
  ASSERT_TRUE(nodes.WaitUntilServing());
  ASSERT_EQ(nodes.Run(1, {"INCR", "visits"}), "1");
  ASSERT_EQ(nodes.Run(0, {"GET", "visits"}), "1");
  const auto id_of = [&](size_t node) { return nodes.Run(node, {"CLUSTER", "MYID"}); };
  ASSERT_EQ(nodes.Run(0, {"DEBUG", "LINK", "DROP", id_of(1), id_of(2)}), "OK");
  ASSERT_TRUE(Eventually([&] { return FieldOf(nodes.Run(0, {"INFO", "dynamo"}), "members_alive") == "1"; }));
  Client lone = nodes.ClientOf(0);
  ASSERT_EQ(lone.Run({"CLIENT", "QUORUM", "R", "1", "W", "1"}), "OK");
  for (int i = 0; i < 3; ++i) EXPECT_FALSE(lone.Run({"INCR", "visits"}).starts_with("-"));
  EXPECT_FALSE(lone.Run({"GET", "visits"}).starts_with("-"));
  EXPECT_TRUE(nodes.Run(0, {"INCR", "visits"}).starts_with("-NOREPLICAS"));

  int64_t pushed = 0;
  std::string reply;
  while (pushed < 1000 && !(reply = lone.Run({"RPUSH", "list", std::string(10'000, 'x')})).starts_with("-"))
    ++pushed;
  EXPECT_TRUE(reply.starts_with("-NOREPLICAS")) << reply;

  ASSERT_EQ(nodes.Run(0, {"DEBUG", "LINK", "HEAL"}), "OK");
  ASSERT_TRUE(Eventually([&] { return nodes.HaveConverged({"visits", "list"}); }));
  EXPECT_EQ(nodes.Run(2, {"GET", "visits"}), "4");
  EXPECT_EQ(nodes.Run(2, {"LLEN", "list"}), std::to_string(pushed));
}

TEST(CountersTest, StayExactWhileOneLinkIsBroken) {
  constexpr int kKeys = 12, kRounds = 20;
  Processes nodes(3, {});
  ASSERT_TRUE(nodes.WaitUntilServing());
  const auto have_rank = [&](const std::string& rank) {
    const auto has_it = [&](size_t node) {
      return FieldOf(nodes.Run(node, {"INFO", "dynamo"}), "coordinator_rank") == rank;
    };
    return Eventually([&] { return has_it(0) && has_it(1); });
  };
  ASSERT_EQ(nodes.Run(0, {"DEBUG", "LINK", "DROP", nodes.Run(1, {"CLUSTER", "MYID"})}), "OK");
  ASSERT_TRUE(have_rank("half-linked"));

  std::array<std::vector<std::string>, 3> tickets;
  std::vector<std::jthread> clients;
  for (size_t node = 0; node < tickets.size(); ++node) {
    clients.emplace_back([&, node] {
      Client client = nodes.ClientOf(node);
      for (int i = 0; i < kKeys * kRounds; ++i) {
        const std::string key = "counter" + std::to_string(i / kRounds);
        tickets[node].push_back(key + " " + client.Run({"INCR", key}));
      }
    });
  }
  clients.clear();
  std::set<std::string> distinct;
  for (const auto& some : tickets) distinct.insert(some.begin(), some.end());
  EXPECT_EQ(distinct.size(), tickets.size() * kKeys * kRounds);

  ASSERT_EQ(nodes.Run(0, {"DEBUG", "LINK", "HEAL"}), "OK");
  EXPECT_TRUE(have_rank("ready"));
}

// ORRERY_TEST_SEED repeats a run's partitions. ORRERY_LONG_TESTS=1 runs ten times as many.
TEST(CountersTest, AddUpWhileLinksAreCutAndHealedAtRandom) {
  const char* given = std::getenv("ORRERY_TEST_SEED");
  const uint64_t seed = given != nullptr ? std::strtoull(given, nullptr, 10) : std::random_device()();
  std::cout << "seed " << seed << std::endl;
  std::mt19937_64 random(seed);
  const int rounds = std::getenv("ORRERY_LONG_TESTS") != nullptr ? 80 : 8;

  Processes nodes(kCountingNodes, {});
  ASSERT_TRUE(nodes.WaitUntilServing());
  Links links(&nodes);
  Counting counting(nodes);
  // Waits for progress between two partitions. If no client can make any, the next one follows after a
  // second.
  const auto wait_for_some = [&] {
    const int64_t target = counting.count().acknowledged + 100 + static_cast<int64_t>(random() % 200);
    Eventually([&] { return counting.count().acknowledged >= target; }, 1);
  };
  for (int round = 0; round < rounds; ++round) {
    wait_for_some();
    links.PartitionAtRandom(&random);
    wait_for_some();
    if (random() % 2 == 0) links.PartitionAtRandom(&random);
    wait_for_some();
    links.Heal();
  }
  counting.Stop();
  ASSERT_TRUE(nodes.WaitUntilServing());
  EXPECT_TRUE(Eventually([&] { return nodes.HaveConverged({"visits"}); }))
      << "replicas differ, or hints remain";

  const Count& count = counting.count();
  std::cout << count.acknowledged << " acknowledged, " << count.unknown << " of unknown outcome, "
            << count.refused << " refused" << std::endl;
  EXPECT_GT(count.acknowledged, 0);
  const int64_t shown = std::atoll(nodes.Run(0, {"GET", "visits"}).c_str());
  EXPECT_GE(shown, count.acknowledged);
  EXPECT_LE(shown, count.acknowledged + count.unknown);
  for (size_t i = 1; i < kCountingNodes; ++i) {
    EXPECT_EQ(nodes.Run(i, {"GET", "visits"}), std::to_string(shown)) << "on node " << i;
  }
}

}  // namespace
}  // namespace orrery::cluster
