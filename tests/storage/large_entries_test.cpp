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
  Rows Walk(SlotId slot) {
    Rows found;
    const std::string prefix = WithSlot(slot, "");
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
  Put(WithSlot(3, "a small row far off"), "v");
  Put(neighbour, "v");
  Put(WithSlot(1000, "the large row"), RandomBytes(kLargeBytes));
  ASSERT_TRUE(instance_->Flush().ok());
  TakeBytesRead();
  for (SlotId slot = 0; slot < 100; ++slot) EXPECT_EQ(Walk(slot).size(), slot == 3 ? 1U : 0U);
  std::string value;
  EXPECT_TRUE(db().Get({}, rows(), neighbour, &value).ok());
  EXPECT_LT(TakeBytesRead(), kLargeBytes / 16);
  EXPECT_EQ(Walk(1000).size(), 2U);
  EXPECT_GE(TakeBytesRead(), kLargeBytes);
}

// The files that a walk skips may hide neither rows nor deletions, in any level.
TEST_F(LargeEntriesTest, WalksAgreeWithAModel) {
  constexpr SlotId kSlots = 24;
  ASSERT_TRUE(db().SetOptions(rows(), {{"target_file_size_base", "100000"}}).ok());
  const auto any_key = [&] {
    return WithSlot(static_cast<SlotId>(random_() % kSlots),
                    "a row with the number " + std::to_string(random_() % 2));
  };
  Rows model;
  for (int round = 0; round < 60; ++round) {
    for (const size_t bytes : {40'000, 10, 10}) {
      const std::string key = any_key();
      Put(key, model[key] = RandomBytes(bytes));
    }
    const auto [first, last] = std::minmax({any_key(), any_key()});
    if (round % 7 == 6 && first != last) {
      instance_->BeginRangeDeletion();
      ASSERT_TRUE(db().DeleteRange({}, rows(), first, last).ok());
      instance_->EndRangeDeletion();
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
