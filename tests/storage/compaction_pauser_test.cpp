#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>

#include "orrery/storage/rocks_database.h"
#include "storage/faulty_file_system.h"
#include "storage/store_harness.h"

namespace orrery::storage {
namespace {

// The database gets enough files on level 0 to stop all writes, and has no room to compact them. A test that
// fails never ends.
class CompactionPauserTest : public testing::Test {
 protected:
  CompactionPauserTest() {
    disk_.claims_to_be_full = true;
    options_.path = NewTestDirectory();
    options_.env = env_.get();
    options_.reclaim_interval_ms = 40;
  }
  ~CompactionPauserTest() override {
    database_.reset();
    std::filesystem::remove_all(options_.path);
  }
  void SetUp() override { ASSERT_TRUE(Reopen()); }

  void PileUpFilesAndReopen() {
    constexpr int kFiles = 60;
    for (int i = 0; i < kFiles; ++i) ASSERT_TRUE(Write() && database_->Flush().ok());
    options_.reclaim_interval_ms = 10'000;
    ASSERT_TRUE(Reopen());
  }
  bool Reopen() {
    database_.reset();
    auto opened = RocksDatabase::Open(options_);
    if (opened.ok()) database_ = std::move(*opened);
    return opened.ok();
  }
  // Two keys make the files overlap, so that RocksDB can move at most one to each level without compacting.
  bool Write() {
    const auto store = database_->OpenShard();
    for (const char* const key : {"a", "z"}) store->Put(Table::kRows, key, "value");
    return store->Commit(Durability::kMemory).ok();
  }

  FaultyDisk disk_;
  const std::unique_ptr<rocksdb::Env> env_ = MakeFaultyEnv(&disk_);
  RocksOptions options_;
  std::unique_ptr<RocksDatabase> database_;
};

// The range deletion is compacted at the start. After that has failed, RocksDB starts no job that would wake
// the write.
TEST_F(CompactionPauserTest, WakesAWriteThatHasStalled) {
  {
    const auto store = database_->OpenShard();
    for (uint64_t i = 0; i < 10'000; ++i) store->Put(Table::kRows, "k" + NumberedKey(i), "value");
    ASSERT_TRUE(store->Commit(Durability::kMemory).ok());
    store->DeletePrefix(Table::kRows, "k");
    ASSERT_TRUE(store->Commit(Durability::kMemory).ok());
  }
  PileUpFilesAndReopen();
  EXPECT_TRUE(Write());
  EXPECT_GT(database_->Properties().at("write_stall_us"), 0U);
}

TEST_F(CompactionPauserTest, WorksWhileARequestedCompactionWaitsForTheStall) {
  PileUpFilesAndReopen();
  ASSERT_TRUE(database_->CompactSoon());
  EXPECT_TRUE(Write());
  EXPECT_GT(database_->Properties().at("write_stall_us"), 0U);
}

}  // namespace
}  // namespace orrery::storage
