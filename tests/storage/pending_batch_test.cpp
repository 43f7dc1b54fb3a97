#include "storage/batch/pending_batch.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "storage/batch/hash_index.h"
#include "storage/test_random.h"

namespace orrery::storage {
namespace {

TEST(PrefixEndTest, IsTheFirstStringAfterThePrefix) {
  EXPECT_EQ(PrefixEnd("a"), "b");
  EXPECT_EQ(PrefixEnd("a\xff\xff"), "b");
  EXPECT_EQ(PrefixEnd("\x7f"), "\x80");
  EXPECT_EQ(PrefixEnd("\xff\xff"), "");
  EXPECT_EQ(PrefixEnd(""), "");
}

TEST(PendingBatchTest, ClearRemovesEverythingAndReusesEntries) {
  PendingBatch batch;
  for (int round = 0; round < 3; ++round) {
    EXPECT_TRUE(batch.empty());
    for (int i = 0; i < 10000; ++i) {  // more than an idle batch keeps
      const std::string key = std::to_string(i);
      batch.Put(Table::kRows, key, HashRow(Table::kRows, key), std::string(1000, 'x'));
    }
    batch.DeletePrefix(Table::kSlots, "a");
    size_t changes = 0;
    batch.ForEachChange([&](const PendingBatch::Change&) { ++changes; });
    EXPECT_EQ(changes, 10000u);
    EXPECT_EQ(batch.InOrder(Table::kRows).size(), 10000u);
    EXPECT_TRUE(batch.Touches(Table::kSlots));
    EXPECT_FALSE(batch.Touches(Table::kNode));
    batch.Clear();
    EXPECT_EQ(batch.Find(Table::kRows, "1", HashRow(Table::kRows, "1")), nullptr);
    EXPECT_EQ(batch.DeletedUntil(Table::kSlots, "ab"), nullptr);
    EXPECT_EQ(batch.InOrder(Table::kRows).size(), 0u);
  }
}

// Otherwise, a single value of 512 MB would take up a gigabyte for as long as the node runs.
TEST(PendingBatchTest, ClearFreesTheMemoryOfLargeValues) {
  PendingBatch batch;
  const uint64_t hash = HashRow(Table::kRows, "k");
  batch.PutOwned(Table::kRows, "k", hash, std::string(1 << 20, 'x'));
  batch.Clear();
  batch.Put(Table::kRows, "k", hash, "small");
  EXPECT_LE(batch.Find(Table::kRows, "k", hash)->value.capacity(), 512u);
}

// Staged changes count only their current values toward the limit of a transaction.
TEST(PendingBatchTest, ChangeFreesTheMemoryOfItsEarlierValue) {
  PendingBatch batch;
  const uint64_t hash = HashRow(Table::kRows, "k");
  const auto capacity_after = [&](const auto& change) {
    batch.PutOwned(Table::kRows, "k", hash, std::string(1 << 20, 'x'));
    change();
    return batch.Find(Table::kRows, "k", hash)->value.capacity();
  };
  EXPECT_LE(capacity_after([&] { batch.Put(Table::kRows, "k", hash, "small"); }), 512u);
  EXPECT_LE(capacity_after([&] { batch.Delete(Table::kRows, "k", hash); }), 512u);
  EXPECT_LE(capacity_after([&] { batch.DeletePrefix(Table::kRows, "k"); }), 512u);
}

TEST(PendingBatchTest, RetractLeavesTheOtherChanges) {
  PendingBatch batch;
  std::map<std::string, std::string> expected;
  for (int i = 0; i < 2000; ++i) {
    const std::string key = std::to_string(i * i % 101), value = std::to_string(i);
    const uint64_t hash = HashRow(Table::kRows, key);
    const PendingBatch::Change* const change = batch.Find(Table::kRows, key, hash);
    ASSERT_EQ(change != nullptr ? change->value : "none", expected.contains(key) ? expected[key] : "none");
    if (i % 3 == 0 && expected.erase(key) > 0) {
      batch.Retract(Table::kRows, key, hash);
    } else {
      batch.Put(Table::kRows, key, hash, expected[key] = value);
    }
    std::map<std::string, std::string> ordered, unordered;
    for (auto walk = batch.InOrder(Table::kRows).From({}); walk.change() != nullptr; walk.Next())
      ordered.emplace(walk.change()->key, walk.change()->value);
    batch.ForEachChange([&](const PendingBatch::Change& each) { unordered.emplace(each.key, each.value); });
    ASSERT_EQ(ordered, expected);
    ASSERT_EQ(unordered, expected);
  }
  for (const auto& [key, value] : expected) batch.Retract(Table::kRows, key, HashRow(Table::kRows, key));
  EXPECT_TRUE(batch.empty());
  EXPECT_FALSE(batch.Touches(Table::kRows));
}

TEST(PendingBatchTest, DeletedPrefixesNeverOverlap) {
  PendingBatch batch;
  for (const char* prefix : {"ab", "abc", "b", "a", "ba", "dd", "df"})
    batch.DeletePrefix(Table::kRows, prefix);
  for (const char* end : {"dc", "dd5", "db"}) batch.DeletePrefix(Table::kRows, "d", end);
  EXPECT_EQ(batch.deleted_prefixes(Table::kRows),
            (PendingBatch::Prefixes{{"a", "b"}, {"b", "c"}, {"d", "de"}, {"df", "dg"}}));
  EXPECT_EQ(*batch.DeletedUntil(Table::kRows, "bzz"), "c");
  EXPECT_EQ(batch.DeletedUntil(Table::kRows, "de"), nullptr);
  batch.DeletePrefix(Table::kRows, "");
  EXPECT_EQ(batch.deleted_prefixes(Table::kRows), (PendingBatch::Prefixes{{"", ""}}));
  EXPECT_EQ(*batch.DeletedUntil(Table::kRows, "de"), "");
  batch.Clear();
  EXPECT_TRUE(batch.empty());
}

TEST(HashIndexTest, AgreesWithAMapWithFewDistinctHashes) {
  TestRandom random;
  HashIndex index;
  std::map<uint32_t, uint64_t> live;  // id -> hash
  for (int step = 0; step < 50000; ++step) {
    const auto id = static_cast<uint32_t>(random.Below(500));
    const auto it = live.find(id);
    if (it == live.end() && random.OneIn(2)) {
      const uint64_t hash = random.Below(50) * 0x9e3779b97f4a7c15;  // chains and collisions
      index.Insert(hash, id);
      live.emplace(id, hash);
    } else if (it != live.end() && random.OneIn(3)) {
      index.Erase(it->second, id);
      live.erase(it);
    } else if (it != live.end()) {
      ASSERT_EQ(index.Find(it->second, [&](uint32_t found) { return found == id; }), id);
    }
    ASSERT_EQ(index.size(), live.size());
    ASSERT_EQ(index.Find(random.Below(50) * 0x9e3779b97f4a7c15,
                         [&](uint32_t found) { return !live.contains(found); }),
              HashIndex::kNone);
    if (random.OneIn(5000)) {
      index.Clear();
      live.clear();
    }
  }
}

TEST(HashIndexTest, KeepsItsEntriesWhenItIsSplit) {
  constexpr uint32_t kEntries = 100'000;
  HashIndex index;
  const auto hash_of = [](uint32_t id) { return Hash64(std::to_string(id)); };
  const auto has = [&](uint32_t id) {
    return index.Find(hash_of(id), [&](uint32_t found) { return found == id; }) == id;
  };
  for (int round = 0; round < 2; ++round, index.Clear()) {
    EXPECT_FALSE(has(1));
    for (uint32_t id = 0; id < kEntries; ++id) index.Insert(hash_of(id), id);
    for (uint32_t id = 0; id < kEntries; id += 2) index.Erase(hash_of(id), id);
    for (uint32_t id = 0; id < kEntries; ++id) ASSERT_EQ(has(id), id % 2 == 1);
    EXPECT_EQ(index.size(), kEntries / 2);
  }
}

}  // namespace
}  // namespace orrery::storage
