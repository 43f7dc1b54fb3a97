// What a database keeps of a damaged table file that it removes.

#include <gtest/gtest.h>
#include <rocksdb/perf_context.h>
#include <rocksdb/perf_level.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "storage/rocks/damage/rocks_rescue.h"
#include "storage/rocks/rocks_instance.h"
#include "storage/store_harness.h"

namespace orrery::storage {
namespace {

constexpr uint64_t kKeys = 20'000;
// A block has about 80 rows, and a file about every fourth key.
constexpr size_t kKeysOfAHoleMax = 1'000;

class RocksSalvageTest : public testing::Test {
 protected:
  using Rows = std::map<std::string, std::string>;

  RocksSalvageTest() { options_.path = NewTestDirectory(); }
  ~RocksSalvageTest() override {
    instance_.reset();
    std::filesystem::remove_all(options_.path);
  }

  void Open() {
    auto opened = RocksInstance::Open(options_, rocksdb::NewLRUCache(size_t{1} << 20), nullptr);
    ASSERT_TRUE(opened.ok()) << opened.status().message();
    instance_ = std::move(*opened);
  }
  void Fill(uint32_t seed) {
    FillAndKeepOpen(seed);
    instance_.reset();
  }
  /// Makes a new database of three table files and a log. Even seeds use three levels. Seeds from 6
  /// to 11 delete no ranges.
  void FillAndKeepOpen(uint32_t seed) {
    instance_.reset();
    std::filesystem::remove_all(options_.path);
    rows_.clear();
    deletes_ranges_ = seed / 6 != 1;
    std::mt19937 random(seed);
    Open();
    StopCompactions();
    for (int i = 0; i < 3; ++i) {
      Change(kKeys / 4, &random);
      ASSERT_TRUE(instance_->Flush().ok());
      if (i < 2 && seed % 2 == 0) MoveNewFileTo(6 - i);
    }
    Change(100, &random);
    files_ = ListTableFiles(&instance_->db());
    ASSERT_EQ(files_.size(), 3u);
  }
  enum class Edit : uint8_t { kNone, kPut, kDelete };
  /// Makes a database of two files. files_[1] has all keys, and files_[0] has later edits.
  void FillAndChange(Edit (*edit_of)(uint64_t key)) {
    Open();
    StopCompactions();
    rocksdb::ColumnFamilyHandle* const family = instance_->family(Table::kRows);
    for (const bool is_later : {false, true}) {
      rocksdb::WriteBatch batch;
      for (uint64_t i = 0; i < kKeys; ++i) {
        const std::string key = NumberedKey(i);
        const Edit edit = is_later ? edit_of(i) : Edit::kPut;
        if (edit == Edit::kPut) {
          ASSERT_TRUE(batch.Put(family, key, rows_[key] = key + std::string(200, is_later ? 'b' : 'a')).ok());
        } else if (edit == Edit::kDelete) {
          ASSERT_TRUE(batch.Delete(family, key).ok());
          rows_.erase(key);
        }
      }
      ASSERT_TRUE(instance_->Write(/*sync=*/false, &batch).ok());
      ASSERT_TRUE(instance_->Flush().ok());
    }
    files_ = ListTableFiles(&instance_->db());
    ASSERT_EQ(files_.size(), 2u);
    std::ranges::sort(files_, std::greater(), &TableFile::number);
    instance_.reset();
  }
  void StopCompactions() {
    ASSERT_TRUE(instance_->db()
                    .SetOptions(instance_->family(Table::kRows), {{"disable_auto_compactions", "true"}})
                    .ok());
  }
  void MoveNewFileTo(int level) {
    rocksdb::ColumnFamilyHandle* const family = instance_->family(Table::kRows);
    rocksdb::ColumnFamilyMetaData metadata;
    instance_->db().GetColumnFamilyMetaData(family, &metadata);
    ASSERT_TRUE(instance_->db().CompactFiles({}, family, {metadata.levels[0].files.at(0).name}, level).ok());
  }
  void Change(uint64_t count, std::mt19937* random) {
    rocksdb::ColumnFamilyHandle* const family = instance_->family(Table::kRows);
    rocksdb::WriteBatch batch;
    for (uint64_t i = 0; i < count; ++i) {
      const uint64_t number = (*random)() % kKeys;
      const std::string key = NumberedKey(number);
      const uint64_t kind = (*random)() % 200;
      if (kind == 0 && deletes_ranges_) {
        const std::string end = NumberedKey(number + 30);
        ASSERT_TRUE(batch.DeleteRange(family, key, end).ok());
        rows_.erase(rows_.lower_bound(key), rows_.lower_bound(end));
      } else if (kind < 50) {
        ASSERT_TRUE(batch.Delete(family, key).ok());
        rows_.erase(key);
      } else {
        // Some values recur, like those of the derived tables.
        rows_[key] = kind < 80 ? "" : std::to_string((*random)()) + std::string(50, 'v');
        ASSERT_TRUE(batch.Put(family, key, rows_[key]).ok());
      }
    }
    ASSERT_TRUE(instance_->Write(/*sync=*/false, &batch).ok());
  }
  void Damage(size_t file, uint64_t percent) {
    FlipByte(files_[file].path, static_cast<std::streamoff>(files_[file].bytes * percent / 100));
  }

