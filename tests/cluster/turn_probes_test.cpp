// Quorum reads that share one probe to another home (docs/internals/replication.md, quorum reads).

#include <gtest/gtest.h>

#include <string>

#include "cluster/processes.h"

namespace orrery::cluster {
namespace {

class TurnProbesTest : public testing::TestWithParam<std::string> {
 protected:
  static constexpr size_t kKeys = 100;

  static std::string Key(size_t i) { return "key:" + std::to_string(i); }
  /// The sum of a field of INFO over the first `nodes` nodes.
  uint64_t Sum(const std::string& field, size_t nodes, const char* section = "dynamo") {
    uint64_t sum = 0;
    for (size_t i = 0; i < nodes; ++i) sum += std::stoull(FieldOf(nodes_.Run(i, {"INFO", section}), field));
    return sum;
  }
  void ReadAll(const std::string& value, size_t nodes, size_t shift = 0, const char* command = "GET") {
    for (size_t i = 0; i < kKeys; ++i) ASSERT_EQ(nodes_.Run((i + shift) % nodes, {command, Key(i)}), value);
  }

  Processes nodes_{3, {"--threads", GetParam()}};
};

TEST_P(TurnProbesTest, SlotsNeedASeparateProbeOnlyOnce) {
  ASSERT_TRUE(nodes_.WaitUntilServing());
  for (size_t i = 0; i < kKeys; ++i) ASSERT_EQ(nodes_.Run(i % 3, {"SET", Key(i), "old"}), "OK");
  // Right after the start, nodes still exchange events, so some slots need their own probes again. The
  // coordinator also has to learn the state of each home separately. After that, all reads share their
  // probes.
  ASSERT_TRUE(Eventually([&] {
    const uint64_t sent = Sum("probes_sent", 3);
    const uint64_t shared = Sum("probes_joined", 3) + Sum("probes_spared", 3);
    ReadAll("old", 3, 0, "GETEX");  // it may write, so it is no home read
    ReadAll("old", 3, 1, "GETEX");
    return Sum("probes_sent", 3) == sent &&
           Sum("probes_joined", 3) + Sum("probes_spared", 3) == shared + 2 * kKeys;
  }));
  EXPECT_GT(Sum("probes_joined", 3), 0u);
  EXPECT_GT(Sum("probes_spared", 3), 0u);
  // Writes through the slot's coordinator do not change this.
  const uint64_t sent = Sum("probes_sent", 3);
  for (size_t i = 0; i < kKeys; ++i) {
    ASSERT_EQ(nodes_.Run(i % 3, {"SET", Key(i), "new"}), "OK");
    ASSERT_EQ(nodes_.Run((i + 1) % 3, {"GET", Key(i)}), "new");
  }
  // If a home does not answer for a while, some slots are probed separately again.
  EXPECT_LT(Sum("probes_sent", 3), sent + kKeys / 2);
}

TEST_P(TurnProbesTest, EachHomeServesLightReadsAndCountsEachHitOnce) {
  ASSERT_TRUE(nodes_.WaitUntilServing());
  for (size_t i = 0; i < kKeys; ++i) ASSERT_EQ(nodes_.Run(i % 3, {"SET", Key(i), "old"}), "OK");
  ASSERT_TRUE(Eventually([&] {
    const uint64_t before = Sum("home_reads", 3);
    for (size_t shift = 0; shift < 3; ++shift) ReadAll("old", 3, shift);
    return Sum("home_reads", 3) == before + 2 * kKeys;
  }));
  const std::string large(100'000, 'x');
  ASSERT_EQ(nodes_.Run(0, {"SET", Key(0), large}), "OK");
  const uint64_t hits = Sum("keyspace_hits", 3, "stats");
  for (size_t node = 0; node < 3; ++node) EXPECT_TRUE(nodes_.Run(node, {"GET", Key(0)}) == large);
  EXPECT_EQ(Sum("keyspace_hits", 3, "stats"), hits + 3);
}

TEST_P(TurnProbesTest, WritesThroughAnotherHomeAreAcknowledgedByIt) {
  ASSERT_TRUE(nodes_.WaitUntilServing());
  for (size_t i = 0; i < kKeys; ++i) ASSERT_EQ(nodes_.Run(i % 3, {"SET", Key(i), "old"}), "OK");
  EXPECT_GT(Sum("replies_bound", 3), 0u);
  ReadAll("old", 3);
}

TEST_P(TurnProbesTest, ReturningNodeSeesTheWritesThatItMissed) {
  ASSERT_TRUE(nodes_.WaitUntilServing());
  for (size_t i = 0; i < kKeys; ++i) ASSERT_EQ(nodes_.Run(i % 3, {"SET", Key(i), "old"}), "OK");
  for (int round = 0; round < 3; ++round) ReadAll("old", 3);
  nodes_.Crash(2);
  ASSERT_TRUE(Eventually([&] { return Sum("members_alive", 2) == 4; }));
  for (size_t i = 0; i < kKeys; ++i) ASSERT_EQ(nodes_.Run(i % 2, {"SET", Key(i), "new"}), "OK");
  for (int round = 0; round < 3; ++round) ReadAll("new", 2);
  nodes_.Start(2);
  ASSERT_TRUE(nodes_.WaitUntilServing());
  for (int round = 0; round < 3; ++round) ReadAll("new", 3);
}

INSTANTIATE_TEST_SUITE_P(Threads, TurnProbesTest, testing::Values("1", "2"));

}  // namespace
}  // namespace orrery::cluster
