#include "replication/transactions/load_control.h"

#include <gtest/gtest.h>

#include <numeric>

#include "orrery/base/sort_unique.h"

namespace orrery::replication {
namespace {

class LoadControlTest : public testing::Test {
 protected:
  using Ages = std::vector<uint64_t>;

  void Add(uint64_t first, uint64_t last, size_t width) {
    for (uint64_t begun = first; begun <= last; ++begun) load_.Add({begun}, width);
  }
  Ages Admitted() {
    Ages ages;
    while (const auto id = load_.Admit()) ages.push_back(id->begun);
    return ages;
  }

  LoadControl load_{/*wide_min=*/10, /*at_once=*/4};
};

TEST_F(LoadControlTest, WeightGrowsWithTheSquareOfTheWidth) {
  Add(1, 9, 2);
  EXPECT_EQ(Admitted(), (Ages{1, 2, 3, 4}));
  Add(11, 19, 14);
  EXPECT_EQ(Admitted(), (Ages{11, 12}));
  Add(21, 29, kSlotCount);
  EXPECT_EQ(Admitted(), (Ages{21}));
  EXPECT_EQ(load_.waiting(), 20u);
}

TEST_F(LoadControlTest, GroupOfNarrowTransactionsDoesNotWaitForWideOnes) {
  Add(1, 3, 20);
  load_.Add({4}, 20, /*member_width=*/2);
  EXPECT_EQ(Admitted(), (Ages{4, 1}));
}

TEST_F(LoadControlTest, LoserKeepsItsPlaceUntilItEnds) {
  Add(1, 3, 20);
  EXPECT_EQ(Admitted(), (Ages{1}));
  Add(1, 1, 20);
  EXPECT_EQ(Admitted(), (Ages{1}));
  load_.OnEnded({1});
  EXPECT_EQ(Admitted(), (Ages{2}));
}

TEST_F(LoadControlTest, RepeatedLossesLeaveRoomForOneUntilManyHaveEnded) {
  Add(1, 99, 2);
  EXPECT_EQ(Admitted(), (Ages{1, 2, 3, 4}));
  for (uint64_t loser = 1; loser <= 4; ++loser) {
    load_.OnLostAgain({loser});
    Add(loser, loser, 2);
  }
  EXPECT_EQ(Admitted(), (Ages{1}));
  size_t admitted = 1;
  for (uint64_t ended = 1; ended <= 40; ++ended) {
    load_.OnEnded({ended});
    admitted += Admitted().size();
  }
  EXPECT_EQ(admitted, 44u);
}

TEST_F(LoadControlTest, LaneDoesNotStandStillWhileItsTransactionsEnd) {
  Add(1, 9, 2);
  EXPECT_EQ(Admitted(), (Ages{1, 2, 3, 4}));
  for (int i = 0; i < 3; ++i) load_.OnLostAgain({4});
  for (uint64_t ended = 1; ended <= 3; ++ended) {
    load_.OnEnded({ended});
    load_.Tick(/*turn_ticks=*/1);
    EXPECT_EQ(Admitted(), Ages());
  }
}

TEST_F(LoadControlTest, LaneThatStandsStillAdmitsMoreUntilOneOfThemLosesAgain) {
  Add(1, 20, 20);
  EXPECT_EQ(Admitted(), (Ages{1}));
  load_.Tick(/*turn_ticks=*/1);
  EXPECT_EQ(Admitted(), Ages());
  load_.Tick(/*turn_ticks=*/1);
  EXPECT_EQ(Admitted(), (Ages{2, 3}));
  load_.OnEnded({1});
  EXPECT_EQ(Admitted(), Ages());
  Add(3, 3, 20);
  EXPECT_EQ(Admitted(), (Ages{3}));
  load_.OnLostAgain({3});
  Add(3, 3, 20);
  EXPECT_EQ(Admitted(), Ages());
  load_.OnEnded({2});
  EXPECT_EQ(Admitted(), (Ages{3}));
}

TEST(FootprintTest, ProbesAreTheLowestSlotsOfAWideTransaction) {
  const auto of_declared = [](Grouping grouping) {
    SortUnique(&grouping.slots);
    return Footprint::Of(grouping.slots, 3);
  };
  EXPECT_EQ(of_declared({{7, 7, 7, 3}}).width, 2u);
  EXPECT_TRUE(of_declared({{7, 7, 7, 3}}).probes.empty());
  EXPECT_EQ(of_declared({{9, 8, 7, 6, 5, 4, 3, 2, 1, 1}}).probes, (std::vector<SlotId>{1, 2}));
  std::vector<SlotId> all(kSlotCount);
  std::iota(all.begin(), all.end(), SlotId{0});
  EXPECT_FALSE(Footprint::Of(std::span(all).first(2), 3).is_wide());
  EXPECT_EQ(Footprint::Of(std::span(all).first(9), 3).probes, (std::vector<SlotId>{0, 1}));
  EXPECT_EQ(Footprint::Of(all, 3).probes.size(), 128u);
}

}  // namespace
}  // namespace orrery::replication
