#include "storage/batch/deleted_ranges.h"

#include <gtest/gtest.h>
#include <rocksdb/perf_context.h>
#include <rocksdb/perf_level.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "storage/batch/pending_batch.h"
#include "storage/store_harness.h"
#include "storage/test_random.h"

// Walks over entries that were deleted but are not compacted away yet.
namespace orrery::storage {
namespace {

using std::string_literals::operator""s;

constexpr Table kTable = Table::kRows;

std::string Numbered(int i) {
  std::string digits = std::to_string(i);
  return "sl" + std::string(6 - digits.size(), '0') + digits;
}

TEST(DeletedRanges, StayWithinOneSlot) {
  DeletedRanges deleted_ranges;
  deleted_ranges.Note(kTable, "ab5", "ac7");
  ASSERT_NE(deleted_ranges.EndOf(kTable, "ab5"), nullptr);
  EXPECT_EQ(*deleted_ranges.EndOf(kTable, "ab5"), "ac");
  EXPECT_EQ(*deleted_ranges.EndOf(kTable, "ab9"), "ac");
  EXPECT_EQ(deleted_ranges.EndOf(kTable, "ab4"), nullptr);
  EXPECT_EQ(deleted_ranges.EndOf(kTable, "ac1"), nullptr);
  EXPECT_EQ(deleted_ranges.EndOf(Table::kIndex, "ab5"), nullptr);
  deleted_ranges.Note(kTable, "a", "b");
  EXPECT_EQ(deleted_ranges.size(), 1u);
}

TEST(DeletedRanges, APutSplitsARangeAndADeletionJoinsTwo) {
  DeletedRanges deleted_ranges;
  deleted_ranges.Note(kTable, "ab2", "ab8");
  deleted_ranges.OnPut(kTable, "ab5");
  EXPECT_EQ(*deleted_ranges.EndOf(kTable, "ab3"), "ab5");
  EXPECT_EQ(deleted_ranges.EndOf(kTable, "ab5"), nullptr);
  EXPECT_EQ(*deleted_ranges.EndOf(kTable, "ab5\0"s), "ab8");
  deleted_ranges.OnDelete(kTable, "ab5");
  EXPECT_EQ(*deleted_ranges.EndOf(kTable, "ab2"), "ab8");
  deleted_ranges.OnDelete(kTable, "ab8");
  EXPECT_EQ(*deleted_ranges.EndOf(kTable, "ab2"), "ab8\0"s);
  EXPECT_EQ(deleted_ranges.size(), 1u);
}

TEST(DeletedRanges, AreLimitedInNumber) {
  DeletedRanges deleted_ranges;
  for (int i = 0; i < 200'000; i += 2) {
    deleted_ranges.Note(kTable, Numbered(i), Numbered(i + 1));
    ASSERT_LE(deleted_ranges.size(), DeletedRanges::kRangesMax);
  }
}

TEST(DeletedRanges, StayLimitedWhileADeletedCollectionIsFilledAgain) {
  TestRandom random;
  DeletedRanges deleted_ranges;
  deleted_ranges.Note(kTable, "sl", "sm");
  for (int i = 0; i < 100'000; ++i) {
    deleted_ranges.OnPut(kTable, Numbered(static_cast<int>(random.Below(1'000'000))));
    ASSERT_LE(deleted_ranges.size(), DeletedRanges::kRangesMax);
  }
}

TEST(DeletedRanges, RowsInOrderLeaveFewRangesAndKeepBothEnds) {
  constexpr int kRows = 100'000;
  for (const bool ascends : {true, false}) {
    DeletedRanges deleted_ranges;
    deleted_ranges.Note(kTable, "sl", "sm");
    for (int i = 0; i < kRows; ++i) deleted_ranges.OnPut(kTable, Numbered(ascends ? i : kRows - 1 - i));
    ASSERT_EQ(deleted_ranges.size(), DeletedRanges::kSplitsMax + 1);
    EXPECT_EQ(*deleted_ranges.EndOf(kTable, "sl"), Numbered(0));
    EXPECT_EQ(*deleted_ranges.EndOf(kTable, Numbered(kRows)), "sm");
  }
}

// Compares with the set of committed keys: a walk that skips the ranges must still find every key.
TEST(DeletedRanges, NeverHideAKey) {
  TestRandom random;
  for (int round = 0; round < 200; ++round) {
    DeletedRanges deleted_ranges;
    std::set<std::string> keys;
    const auto random_key = [&] { return "ab" + random.Bytes(3, "xy\0\xff"s); };
    for (int step = 0; step < 300; ++step) {
      const std::string key = random_key();
      if (random.OneIn(3)) {
        keys.insert(key);
        deleted_ranges.OnPut(kTable, key);
      } else if (random.OneIn(2)) {
        keys.erase(key);
        deleted_ranges.OnDelete(kTable, key);
      } else {
        const auto next = keys.lower_bound(key);
        deleted_ranges.Note(kTable, key, next == keys.end() ? std::string() : *next);
      }
      size_t visible = 0;
      for (std::string at = "ab"; at < "ac";) {
        if (const std::string* end = deleted_ranges.EndOf(kTable, at)) at = *end;
        const auto next = keys.lower_bound(at);
        if (next == keys.end()) break;
        ++visible;
        at = *next + '\0';
      }
      ASSERT_EQ(visible, keys.size());
    }
  }
}

// Deletes rows in long runs, writes some of them again, and compares the store with a map.
TEST(DeletedRanges, WalksFindTheSameRowsAsAMap) {
  TestRandom random;
  const auto harness = MakeRocksHarness();
  std::map<std::string, std::string> model;
  const auto put = [&](int i) {
    harness->shard().Put(kTable, Numbered(i), std::to_string(i));
    model[Numbered(i)] = std::to_string(i);
  };
  const auto erase = [&](int i) {
    harness->shard().Delete(kTable, Numbered(i));
    model.erase(Numbered(i));
  };
  constexpr int kKeys = 3000;
  for (int i = 0; i < kKeys; ++i) put(i);
  for (int step = 0; step < 1500; ++step) {
    const auto at = static_cast<int>(random.Below(kKeys));
    if (random.OneIn(3)) {
      for (int i = at; i < std::min(kKeys, at + static_cast<int>(random.Below(300))); ++i) erase(i);
    } else if (random.OneIn(30)) {
      const std::string prefix = Numbered(at).substr(0, 4 + random.Below(4));
      harness->shard().DeletePrefix(kTable, prefix);
      std::erase_if(model, [&](const auto& row) { return row.first.starts_with(prefix); });
    } else if (random.OneIn(100)) {
      harness->shard().DeletePrefix(kTable, "sl", Numbered(at));
      model.erase(model.begin(), model.lower_bound(Numbered(at)));
    } else {
      put(at);
    }
    if (random.OneIn(2)) {
      ASSERT_TRUE(harness->shard().Commit(Durability::kMemory).ok());
    }
    if (random.OneIn(200)) {
      ASSERT_TRUE(harness->shard().Commit(Durability::kDisk).ok());
      harness->Restart();
    }
    const std::string prefix = Numbered(at).substr(0, 2 + random.Below(5));
    const std::string from = random.OneIn(2) ? Numbered(at) : prefix;
    Rows expected;
    for (auto it = model.lower_bound(from); it != model.end() && it->first.starts_with(prefix); ++it) {
      expected.push_back(*it);
    }
    ASSERT_EQ(ReadAll(harness->shard(), kTable, prefix, from), expected) << "step " << step;
  }
}

uint64_t SkippedBy(const RowStore& store, std::string_view prefix) {
  rocksdb::get_perf_context()->Reset();
  ReadAll(store, kTable, prefix);
  return rocksdb::get_perf_context()->internal_delete_skipped_count;
}

TEST(DeletedRanges, DeletedEntriesArePassedOnce) {
  const auto harness = MakeRocksHarness();
  for (int i = 0; i < 10'000; ++i) harness->shard().Put(kTable, Numbered(i), "value");
  ASSERT_TRUE(harness->shard().Commit(Durability::kMemory).ok());
  for (int i = 0; i < 10'000; ++i) {
    if (i % 1000 != 0) harness->shard().Delete(kTable, Numbered(i));
  }
  ASSERT_TRUE(harness->shard().Commit(Durability::kMemory).ok());
  EXPECT_GT(SkippedBy(harness->shard(), "sl"), 9'000u);
  EXPECT_LT(SkippedBy(harness->shard(), "sl"), 100u);
  // Further deletions extend the ranges, and a new row is found.
  for (int i = 1'000; i < 6'000; i += 1000) harness->shard().Delete(kTable, Numbered(i));
  harness->shard().Put(kTable, Numbered(7'777), "new");
  ASSERT_TRUE(harness->shard().Commit(Durability::kMemory).ok());
  EXPECT_LT(SkippedBy(harness->shard(), "sl"), 100u);
  EXPECT_EQ(ReadAll(harness->shard(), kTable, "sl").size(), 6u);
}

// The bytes of all entries that RocksDB's iterators return, including the guard.
uint64_t BytesReadBy(const RowStore& store, const Rows& expected) {
  rocksdb::get_perf_context()->Reset();
  rocksdb::SetPerfLevel(rocksdb::PerfLevel::kEnableCount);
  EXPECT_EQ(ReadAll(store, kTable, "sl"), expected);
  return rocksdb::get_perf_context()->iter_read_bytes;
}

TEST(DeletedRanges, RowsUnderARangeDeletionArePassedOnceAtMost) {
  const auto harness = MakeRocksHarness();
  RowStore& store = harness->shard();
  for (int i = 0; i < 10'000; ++i) store.Put(kTable, Numbered(i), "value");
  ASSERT_TRUE(store.Commit(Durability::kMemory).ok());
  store.DeletePrefix(kTable, "sl0");  // scans begin before it
  const Rows rows = {{Numbered(3'000), "a"}, {Numbered(3'005), "b"}, {Numbered(6'000), "c"}};
  for (const auto& [key, value] : rows) store.Put(kTable, key, value);
  ASSERT_TRUE(store.Commit(Durability::kMemory).ok());
  EXPECT_LT(BytesReadBy(store, rows), 3'000u);
  store.ForgetCachedRows();
  EXPECT_GT(BytesReadBy(store, rows), 100'000u);
  EXPECT_LT(BytesReadBy(store, rows), 3'000u);
}

}  // namespace
}  // namespace orrery::storage
