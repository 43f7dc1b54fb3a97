#include "storage/rocks/damage/guarded_iterator.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <rocksdb/table.h>
#include <rocksdb/version.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "storage/store_harness.h"
#include "storage/test_random.h"

namespace orrery::storage {
namespace {

constexpr uint64_t kNumberedKeys = 3000;

/// A database with rows, range deletions and newer rows in several table files. Nothing is cached, so every
/// walk reads the files.
class GuardedIteratorTest : public testing::Test {
 protected:
  GuardedIteratorTest() {
    rocksdb::BlockBasedTableOptions blocks;
    blocks.no_block_cache = true;
    blocks.block_size = 1024;
    rocksdb::Options options;
    options.create_if_missing = true;
    options.disable_auto_compactions = true;
    options.compression = rocksdb::kNoCompression;
    options.target_file_size_base = 64 * 1024;
    options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(blocks));
    rocksdb::DB* db = nullptr;
    EXPECT_TRUE(rocksdb::DB::Open(options, path_, &db).ok());
    db_.reset(db);
    for (uint64_t i = 0; i < kNumberedKeys; ++i) Put(i);
    EXPECT_TRUE(db_->CompactRange({}, nullptr, nullptr).ok());
    for (int file = 0; file < 4; ++file) {
      for (int i = 0; i < 3; ++i) DeleteRange(random_.Below(kNumberedKeys), 1 + random_.Below(400));
      for (int i = 0; i < 600; ++i) Put(random_.Below(kNumberedKeys));
      EXPECT_TRUE(db_->Flush({}).ok());
    }
  }
  ~GuardedIteratorTest() override {
    db_.reset();
    std::filesystem::remove_all(path_);
  }

  void Put(uint64_t i, size_t padding = 0) {
    rows_[NumberedKey(i)] = random_.Bytes(100, "abcdefgh") + std::string(padding, '.');
    EXPECT_TRUE(db_->Put({}, NumberedKey(i), rows_[NumberedKey(i)]).ok());
  }
  void DeleteRange(uint64_t first, uint64_t count) {
    const uint64_t end = std::min(first + count, kNumberedKeys);
    EXPECT_TRUE(db_->DeleteRange({}, db_->DefaultColumnFamily(), NumberedKey(first), NumberedKey(end)).ok());
    rows_.erase(rows_.lower_bound(NumberedKey(first)), rows_.lower_bound(NumberedKey(end)));
  }

  std::vector<rocksdb::LiveFileMetaData> CompactAll() {
    rocksdb::CompactRangeOptions all;
    all.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
    EXPECT_TRUE(db_->CompactRange(all, nullptr, nullptr).ok());
    std::vector<rocksdb::LiveFileMetaData> files;
    db_->GetLiveFilesMetaData(&files);
    return files;
  }

  enum class Outcome { kAllRows, kError, kRowsSkipped };
  Outcome Walk(const std::string& from, bool guarded) {
    return Walk(GuardedIterator(db_.get(), db_->DefaultColumnFamily(), {}, guarded), from);
  }
  Outcome WalkWithRocksDbAlone() {
    return Walk(*std::unique_ptr<rocksdb::Iterator>(db_->NewIterator({})), "");
  }
  template <typename Iterator>
  Outcome Walk(Iterator&& it, const std::string& from) {
    auto expected = rows_.lower_bound(from);
    for (it.Seek(from); it.Valid(); it.Next(), ++expected) {
      if (expected == rows_.end() || it.key() != expected->first || it.value() != expected->second) {
        return Outcome::kRowsSkipped;
      }
    }
    if (!it.status().ok()) return Outcome::kError;
    return expected == rows_.end() ? Outcome::kAllRows : Outcome::kRowsSkipped;
  }

  /// Each iterator gives up among deleted rows, and the next one goes on where it says.
  Outcome WalkInParts() {
    rocksdb::ReadOptions options;
    options.max_skippable_internal_keys = 100;
    auto expected = rows_.begin();
    for (std::string from = NumberedKey(0);; ++stops_) {
      GuardedIterator it(db_.get(), db_->DefaultColumnFamily(), options, /*guarded=*/true);
      for (it.Seek(from); it.Valid(); it.Next(), ++expected) {
        if (expected == rows_.end() || it.key() != expected->first) return Outcome::kRowsSkipped;
        from = expected->first + '\0';
      }
      if (it.status().ok()) return expected == rows_.end() ? Outcome::kAllRows : Outcome::kRowsSkipped;
      const std::string reached = it.status().IsIncomplete() ? it.KeyReached() : "";
      if (reached <= from) options.max_skippable_internal_keys *= 2;
      if (reached.empty()) return Outcome::kError;
      from = std::max(from, reached);
    }
  }

