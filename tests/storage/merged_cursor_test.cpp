#include "storage/batch/merged_cursor.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "storage/memory_database.h"
#include "storage/test_random.h"

namespace orrery::storage {
namespace {

// The keys begin with the same slot, and have ten prefixes of five bytes.
std::string KeyOf(uint64_t number) {
  return "slot" + std::to_string(1000 + number % 1000).substr(1);
}

TEST(MergedCursorTest, SkipsOnlyWhatThePendingBatchHasDeleted) {
  MemoryDatabase database(MemoryDatabase::SyncMode::kManual);
  const auto store = database.OpenShard();
  std::set<std::string> keys;
  for (uint64_t i = 0; i < 1000; ++i) store->Put(Table::kRows, *keys.insert(KeyOf(i)).first, "v");
  ASSERT_TRUE(store->Commit(Durability::kMemory).ok());
  TestRandom random;
  for (int round = 0; round < 500; ++round) {
    const uint64_t first = random.Below(1000), count = random.Below(round % 10 == 0 ? 80 : 3);
    for (uint64_t i = first; i < first + count; ++i) {
      keys.erase(KeyOf(i));
      store->Delete(Table::kRows, KeyOf(i));
    }
    if (random.Below(5) == 0) store->Put(Table::kRows, *keys.insert(KeyOf(random.Below(1000))).first, "v");
    const std::string from = KeyOf(random.Below(1000)), prefix = from.substr(0, 4 + random.Below(2));
    auto expected = keys.lower_bound(from);
    for (auto cursor = store->Scan(Table::kRows, prefix, from); cursor->Valid(); cursor->Next(), ++expected)
      ASSERT_TRUE(expected != keys.end() && *expected == cursor->key()) << round;
    ASSERT_TRUE(expected == keys.end() || !expected->starts_with(prefix)) << round;
  }
}

// A script that empties a set would otherwise pass all removed members for each further one.
TEST(MergedCursorTest, LaterWalksSeekPastALongRunOfDeletions) {
  MemoryDatabase database(MemoryDatabase::SyncMode::kManual);
  const auto store = database.OpenShard();
  PendingBatch pending;
  for (uint64_t i = 0; i < 1000; ++i) {
    store->Put(Table::kRows, KeyOf(i), "v");
    if (i % 500 != 0) pending.Delete(Table::kRows, KeyOf(i), HashRow(Table::kRows, KeyOf(i)));
  }
  DeletedRanges gaps;
  const auto seeks_of_walk = [&] {
    std::string seeks;
    const auto scan = [&](std::string_view prefix, std::string_view start) {
      seeks.append(start).append(" ");
      return store->Scan(Table::kRows, prefix, start);
    };
    int keys = 0;
    for (MergedCursor cursor(scan, pending, &gaps, Table::kRows, "slot", "slot"); cursor.Valid();
         cursor.Next())
      ++keys;
    EXPECT_EQ(keys, 2);
    return seeks;
  };
  EXPECT_EQ(seeks_of_walk(), "slot ");
  EXPECT_EQ(seeks_of_walk(), "slot slot500 ");
  EXPECT_NE(gaps.EndOf(Table::kRows, KeyOf(999)), nullptr);
}

}  // namespace
}  // namespace orrery::storage
