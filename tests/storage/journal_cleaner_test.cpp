#include "storage/rocks/space/journal_cleaner.h"

#include <gtest/gtest.h>
#include <rocksdb/metadata.h>

#include <chrono>
#include <filesystem>
#include <memory>
#include <string>
#include <thread>

#include "storage/faulty_file_system.h"
#include "storage/rocks/rocks_instance.h"
#include "storage/rows/journal_keys.h"
#include "storage/store_harness.h"

namespace orrery::storage {
namespace {

class JournalCleanerTest : public testing::Test {
 protected:
  static constexpr uint64_t kRecordsPerFile = 100;
  static constexpr size_t kRecordBytes = 10'000;

  JournalCleanerTest() {
    options_.path = NewTestDirectory();
    options_.env = env_.get();
    Open();
  }
  ~JournalCleanerTest() override {
    instance_.reset();
    std::filesystem::remove_all(options_.path);
  }

  void Open() {
    auto opened = RocksInstance::Open(options_, rocksdb::NewLRUCache(size_t{1} << 20), statistics_);
    ASSERT_TRUE(opened.ok()) << opened.status().message();
    instance_ = *opened;
  }
  rocksdb::ColumnFamilyHandle* journal() { return instance_->family(Table::kJournal); }
  static std::string WithNumber(std::string key, uint64_t number) {
    AppendBigEndian(number, kRecordNumberBytes, &key);
    return key;
  }
  static std::string KeyOf(size_t loop, uint64_t number) {
    return WithNumber(JournalPrefix(loop, 2), number);
  }
  void Log(size_t loop, uint64_t first, uint64_t end) {
    for (uint64_t number = first; number < end; ++number)
      ASSERT_TRUE(
          instance_->db().Put({}, journal(), KeyOf(loop, number), std::string(kRecordBytes, 'r')).ok());
  }
  void DeleteBefore(size_t loop, uint64_t start) {
    rocksdb::WriteBatch batch;
    for (uint64_t number = 0; number < start; ++number)
      ASSERT_TRUE(batch.Delete(journal(), KeyOf(loop, number)).ok());
    const std::string start_key = JournalStartKey(JournalPrefix(loop, 2));
    ASSERT_TRUE(batch.Put(instance_->family(Table::kSlots), start_key, WithNumber("", start)).ok());
    ASSERT_TRUE(instance_->Write(/*sync=*/false, &batch).ok());
  }
  /// Makes a file with the next records of both loops.
  void AddFile() {
    for (const size_t loop : {0, 1}) Log(loop, logged_, logged_ + kRecordsPerFile);
    logged_ += kRecordsPerFile;
    ASSERT_TRUE(instance_->Flush().ok());
  }
  size_t FileCount() {
    rocksdb::ColumnFamilyMetaData family;
    instance_->db().GetColumnFamilyMetaData(journal(), &family);
    return family.file_count;
  }
  bool AwaitFileCount(size_t count) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    while (FileCount() != count && std::chrono::steady_clock::now() < deadline)
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    return FileCount() == count;
  }
  /// Expects all records of the loop from this one on, and no others.
  void ExpectRecordsFrom(size_t loop, uint64_t first) {
    const std::unique_ptr<rocksdb::Iterator> record(instance_->db().NewIterator({}, journal()));
    const std::string prefix = JournalPrefix(loop, 2);
    uint64_t number = first;
    for (record->Seek(prefix); record->Valid() && record->key().starts_with(prefix); record->Next())
      ASSERT_EQ(record->key().ToString(), KeyOf(loop, number++));
    EXPECT_EQ(number, logged_);
  }

