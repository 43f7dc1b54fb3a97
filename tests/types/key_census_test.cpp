#include "orrery/types/key_census.h"

#include <gtest/gtest.h>

#include "orrery/storage/row_key.h"
#include "orrery/types/derived_index.h"
#include "storage/memory_database.h"

namespace orrery::types {
namespace {

using Databases = std::vector<KeyCounts>;

TEST(KeyCensusTest, OnlyChangesOfTheShardsStoreCount) {
  storage::MemoryDatabase database;
  const auto of_shard = database.OpenShard(), staged = database.OpenShard();
  KeyCensus census;
  DerivedIndex index(&census);
  index.deferred()->DeferFor(of_shard.get());
  const std::string key = storage::EncodeRowKey({0, "key", storage::RowTag::kString, {}});
  const causality::Row absent;
  causality::Row row;
  row.cells.emplace_back().kind = causality::CellKind::kValue;
  ASSERT_TRUE(index.OnRowChange({1, key, absent, row}, staged.get()).ok());
  EXPECT_EQ(census.all().keys, 0U);
  ASSERT_TRUE(index.OnRowChange({1, key, absent, row}, of_shard.get()).ok());
  EXPECT_EQ(census.all().keys, 1U);
}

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
