#include "orrery/types/key_census.h"

#include <gtest/gtest.h>

namespace orrery::types {
namespace {

using Databases = std::vector<KeyCounts>;

TEST(KeyCensusTest, TotalsFollowTheCountsAndTheShares) {
  KeyCensus census;
  census.Set(1, 0, {5, 2});
  census.SetShare(SlotShare::kStored, 0b110);
  census.SetShare(SlotShare::kCoordinated, 0b100);
  census.Set(2, 0, {1, 1});
  census.Set(2, 1, {7, 0});
  census.Set(3, 0, {100, 0});
  census.Set(1, 0, {4, 1});
  EXPECT_EQ(census.Totals(SlotShare::kStored).databases, (Databases{{5, 2}, {7, 0}}));
  EXPECT_EQ(census.Totals(SlotShare::kStored).slots, 2u);
  EXPECT_EQ(census.Totals(SlotShare::kCoordinated).databases, (Databases{{1, 1}, {7, 0}}));

  census.Clear(2);
  EXPECT_EQ(census.Totals(SlotShare::kStored).databases, (Databases{{4, 1}, {0, 0}}));
  census.SetShare(SlotShare::kCoordinated, 0b1100);
  EXPECT_EQ(census.Totals(SlotShare::kCoordinated).databases, (Databases{{100, 0}}));
}

}  // namespace
}  // namespace orrery::types
