#include <gtest/gtest.h>

#include <string>

#include "orrery/base/marks.h"
#include "simulation/run.h"

namespace orrery::simulation {
namespace {

void RunSeeds(uint64_t first, uint64_t last, const std::set<std::string>* faults = nullptr,
              void (*draw_more)(Options*) = nullptr) {
  for (uint64_t seed = first; seed <= last; ++seed) {
    Options options = DrawOptions(seed);
    if (draw_more != nullptr) draw_more(&options);
    if (faults != nullptr) {
      options.faults = *faults;
      FitToFaults(&options);
    }
    const RunResult result = RunSeed(options);
    ASSERT_TRUE(result.ok()) << "seed " << seed << ": " << result.failure;
  }
}

TEST(SeedsTest, EveryPromiseIsKeptUnderDrawnFaults) {
  RunSeeds(1, 300);
  EXPECT_GT(Mark::All().at("read has run at a home"), 500u);
}

// Regression in the checkers: with W = 1, a tiny backlog dropped an event before they had seen it.
TEST(SeedsTest, EventThatLeavesTheBacklogInItsOwnTurnIsKnownToTheCheckers) {
  RunSeeds(71543, 71543);
}

// Regression in the checkers: a coordinator committed an event, answered, and then found the slot damaged.
TEST(SeedsTest, CopyThatIsSetAsideInItsOwnTurnIsKnownToTheCheckers) {
  RunSeeds(153269, 153269);
}

TEST(SeedsTest, EveryPromiseIsKeptUnderAllFaultsTogether) {
  RunSeeds(301, 400, &AllFaults());
}

TEST(SeedsTest, RowsThatWalksSkipAreNeverLost) {
  const std::set<std::string> faults = {"skip", "partition", "crash"};
  RunSeeds(601, 630, &faults);
}

TEST(SeedsTest, WithoutFaultsReadsAreFresh) {
  const std::set<std::string> none;
  RunSeeds(401, 460, &none);
}

TEST(SeedsTest, TransactionsAreAllOrNothingUnderDrawnFaults) {
  RunSeeds(1, 25, nullptr, DrawTransactions);
  EXPECT_GT(Mark::All().at("group of transactions committed"), 0u);
}

TEST(SeedsTest, TransactionsAreIsolatedWhileMembersComeAndGo) {
  const std::set<std::string> planned = {"join", "leave", "weight"};
  RunSeeds(26, 35, &planned, DrawTransactions);
}

TEST(SeedsTest, PipelinesKeepTheirOrderAndRepeatNothing) {
  const std::set<std::string> none;
  RunSeeds(1, 10, &none, DrawPipelines);
  RunSeeds(11, 20, nullptr, DrawPipelines);
  EXPECT_GT(Mark::All().at("convoy starts"), Mark::All().at("convoy gives way"));
}

// The checkers of other kinds of keys would miss what is evicted.
TEST(SeedsTest, ReplicasAgreeWhileKeysAreEvicted) {
  using Order = replication::EvictionPolicy::Order;
  constexpr Order kOrders[] = {Order::kLru, Order::kLfu, Order::kRandom, Order::kLrm, Order::kTtl};
  uint64_t runs = 0;
  for (uint64_t seed = 701; runs < 30; ++seed) {
    Options options = DrawOptions(seed);
    if (!options.faults.contains("partition") && !options.faults.contains("crash")) continue;
    options.kinds = "aeghlmv";
    options.keys_per_slot = 21;
    const Order order = kOrders[runs++ % std::size(kOrders)];
    options.shard.eviction = {{order, order == Order::kTtl}, order == Order::kTtl ? 1500U : 500U};
    const RunResult result = RunSeed(options);
    ASSERT_TRUE(result.ok()) << "seed " << seed << ": " << result.failure;
  }
  EXPECT_GT(Mark::All().at("key evicted"), 100u);
}

TEST(SeedsTest, PlannedRestartsAndChangesOfRankRefuseNothing) {
  const std::set<std::string> planned = {"rolling", "standby"};
  RunSeeds(701, 720, &planned);
  RunSeeds(721, 726, &planned, DrawTransactions);
}

TEST(SeedsTest, EveryPromiseIsKeptWhenZonesAreLostWhileRanksChange) {
  const std::set<std::string> faults = {"zone", "standby", "restart", "crash"};
  RunSeeds(731, 750, &faults);
}

TEST(SeedsTest, SeedRunsTheSameWayTwice) {
  for (uint64_t seed = 501; seed <= 540; ++seed) {
    Options options = DrawOptions(seed);
    if (seed % 8 == 0) DrawTransactions(&options);
    const RunResult first = RunSeed(options);
    const RunResult second = RunSeed(options);
    EXPECT_EQ(first.unseed, second.unseed) << "seed " << seed;
    EXPECT_EQ(first.digest, second.digest) << "seed " << seed;
    EXPECT_EQ(first.steps, second.steps) << "seed " << seed;
  }
}

}  // namespace
}  // namespace orrery::simulation