  void TakeOut(size_t files) {
    const auto taken_out = rescue_.emplace(options_).Run("");
    ASSERT_TRUE(taken_out.ok()) << taken_out.status().message();
    ASSERT_EQ(*taken_out, files);
  }
  void Restore() {
    ASSERT_NO_FATAL_FAILURE(Open());
    ASSERT_TRUE(rescue_->Restore(instance_.get()).ok());
  }

  /// The keys that the database has wrongly, or lacks.
  std::vector<std::string> WrongKeys() const {
    std::vector<std::string> wrong;
    for (uint64_t i = 0; i < kKeys; ++i) {
      const std::string key = NumberedKey(i);
      std::string value;
      const rocksdb::Status read = instance_->db().Get({}, instance_->family(Table::kRows), key, &value);
      const auto row = rows_.find(key);
      if (row == rows_.end() ? !read.IsNotFound() : !read.ok() || value != row->second) wrong.push_back(key);
    }
    return wrong;
  }
  bool CountsAsLost(const std::string& key) const {
    const auto lost = rescue_->Lost();
    return std::ranges::any_of(*lost, [&](const LostRange& in) { return in.first <= key && key <= in.last; });
  }
  size_t KeysThatCountAsLost() const {
    const LostRange range = rescue_->Lost()->at(0);
    size_t keys = 0;
    for (uint64_t i = 0; i < kKeys; ++i)
      keys += range.first <= NumberedKey(i) && NumberedKey(i) <= range.last;
    return keys;
  }
  void ExpectNoSilentLoss(size_t wrong_keys_max) {
    const std::vector<std::string> wrong = WrongKeys();
    EXPECT_LE(wrong.size(), wrong_keys_max);
    for (const std::string& key : wrong) ASSERT_TRUE(CountsAsLost(key)) << key;
  }