  FaultyDisk disk_;
  const std::unique_ptr<rocksdb::Env> env_ = MakeFaultyEnv(&disk_);
  const std::shared_ptr<rocksdb::Statistics> statistics_ = rocksdb::CreateDBStatistics();
  RocksOptions options_;
  std::shared_ptr<RocksInstance> instance_;
  uint64_t logged_ = 0;
};

TEST_F(JournalCleanerTest, DropsDeadFilesAfterAFlushWithoutReadingThem) {
  for (int i = 0; i < 3; ++i) AddFile();
  DeleteBefore(0, 2 * kRecordsPerFile);
  DeleteBefore(1, 3 * kRecordsPerFile - 1);
  AddFile();
  ASSERT_TRUE(AwaitFileCount(2));
  EXPECT_LT(statistics_->getTickerCount(rocksdb::COMPACT_READ_BYTES), 2 * kRecordsPerFile * kRecordBytes);
  EXPECT_EQ(statistics_->getTickerCount(rocksdb::COMPACT_WRITE_BYTES), 0U);
  ExpectRecordsFrom(0, 2 * kRecordsPerFile);
  ExpectRecordsFrom(1, 3 * kRecordsPerFile - 1);
}

TEST_F(JournalCleanerTest, OneNeededRecordKeepsItsFileAndAllLaterOnes) {
  Log(1, 0, 1);
  ASSERT_TRUE(instance_->Flush().ok());
  Log(0, 0, 10);
  ASSERT_TRUE(instance_->Flush().ok());
  DeleteBefore(0, 10);
  DeleteBefore(1, 0);
  JournalCleaner::DropDeadFiles(instance_.get());
  EXPECT_EQ(FileCount(), 2U);

  DeleteBefore(1, 1);
  JournalCleaner::DropDeadFiles(instance_.get());
  EXPECT_TRUE(AwaitFileCount(0));
}

TEST_F(JournalCleanerTest, DeletionsOfManySmallRecordsStartNoCompaction) {
  constexpr uint64_t kDeleted = 50'000;
  Log(0, kDeleted, kDeleted + kRecordsPerFile);
  ASSERT_TRUE(instance_->Flush().ok());
  DeleteBefore(0, kDeleted);
  ASSERT_TRUE(instance_->Flush().ok());
  using Properties = rocksdb::DB::Properties;
  for (const std::string& stage : {Properties::kCompactionPending, Properties::kNumRunningCompactions}) {
    uint64_t count = 0;
    ASSERT_TRUE(instance_->db().GetIntProperty(journal(), stage, &count));
    EXPECT_EQ(count, 0U) << stage;
  }
  rocksdb::ColumnFamilyMetaData family;
  instance_->db().GetColumnFamilyMetaData(journal(), &family);
  EXPECT_EQ(family.levels.front().files.size(), 2U);
}

TEST_F(JournalCleanerTest, GoesOnAfterAnOrdinaryCompaction) {
  for (int i = 0; i < 2; ++i) AddFile();
  ASSERT_TRUE(instance_->db().CompactRange({}, journal(), nullptr, nullptr).ok());
  AddFile();
  for (const size_t loop : {0, 1}) DeleteBefore(loop, logged_);
  AddFile();
  ASSERT_TRUE(AwaitFileCount(1));
  for (const size_t loop : {0, 1}) ExpectRecordsFrom(loop, 3 * kRecordsPerFile);
}

TEST_F(JournalCleanerTest, DeletionsOfDroppedRecordsSurviveAPowerFailure) {
  AddFile();
  for (const size_t loop : {0, 1}) DeleteBefore(loop, logged_);
  JournalCleaner::DropDeadFiles(instance_.get());
  ASSERT_TRUE(AwaitFileCount(0));
  disk_.FailWith(rocksdb::IOStatus::IOError("no power"));
  instance_.reset();
  disk_.ForgetUnsynced();
  disk_.FailWith(rocksdb::IOStatus::OK());
  Open();
  std::string start;
  const std::string start_key = JournalStartKey(JournalPrefix(1, 2));
  ASSERT_TRUE(instance_->db().Get({}, instance_->family(Table::kSlots), start_key, &start).ok());
  EXPECT_EQ(start, WithNumber("", logged_));
}

}  // namespace
}  // namespace orrery::storage
