#include "storage/rocks/space/range_deletion_cleaner.h"

#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <future>
#include <memory>
#include <string>
#include <thread>

#include "orrery/storage/rocks_database.h"
#include "storage/rocks/rocks_instance.h"
#include "storage/store_harness.h"

namespace orrery::storage {
namespace {

class RangeDeletionCleanerTest : public testing::Test {
 protected:
  RangeDeletionCleanerTest() {
    options_.path = NewTestDirectory();
    options_.write_buffer_bytes = size_t{8} << 20;
  }
  ~RangeDeletionCleanerTest() override { std::filesystem::remove_all(options_.path); }

  std::shared_ptr<RocksInstance> OpenInstance() {
    auto opened = RocksInstance::Open(options_, rocksdb::NewLRUCache(size_t{1} << 20), nullptr);
    EXPECT_TRUE(opened.ok()) << opened.status().message();
    return *opened;
  }
  /// Makes a database in which rows 100 to 899 of 1000 were deleted as a range, as earlier versions did.
  void MakeEarlierDatabase() {
    const auto instance = OpenInstance();
    auto* const family = instance->family(Table::kRows);
    for (int i = 0; i < 1000; ++i) ASSERT_TRUE(instance->db().Put({}, family, NumberedKey(i), "value").ok());
    ASSERT_TRUE(instance->Flush().ok());
    instance->BeginRangeDeletion();
    ASSERT_TRUE(instance->db().DeleteRange({}, family, NumberedKey(100), NumberedKey(900)).ok());
    instance->EndRangeDeletion();
  }
  static bool WaitUntilClean(const RocksDatabase& database) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    while (database.Properties().at("guarded_walks") != 0) {
      if (std::chrono::steady_clock::now() > deadline) return false;
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
    return true;
  }
  /// Runs a cleaner until it has finished its first pass.
  static void CleanOnce(RocksInstance* instance) {
    std::promise<void> passed;
    const RangeDeletionCleaner cleaner(
        {instance, [](const TableFile&) { return Status::Ok(); }, nullptr, [&] { passed.set_value(); }});
    passed.get_future().wait();
  }

  RocksOptions options_;
};

TEST_F(RangeDeletionCleanerTest, CompactsRangeDeletionsOfEarlierVersions) {
  MakeEarlierDatabase();
  for (int opening = 0; opening < 2; ++opening) {
    auto database = RocksDatabase::Open(options_);
    ASSERT_TRUE(database.ok()) << database.status().message();
    ASSERT_TRUE(WaitUntilClean(**database));
    EXPECT_EQ(ReadAll(*(*database)->OpenShard(), Table::kRows).size(), 200u);
  }
  const auto instance = OpenInstance();
  rocksdb::TablePropertiesCollection properties;
  ASSERT_TRUE(instance->db().GetPropertiesOfAllTables(instance->family(Table::kRows), &properties).ok());
  for (const auto& [path, of_file] : properties) EXPECT_EQ(of_file->num_range_deletions, 0u) << path;
}

TEST_F(RangeDeletionCleanerTest, DatabaseIsNotCleanWhileARangeDeletionIsOnItsWay) {
  const auto instance = OpenInstance();
  instance->BeginRangeDeletion();
  CleanOnce(instance.get());
  ASSERT_TRUE(instance->db().DeleteRange({}, instance->family(Table::kRows), "a", "b").ok());
  instance->EndRangeDeletion();
  EXPECT_TRUE(instance->may_have_range_deletions());
  CleanOnce(instance.get());
  EXPECT_FALSE(instance->may_have_range_deletions());
}

TEST_F(RangeDeletionCleanerTest, OnlyManyRowsAreDeletedAsARange) {
  auto database = RocksDatabase::Open(options_);
  ASSERT_TRUE(database.ok());
  ASSERT_TRUE(WaitUntilClean(**database));
  const auto store = (*database)->OpenShard();
  for (const int rows : {1'000, 2'000}) {
    for (int i = 0; i < rows; ++i) store->Put(Table::kRows, NumberedKey(i), "value");
    ASSERT_TRUE(store->Commit(Durability::kMemory).ok());
    store->DeletePrefix(Table::kRows, "row");
    store->Put(Table::kRows, NumberedKey(7), "newer");
    ASSERT_TRUE(store->Commit(Durability::kMemory).ok());
    EXPECT_EQ(ReadAll(*store, Table::kRows), (Rows{{NumberedKey(7), "newer"}}));
    EXPECT_EQ((*database)->Properties().at("guarded_walks"), rows > 1'024 ? 1u : 0u);
  }
}

}  // namespace
}  // namespace orrery::storage