  RocksOptions options_;
  std::shared_ptr<RocksInstance> instance_;
  std::optional<RocksRescue> rescue_;
  std::vector<TableFile> files_;
  Rows rows_;
  bool deletes_ranges_ = true;
};

// Regression: a node without other copies lost all rows of the file, and deleted rows came back.
TEST_F(RocksSalvageTest, AFlippedByteCostsOnlyItsBlock) {
  for (uint32_t seed = 0; seed < 12; ++seed) {
    SCOPED_TRACE(seed);
    Fill(seed);
    Damage(seed % 3, seed % 6 * 16);
    TakeOut(1);
    Restore();
    EXPECT_LT(KeysThatCountAsLost(), kKeysOfAHoleMax);
    ExpectNoSilentLoss(kKeysOfAHoleMax);
  }
}

TEST_F(RocksSalvageTest, ReadsOnlyAroundTheKeysOfARecentFile) {
  FillAndChange([](uint64_t i) {
    return i == 150 ? Edit::kDelete : i % 100 == 0 ? Edit::kPut : Edit::kNone;
  });
  Damage(0, 30);
  rocksdb::SetPerfLevel(rocksdb::PerfLevel::kEnableCount);
  rocksdb::get_perf_context()->Reset();
  TakeOut(1);
  const uint64_t steps = rocksdb::get_perf_context()->internal_key_skipped_count;  // one for each Next
  EXPECT_GT(steps, 0u);
  EXPECT_LT(steps, kKeys / 10);
  Restore();
  ExpectNoSilentLoss(25);
}

// Regression: the hole reached to the next values of the file, so all its deleted rows came back.
TEST_F(RocksSalvageTest, AFlippedByteAmongDeletionsCostsOnlyItsBlock) {
  FillAndChange([](uint64_t) { return Edit::kDelete; });
  Damage(0, 40);
  TakeOut(1);
  Restore();
  EXPECT_LT(KeysThatCountAsLost(), kKeysOfAHoleMax);
  ExpectNoSilentLoss(kKeysOfAHoleMax);
}

// A row that both files have deleted must not come back from the third.
TEST_F(RocksSalvageTest, SavesSeveralFilesAtOnce) {
  for (const uint32_t seed : {0, 1, 2, 6, 7, 8}) {
    Fill(seed);
    Damage((seed + 1) % 3, 20);
    Damage((seed + 2) % 3, 70);
    TakeOut(2);
    Restore();
    ExpectNoSilentLoss(kKeys / 2);
  }
}

// The end of a file has its filter, index, range deletions and properties.
TEST_F(RocksSalvageTest, DamageAtTheEndOfAFileLosesNothingSilently) {
  for (uint32_t percent = 95; percent < 100; ++percent) {
    SCOPED_TRACE(percent);
    Fill(percent);
    Damage(percent % 3, percent);
    TakeOut(1);
    Restore();
    ExpectNoSilentLoss(kKeys);
  }
}

TEST_F(RocksSalvageTest, AMissingFileCostsItsWholeRange) {
  for (uint32_t seed = 0; seed < 6; ++seed) {
    Fill(seed);
    std::filesystem::remove(files_[seed % 3].path);
    TakeOut(1);
    Restore();
    EXPECT_EQ(*rescue_->Lost(), std::vector{files_[seed % 3].range});
  }
}

// Regression: the database did not open, and the check of its files found nothing.
TEST_F(RocksSalvageTest, ADamagedFilterCostsNothing) {
  Fill(91);
  Damage(1, 92);
  TakeOut(1);
  Restore();
  EXPECT_EQ(rescue_->Lost()->size(), 0u);
  EXPECT_EQ(WrongKeys().size(), 0u);
}

// The next opening drops the commits after the hole. The salvage must not bring back a part of them.
TEST_F(RocksSalvageTest, SavesNothingFromBeyondAHoleInTheLog) {
  FillAndKeepOpen(1);
  ASSERT_TRUE(instance_->Flush().ok());
  rocksdb::ColumnFamilyHandle* const family = instance_->family(Table::kRows);
  for (uint64_t i = 0; i < 200; ++i) {
    rocksdb::WriteBatch batch;
    ASSERT_TRUE(batch.Put(family, NumberedKey(i * 100), std::string(1000, 'x')).ok());
    ASSERT_TRUE(instance_->Write(/*sync=*/false, &batch).ok());
  }
  instance_.reset();
  for (const auto& entry : std::filesystem::directory_iterator(options_.path)) {
    if (entry.path().extension() == ".log" && entry.file_size() > 0) FlipByte(entry.path(), 100);
  }
  Damage(1, 50);
  TakeOut(1);
  Restore();
  ExpectNoSilentLoss(kKeysOfAHoleMax);
}

TEST_F(RocksSalvageTest, TheNextProcessPutsBackWhatWasSavedBeforeACrash) {
  Fill(1);
  Damage(1, 50);
  TakeOut(1);
  TakeOut(0);
  Restore();
  ExpectNoSilentLoss(kKeysOfAHoleMax);
}

TEST_F(RocksSalvageTest, SavedRowsUndoNoLaterWrites) {
  for (const bool is_earlier_version : {false, true}) {
    Fill(1);
    Damage(1, 50);
    TakeOut(1);
    is_earlier_version ? Open() : Restore();
    if (is_earlier_version) {
      ASSERT_TRUE(rescue_->ForgetLost().ok());
    }
    rocksdb::WriteBatch batch;
    ASSERT_TRUE(batch.DeleteRange(instance_->family(Table::kRows), NumberedKey(0), NumberedKey(kKeys)).ok());
    ASSERT_TRUE(instance_->Write(/*sync=*/false, &batch).ok());
    rows_.clear();
    instance_.reset();
    rescue_.emplace(options_);
    Restore();
    EXPECT_EQ(WrongKeys().size(), 0u);
  }
}

TEST_F(RocksSalvageTest, TheWholeRangeCountsAsLostIfNothingCanBeSaved) {
  Fill(1);
  Damage(1, 50);
  const std::string in_the_way =
      options_.path + "/orrery-salvage-rows-" + std::to_string(files_[1].number) + ".new";
  std::filesystem::create_directory(in_the_way);
  TakeOut(1);
  std::filesystem::remove(in_the_way);
  Restore();
  EXPECT_EQ(*rescue_->Lost(), std::vector{files_[1].range});
}

}  // namespace
}  // namespace orrery::storage
