// Whole nodes with four loops under every kind of command at once. In an ordinary build, this finds crashes.
// tests/cluster/sanitize runs it with nodes that were built with a sanitizer, whose first report ends a node.

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <map>
#include <mutex>
#include <set>
#include <sstream>
#include <thread>

#include "cluster/processes.h"
#include "cluster/stress_commands.h"

namespace orrery::cluster {
namespace {

constexpr int kPatienceSeconds = 240;  // a sanitizer makes a node fifty times slower
constexpr size_t kDataClients = 8;

uint64_t NumberFromEnvironment(const char* name, uint64_t otherwise) {
  const char* text = std::getenv(name);
  return text == nullptr ? otherwise : std::strtoull(text, nullptr, 10);
}

/// The parameter is the number of nodes.
class StressTest : public testing::TestWithParam<size_t> {
 protected:
  void StartClients() {
    const uint64_t seed = NumberFromEnvironment("ORRERY_TEST_SEED", std::random_device()());
    std::cout << "seed " << seed << std::endl;
    for (size_t c = 0; c < kDataClients; ++c)
      clients_.emplace_back([this, c, seed] { Work(c, seed + c, DataPatterns()); });
    clients_.emplace_back([this, seed] { Work(0, seed, AdminPatterns()); });
    clients_.emplace_back([this, seed] { Listen(seed); });
  }
  void StopClients() {
    is_over_ = true;
    for (std::thread& client : clients_) client.join();
  }

  /// Whether every pattern has once run without an error, and RocksDB has compacted a table file away.
  bool HasCoveredAll() {
    std::set<std::string> files;
    std::error_code ignored;  // files come and go
    for (const auto& file : std::filesystem::directory_iterator(nodes_.dir(0) + "/rows", ignored)) {
      if (file.path().extension() == ".sst") files.insert(file.path());
    }
    has_compacted_ |= !std::includes(files.begin(), files.end(), files_.begin(), files_.end());
    files_ = std::move(files);
    return has_compacted_ && Uncovered().empty();
  }
  /// The patterns that have never run without an error, each with its last error.
  std::string Uncovered() {
    const std::lock_guard lock(mutex_);
    std::string text;
    for (const auto patterns : {DataPatterns(), AdminPatterns(), ListenerPatterns()}) {
      for (const std::string_view pattern : patterns) {
        if (!covered_.contains(pattern)) text += std::string(pattern) + ": " + errors_[pattern] + "\n";
      }
    }
    return text;
  }

  /// ThreadSanitizer cannot see that closing RocksDB waits for its threads, so its nodes are killed instead.
  void EndNode(size_t node) {
    const bool kills = std::getenv("TSAN_OPTIONS") != nullptr;
    nodes_.Kill(node, kills ? SIGKILL : SIGTERM);
    EXPECT_EQ(nodes_.Reap(node), kills ? -1 : 0);
    std::ostringstream output;
    output << std::ifstream(nodes_.dir(node) + "/out").rdbuf();
    EXPECT_EQ(output.str(), "");  // sanitizers report here
  }

  Processes nodes_{GetParam(),
                   {"--threads", "4", "--write-buffer-size", "4mb", "--row-cache-size", "256kb",
                    "--notify-keyspace-events", "KEA", "--anti-entropy-interval", "1000", "--scrub-interval",
                    "1", "--request-timeout", "60000", "--failure-detection-timeout", "30000"}};
  std::atomic<uint64_t> replies_ = 0;

 private:
  /// Errors are normal, because other clients delete keys and groups.
  void Run(Client* client, std::string_view pattern, std::mt19937_64* random) {
    const Pipeline pipeline = Draw(pattern, random);
    for (const auto& command : pipeline) client->Send(command);
    std::string error;
    for (size_t i = 0; i < pipeline.size(); ++i, ++replies_) {
      if (std::string reply = client->Receive(); reply.starts_with('-')) error = std::move(reply);
    }
    EXPECT_TRUE(client->connected()) << "no reply to " << pattern;
    const std::lock_guard lock(mutex_);
    error.empty() ? void(covered_.insert(pattern)) : void(errors_[pattern] = error);
  }

  void Work(size_t number, uint64_t seed, std::span<const std::string_view> patterns) {
    std::mt19937_64 random(seed);
    Client client = nodes_.ClientOf(number % nodes_.size(), kPatienceSeconds);
    for (size_t i = 3 * number; !is_over_ && !HasFailure(); ++i)
      Run(&client, patterns[i % patterns.size()], &random);
  }

  /// Keeps replacing listeners, which leave with messages on their way.
  void Listen(uint64_t seed) {
    std::mt19937_64 random(seed);
    std::map<std::string_view, Client> listeners;
    Client pacer = nodes_.ClientOf(0, kPatienceSeconds);
    for (size_t i = 0; !is_over_ && !HasFailure(); ++i) {
      const std::string_view pattern = ListenerPatterns()[i % ListenerPatterns().size()];
      Client listener = nodes_.ClientOf(random() % nodes_.size(), kPatienceSeconds);
      Run(&listener, pattern, &random);
      listeners.insert_or_assign(pattern, std::move(listener));
      for (int message = 0; message < 10; ++message) Run(&pacer, "PUBLISH @news %m ; SET @s %m", &random);
    }
  }

  std::atomic<bool> is_over_ = false;
  std::vector<std::thread> clients_;
  std::set<std::string> files_;
  bool has_compacted_ = false;
  std::mutex mutex_;  // guards the rest
  std::set<std::string_view> covered_;
  std::map<std::string_view, std::string> errors_;
};

TEST_P(StressTest, NodesSurviveEverythingAtOnce) {
  ASSERT_TRUE(Eventually([&] { return nodes_.AllServe(); }, kPatienceSeconds));
  const auto seconds = static_cast<int>(NumberFromEnvironment("ORRERY_STRESS_SECONDS", 3));
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(seconds);
  StartClients();
  const auto is_done = [&] {
    return HasFailure() || (HasCoveredAll() && std::chrono::steady_clock::now() >= end);
  };
  EXPECT_TRUE(Eventually(is_done, seconds + kPatienceSeconds)) << "not covered:\n" << Uncovered();
  StopClients();
  std::cout << replies_ << " replies" << std::endl;
  for (size_t node = 0; node < nodes_.size(); ++node) EndNode(node);
}

INSTANTIATE_TEST_SUITE_P(Nodes, StressTest, testing::Values(1, 3),
                         [](const auto& nodes) { return nodes.param == 1 ? "one" : "three"; });

}  // namespace
}  // namespace orrery::cluster