  size_t stops_ = 0;
  const std::string path_ = NewTestDirectory();
  TestRandom random_;
  std::unique_ptr<rocksdb::DB> db_;
  std::map<std::string, std::string> rows_;
};

TEST_F(GuardedIteratorTest, AWalkOverADamagedBlockEndsWithAnError) {
  int errors = 0;
  for (const auto& entry : std::filesystem::directory_iterator(path_)) {
    if (entry.path().extension() != ".sst") continue;
    for (int i = 0; i < 30; ++i) {
      const auto offset = static_cast<std::streamoff>(random_.Below(entry.file_size()));
      FlipByte(entry.path(), offset);
      for (const std::string& from : {NumberedKey(0), NumberedKey(random_.Below(kNumberedKeys))}) {
        const Outcome outcome = Walk(from, true);
        ASSERT_NE(outcome, Outcome::kRowsSkipped)
            << entry.path().filename() << " at " << offset << " from " << from;
        errors += outcome == Outcome::kError;
      }
      FlipByte(entry.path(), offset);
    }
  }
  EXPECT_GT(errors, 100);
}

// RocksDB 7.8 forgets the error if it meets the damaged block just where a range deletion begins.
TEST_F(GuardedIteratorTest, KeepsTheErrorWhereARangeDeletionBegins) {
  for (uint64_t i = 0; i < kNumberedKeys; ++i) Put(i);
  ASSERT_TRUE(db_->Flush({}).ok());
  const uint64_t older = db_->GetLatestSequenceNumber();
  DeleteRange(1000, 1000);
  for (const uint64_t i : {999, 1000, 1001}) Put(i, 5000);  // each fills a block
  ASSERT_TRUE(db_->Flush({}).ok());
  std::vector<rocksdb::LiveFileMetaData> metadata;
  db_->GetLiveFilesMetaData(&metadata);
  const auto newest = std::find_if(metadata.begin(), metadata.end(),
                                   [&](const auto& file) { return file.smallest_seqno > older; });
  ASSERT_NE(newest, metadata.end());
  const std::filesystem::path file = newest->directory + "/" + newest->relative_filename;
  int skipped_without_guard = 0;
  for (std::streamoff offset = 0; offset < static_cast<std::streamoff>(newest->size); offset += 200) {
    FlipByte(file, offset);
    ASSERT_NE(Walk(NumberedKey(0), true), Outcome::kRowsSkipped) << "at " << offset;
    skipped_without_guard += WalkWithRocksDbAlone() == Outcome::kRowsSkipped;
    FlipByte(file, offset);
  }
  if (ROCKSDB_MAJOR < 8 || (ROCKSDB_MAJOR == 8 && ROCKSDB_MINOR < 7)) {
    EXPECT_GT(skipped_without_guard, 0);
  }
}

// RocksDB 7.8 also forgets the error in the first block of a level's next file, without any range deletion.
TEST_F(GuardedIteratorTest, KeepsTheErrorWhereAFileBegins) {
  const auto files = CompactAll();
  ASSERT_EQ(Walk(NumberedKey(0), false), Outcome::kAllRows);
  ASSERT_GT(files.size(), 1u);
  int skipped_by_rocksdb = 0;
  for (const rocksdb::LiveFileMetaData& file : files) {
    const std::filesystem::path path = file.directory + "/" + file.relative_filename;
    FlipByte(path, 200);
    for (const bool guarded : {false, true})
      EXPECT_EQ(Walk(NumberedKey(0), guarded), Outcome::kError) << path;
    skipped_by_rocksdb += WalkWithRocksDbAlone() == Outcome::kRowsSkipped;
    FlipByte(path, 200);
  }
  if (ROCKSDB_MAJOR < 8) {
    EXPECT_GT(skipped_by_rocksdb, 0);
  }
}

// The iterator that has forgotten such an error gives up behind the damaged block.
TEST_F(GuardedIteratorTest, KeepsTheErrorWhenItStopsAmongDeletedRows) {
  for (uint64_t i = 0; i < kNumberedKeys; ++i) Put(i);
  const auto files = CompactAll();
  for (uint64_t i = 0; i < kNumberedKeys; ++i) {
    if (std::ranges::contains(files, NumberedKey(i), &rocksdb::LiveFileMetaData::smallestkey)) continue;
    ASSERT_TRUE(db_->Delete({}, NumberedKey(i)).ok());
    rows_.erase(NumberedKey(i));
  }
  ASSERT_EQ(WalkInParts(), Outcome::kAllRows);
  EXPECT_GT(stops_, rows_.size());
  for (const rocksdb::LiveFileMetaData& file : files) {
    const std::filesystem::path path = file.directory + "/" + file.relative_filename;
    FlipByte(path, 200);
    EXPECT_EQ(WalkInParts(), Outcome::kError) << path;
    FlipByte(path, 200);
  }
}

}  // namespace
}  // namespace orrery::storage
