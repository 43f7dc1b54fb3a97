#include "storage/resident/entry_table.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <vector>

namespace orrery::storage::resident {
namespace {

using OwnedEntry = std::unique_ptr<Entry, decltype(&Entry::Delete)>;

uint64_t HashOf(const Entry& entry) {
  return HashEntry(entry.table(), entry.key());
}

// Each part grows and shrinks several times, and many searches go round its end.
TEST(EntryTableTest, FindsExactlyTheEntriesThatItHas) {
  constexpr size_t kEntries = 100'000, kErasedAtOnce = 20'000;
  std::vector<OwnedEntry> entries;
  EntryTable table;
  for (size_t i = 0; i < kEntries; ++i) {
    Entry* const entry = Entry::New(Table::kRows, "key" + std::to_string(i), 0);
    entries.emplace_back(entry, &Entry::Delete);
    table.Insert(entry, HashOf(*entry));
  }
  std::ranges::shuffle(entries, std::mt19937_64(kEntries));
  for (size_t erased = 0; erased < kEntries;) {
    for (size_t i = 0; i < kErasedAtOnce; ++i, ++erased)
      table.Erase(entries[erased].get(), HashOf(*entries[erased]));
    ASSERT_EQ(table.size(), kEntries - erased);
    for (size_t i = 0; i < kEntries; ++i) {
      const Entry& entry = *entries[i];
      ASSERT_EQ(table.Find(entry.table(), entry.key(), HashOf(entry)), i < erased ? nullptr : &entry);
    }
  }
}

TEST(HashEntryTest, StringAndSummaryHaveTheHashOfTheirKey) {
  for (const std::string& key : {std::string(), std::string("key"), std::string(kEndOfStringRowKey)}) {
    const uint64_t hash = HashOfKey(7, 3, KeyOrder(key));
    EXPECT_EQ(HashEntry(Table::kRows, StoredTagPrefix(7, 3, key, RowTag::kString)), hash);
    EXPECT_EQ(HashEntry(Table::kIndex, WithSlot(7, KeyPrefix(3, key))), hash);
  }
}

// Otherwise each search would pass all of them.
TEST(HashEntryTest, RowsWithTheSameOrderHaveDifferentHashes) {
  constexpr SlotId kEach = 1000;
  std::set<uint32_t> hashes;
  for (SlotId i = 0; i < kEach; ++i) {
    const std::string member = std::to_string(i).append(kEndOfStringRowKey);
    for (const std::string& key :
         {EncodeRowKey(7, {0, "key", RowTag::kSet, member}), WithSlot(i, kCommitRecordsRow)})
      hashes.insert(static_cast<uint32_t>(HashEntry(Table::kRows, key)));
  }
  EXPECT_EQ(hashes.size(), 2 * size_t{kEach});
}

}  // namespace
}  // namespace orrery::storage::resident
