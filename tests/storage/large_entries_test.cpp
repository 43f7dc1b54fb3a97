#include <gtest/gtest.h>
#include <rocksdb/statistics.h>

#include <filesystem>
#include <map>
#include <memory>
#include <random>
#include <string>

#include "orrery/storage/row_key.h"
#include "storage/rocks/rocks_cursor.h"
#include "storage/rocks/rocks_instance.h"
#include "storage/store_harness.h"

namespace orrery::storage {
namespace {

class LargeEntriesTest : public testing::Test {
 protected:
  using Rows = std::map<std::string, std::string>;

  void SetUp() override {
    options_.path = NewTestDirectory();
    auto opened = RocksInstance::Open(options_, rocksdb::NewLRUCache(size_t{1} << 20), statistics_);
    ASSERT_TRUE(opened.ok()) << opened.status().message();
    instance_ = *opened;
  }
  void TearDown() override {
    instance_.reset();
    std::filesystem::remove_all(options_.path);
  }

  rocksdb::DB& db() { return instance_->db(); }
  rocksdb::ColumnFamilyHandle* rows() { return instance_->family(Table::kRows); }
  void Put(const std::string& key, const std::string& value) {
    ASSERT_TRUE(db().Put({}, rows(), key, value).ok());
  }
  void DeleteRange(const std::string& first, const std::string& end) {
    instance_->BeginRangeDeletion();
    ASSERT_TRUE(db().DeleteRange({}, rows(), first, end).ok());
    instance_->EndRangeDeletion();
  }
  Rows Walk(SlotId slot, std::string_view start_of_keys = "") {
    Rows found;
    const std::string prefix = WithSlot(slot, start_of_keys);
    RocksCursor cursor(instance_, Table::kRows, prefix, prefix, nullptr, nullptr, nullptr);
    for (; cursor.Valid(); cursor.Next()) found.emplace(cursor.key(), cursor.value());
    EXPECT_TRUE(cursor.status().ok());
    return found;
  }
  uint64_t TakeBytesRead() {
    return statistics_->getAndResetTickerCount(rocksdb::NON_LAST_LEVEL_READ_BYTES) +
           statistics_->getAndResetTickerCount(rocksdb::LAST_LEVEL_READ_BYTES);
  }
  std::string RandomBytes(size_t count) {
    std::string bytes(count, '\0');
    for (char& byte : bytes) byte = static_cast<char>(random_());
    return bytes;
  }

  RocksOptions options_;
  std::shared_ptr<rocksdb::Statistics> statistics_ = rocksdb::CreateDBStatistics();
  std::shared_ptr<RocksInstance> instance_;
  std::mt19937_64 random_{1};
};

TEST_F(LargeEntriesTest, OnlyItsOwnReadersReadALargeEntry) {
  constexpr size_t kLargeBytes = size_t{4} << 20;
  const std::string neighbour = WithSlot(1000, "a small neighbour");
  Put(WithSlot(50, "a deleted row"), "v");
  ASSERT_TRUE(instance_->Flush().ok());
  DeleteRange(WithSlot(50, ""), WithSlot(51, ""));
  Put(WithSlot(3, "a small row far off"), "v");
  Put(WithSlot(500, "the first large row"), RandomBytes(kLargeBytes));
  Put(neighbour, "v");
  Put(WithSlot(1000, "the second large row"), RandomBytes(kLargeBytes));
  ASSERT_TRUE(instance_->Flush().ok());
  TakeBytesRead();
  for (SlotId slot = 0; slot < 100; ++slot) EXPECT_EQ(Walk(slot).size(), slot == 3 ? 1U : 0U);
  // Hints need this, because their keys do not begin with a slot.
  EXPECT_TRUE(Walk(1000, "m").empty());
  std::string value;
  EXPECT_TRUE(db().Get({}, rows(), neighbour, &value).ok());
  EXPECT_LT(TakeBytesRead(), kLargeBytes / 16);
  EXPECT_EQ(Walk(1000).size(), 2U);
  EXPECT_GE(TakeBytesRead(), kLargeBytes);
}

TEST_F(LargeEntriesTest, RowsShareTheLongNameOfTheirKey) {
  constexpr size_t kRows = 64;
  const std::string name = RandomBytes(50'000);
  for (size_t i = 0; i < kRows; ++i) Put(WithSlot(7, name + std::to_string(i)), "v");
  ASSERT_TRUE(instance_->Flush().ok());
  uint64_t file_bytes = 0;
  ASSERT_TRUE(db().GetIntProperty(rows(), rocksdb::DB::Properties::kTotalSstFilesSize, &file_bytes));
  EXPECT_LT(file_bytes, kRows * name.size() / 2);
  EXPECT_EQ(Walk(7).size(), kRows);
}

// The files that a walk skips may hide neither rows nor deletions, in any level.
TEST_F(LargeEntriesTest, WalksAgreeWithAModel) {
  constexpr SlotId kSlots = 24;
  ASSERT_TRUE(db().SetOptions(rows(), {{"target_file_size_base", "100000"}}).ok());
  const auto any_key = [&] {
    constexpr std::string_view kNames[] = {
        "", {"\0", 1}, "a row with a long name", "a row with a long name, too"};
    return WithSlot(static_cast<SlotId>(random_() % kSlots), kNames[random_() % std::size(kNames)]);
  };
  Rows model;
  for (int round = 0; round < 60; ++round) {
    for (const size_t bytes : {40'000, 10, 10}) {
      const std::string key = any_key();
      Put(key, model[key] = RandomBytes(bytes));
    }
    const auto [first, last] = std::minmax({any_key(), any_key()});
    if (round % 7 == 6 && first != last) {
      DeleteRange(first, last);
      model.erase(model.lower_bound(first), model.lower_bound(last));
    } else {
      ASSERT_TRUE(db().Delete({}, rows(), first).ok());
      model.erase(first);
    }
    ASSERT_TRUE(instance_->Flush().ok());
    Rows found;
    for (SlotId slot = 0; slot < kSlots; ++slot) found.merge(Walk(slot));
    ASSERT_TRUE(found == model) << "round " << round;
  }
}

}  // namespace
}  // namespace orrery::storage
