// Large values that take long to copy and to send, while small commands continue.

#include <gtest/gtest.h>
#include <signal.h>

#include <atomic>
#include <string>
#include <thread>
#include <vector>

#include "cluster/large_values.h"
#include "cluster/processes.h"

namespace orrery::cluster {
namespace {

// Regression: with values of 30 MB or more, nodes reported each other as down, and all clients got UNKNOWN,
// NOREPLICAS and CLUSTERDOWN errors.
TEST(LargeValuesTest, FourClientsWriteAndReadThemWhileSmallCommandsContinue) {
  // Small commands queue behind large ones, for as long as the machine takes. Failure detection keeps its
  // default.
  Processes nodes(3, {"--request-timeout", std::to_string(kPatienceSeconds * 1000)});
  ASSERT_TRUE(nodes.WaitUntilServing());
  size_t downs_before = 0;
  for (size_t node = 0; node < 3; ++node) downs_before += CountDowns(nodes, node);
  Errors errors;
  SmallCommands small(nodes, &errors);
  std::vector<std::thread> clients;
  std::vector<std::string> keys;
  for (int c = 0; c < 4; ++c) keys.push_back("large:" + std::to_string(c));
  for (int c = 0; c < 4; ++c) {
    clients.emplace_back([&, c] {
      Client writer = nodes.ClientOf(static_cast<size_t>(c % 3), kPatienceSeconds);
      Client reader = nodes.ClientOf(static_cast<size_t>((c + 1) % 3), kPatienceSeconds);
      for (int round = 0; round < 2; ++round) {
        std::string value = LargeValue(c, round);
        std::string reply = writer.Run({"SET", keys[c], value});
        errors.Expect(reply == "OK", "SET of a large value: " + reply);
        reply = reader.Run({"APPEND", keys[c], "tail"});
        value += "tail";
        errors.Expect(reply == std::to_string(value.size()), "APPEND: " + reply);
        reply = reader.Run({"SETRANGE", keys[c], "1000", "range"});
        value.replace(1000, 5, "range");
        errors.Expect(reply == std::to_string(value.size()), "SETRANGE: " + reply);
        errors.Expect(writer.Run({"GET", keys[c]}) == value, "GET of a large value returned a different one");
      }
    });
  }
  for (std::thread& client : clients) client.join();
  small.Stop();
  EXPECT_EQ(errors.texts(), std::vector<std::string>());
  EXPECT_GT(small.done(), 0u);
  size_t downs = 0;
  for (size_t node = 0; node < 3; ++node) downs += CountDowns(nodes, node);
  EXPECT_EQ(downs, downs_before);
  EXPECT_TRUE(Eventually([&] { return nodes.HaveConverged(keys); }));
}

// Regression: nodes accepted frames only slightly longer than the largest allowed argument. The coordinator
// failed on such a command, and so did the next one when the client tried again.
TEST(LargeValuesTest, OneCommandWithManyOfThemIsAcceptedByAllNodes) {
  Processes nodes(3, {"--proto-max-bulk-len", "1mb"});
  ASSERT_TRUE(nodes.WaitUntilServing());
  std::vector<std::string> words = {"MSET"};
  for (int i = 0; i < 80; ++i) {
    words.push_back("{tag}" + std::to_string(i));
    words.push_back(std::string(1'000'000, 'm'));
  }
  Client client = nodes.ClientOf(0, kPatienceSeconds);
  EXPECT_EQ(client.Run(words), "OK");
  for (size_t node = 0; node < 3; ++node) EXPECT_EQ(nodes.Run(node, {"STRLEN", "{tag}79"}), "1000000");
  EXPECT_TRUE(Eventually([&] { return nodes.HaveConverged({"{tag}0"}); }));
}

// Regression: each node kept as much memory as the largest value that it had ever written or read.
TEST(LargeValuesTest, TheirMemoryIsReleased) {
  constexpr int64_t kValueBytes = 150'000'000;
  Processes nodes(3, {});
  ASSERT_TRUE(nodes.WaitUntilServing());
  Client client = nodes.ClientOf(0, kPatienceSeconds);
  EXPECT_EQ(client.Run({"SET", "k", std::string(kValueBytes, 'v')}), "OK");
  for (size_t node = 0; node < 3; ++node) {
    EXPECT_EQ(nodes.ClientOf(node, kPatienceSeconds).Run({"STRLEN", "k"}), std::to_string(kValueBytes));
  }
  int written = 0;
  const auto used = [&](size_t node) {
    return std::stoll(FieldOf(nodes.Run(node, {"INFO", "memory"}), "used_memory"));
  };
  EXPECT_TRUE(Eventually([&] {
    // Small values replace the large one in the buffers.
    nodes.Run(0, {"SET", "small:" + std::to_string(++written), "v"});
    nodes.Run(0, {"GET", "none:" + std::to_string(written)});
    return used(0) < kValueBytes && used(1) < kValueBytes && used(2) < kValueBytes;
  })) << used(0)
      << " " << used(1) << " " << used(2);
}

// Incoming bytes prove that a node is alive only while they keep coming.
TEST(LargeValuesTest, NodeThatStopsWhileSendingOneIsReportedDown) {
  Processes nodes(3, {});
  ASSERT_TRUE(nodes.WaitUntilServing());
  std::atomic<bool> stop = false;
  std::vector<std::thread> clients;
  for (size_t c = 0; c < 2; ++c) {
    clients.emplace_back([&, c] {
      Client client = nodes.ClientOf(c, kPatienceSeconds);
      const std::string value = LargeValue(static_cast<int>(c), 0);
      for (int i = 0; !stop; ++i)
        client.Run({"SET", "k" + std::to_string(c) + std::to_string(i % 20), value});
    });
  }
  std::vector<size_t> before;
  for (size_t node : {0u, 1u}) before.push_back(CountDowns(nodes, node));
  const std::string busy = nodes.Run(2, {"SET", "while", "busy"});
  EXPECT_EQ(busy, "OK");
  nodes.Kill(2, SIGSTOP);
  EXPECT_TRUE(
      Eventually([&] { return CountDowns(nodes, 0) > before[0] && CountDowns(nodes, 1) > before[1]; }, 20));
  stop = true;
  for (std::thread& client : clients) client.join();
  Client client = nodes.ClientOf(0, kPatienceSeconds);
  EXPECT_EQ(client.Run({"SET", "k", "v"}), "OK");
  EXPECT_EQ(client.Run({"INCR", "n"}), "1");
  nodes.Kill(2, SIGCONT);
  EXPECT_TRUE(nodes.WaitUntilServing());
  EXPECT_TRUE(Eventually([&] { return nodes.HaveConverged({"k", "n", "k00", "k10"}); }, 60));
}

}  // namespace
}  // namespace orrery::cluster
