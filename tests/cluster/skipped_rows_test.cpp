// A hash spans several files of the last level, and the first block of the second file is damaged. An
// ordinary iterator of RocksDB 7.8 then ends after the first file, without an error.

#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <signal.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <memory>
#include <string>
#include <vector>

#include "cluster/processes.h"

namespace orrery::cluster {
namespace {

// Rewrites the rows of a stopped node into small files of the last level. Returns their paths, in key order.
std::vector<std::string> SplitIntoSmallFiles(const std::string& path) {
  std::vector<std::string> names;
  EXPECT_TRUE(rocksdb::DB::ListColumnFamilies({}, path, &names).ok());
  rocksdb::Options options;
  options.disable_auto_compactions = true;
  std::vector<rocksdb::ColumnFamilyDescriptor> families;
  families.reserve(names.size());
  for (const std::string& name : names) families.emplace_back(name, options);
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  rocksdb::DB* opened = nullptr;
  if (!rocksdb::DB::Open(options, path, families, &handles, &opened).ok()) return {};
  const std::unique_ptr<rocksdb::DB> db(opened);
  auto* const rows = *std::ranges::find(handles, "rows", &rocksdb::ColumnFamilyHandle::GetName);
  rocksdb::ColumnFamilyMetaData stored;
  db->GetColumnFamilyMetaData(rows, &stored);
  std::vector<std::string> inputs, outputs;
  for (const auto& level : stored.levels) {
    for (const auto& file : level.files) inputs.push_back(file.name);
  }
  rocksdb::CompactionOptions small;
  small.compression = rocksdb::kNoCompression;
  small.output_file_size_limit = uint64_t{128} << 10;
  EXPECT_TRUE(db->CompactFiles(small, rows, inputs, options.num_levels - 1, -1, &outputs).ok());
  for (auto* const handle : handles) EXPECT_TRUE(db->DestroyColumnFamilyHandle(handle).ok());
  return outputs;
}

class SkippedRowsTest : public ::testing::Test {
 protected:
  static constexpr size_t kFields = 100;

  explicit SkippedRowsTest(size_t started = 3) : nodes_(3, {"--scrub-interval", "0"}, {.started = started}) {}

  static std::string Field(size_t i) { return "field:" + std::to_string(1000 + i); }
  static size_t FieldsIn(const std::string& text) {
    size_t found = 0;
    for (size_t i = 0; i < kFields; ++i) found += text.contains(Field(i)) ? 1U : 0U;
    return found;
  }
  std::string Info(size_t node, const std::string& field) {
    return FieldOf(nodes_.Run(node, {"INFO", "dynamo", "rocksdb"}), field);
  }

  // Damages the hash on its coordinator.
  void SetUp() override {
    ASSERT_TRUE(nodes_.WaitUntilServing());
    std::vector<std::string> fill = {"HSET", "hash"};
    for (size_t i = 0; i < kFields; ++i) fill.insert(fill.end(), {Field(i), std::string(4096, 'v')});
    ASSERT_TRUE(Eventually([&] { return !nodes_.Run(0, fill).starts_with('-'); }));
    ASSERT_TRUE(Eventually([&] { return nodes_.HaveConverged({"hash"}); }));
    const std::string coordinator = nodes_.HomesOf("hash").at(0);
    while (nodes_.address(victim_) != coordinator) ++victim_;
    nodes_.Kill(victim_, SIGTERM);
    nodes_.Reap(victim_);
    const std::vector<std::string> files = SplitIntoSmallFiles(nodes_.dir(victim_) + "/rows");
    ASSERT_GT(files.size(), 1u);
    std::fstream second(files[1], std::ios::in | std::ios::out | std::ios::binary);
    const char byte = static_cast<char>(second.seekg(200).get() ^ 1);
    ASSERT_TRUE(second.seekp(200).put(byte).flush().good());
    nodes_.Start(victim_);
    ASSERT_TRUE(nodes_.WaitUntilServing());
    ASSERT_TRUE(Eventually([&] { return Info(victim_, "coordinator_rank") == "ready"; }));
    ASSERT_TRUE(Eventually([&] { return Info(victim_, "guarded_walks") == "0"; }));
  }

  // An error is allowed, a short reply is not.
  void ExpectAllFields(size_t node) {
    std::string reply;
    EXPECT_TRUE(Eventually([&] {
      reply = nodes_.Run(node, {"HKEYS", "hash"});
      return !reply.starts_with('-');
    })) << reply;
    EXPECT_EQ(FieldsIn(reply), kFields) << "through node " << node;
  }
  void ExpectRepaired() {
    EXPECT_TRUE(Eventually([&] {
      return Info(victim_, "damaged_files_kept") == "1" && Info(victim_, "corrupt_slots") == "1" &&
             Info(victim_, "repaired_slots") == "1";
    }));
    EXPECT_TRUE(Eventually([&] { return nodes_.HaveConverged({"hash"}); }));
    for (size_t node = 0; node < nodes_.size(); ++node) ExpectAllFields(node);
  }

  Processes nodes_;
  size_t victim_ = 0;
};

TEST_F(SkippedRowsTest, ReplyHasAllFields) {
  ExpectAllFields(victim_);
  ExpectRepaired();
}

TEST_F(SkippedRowsTest, ExportHasAllFields) {
  const size_t entry = (victim_ + 1) % nodes_.size();
  const std::string path = nodes_.dir(entry) + "/export.rdb";
  const std::string command = "redis-cli -p " + std::to_string(nodes_.port(entry)) + " --rdb " + path;
  ASSERT_EQ(std::system(command.c_str()), 0);
  std::ifstream file(path, std::ios::binary);
  EXPECT_EQ(FieldsIn({std::istreambuf_iterator<char>(file), {}}), kFields);
  ExpectRepaired();
}

class SkippedRowsAndANewcomerTest : public SkippedRowsTest {
 protected:
  SkippedRowsAndANewcomerTest() : SkippedRowsTest(2) {}
};

TEST_F(SkippedRowsAndANewcomerTest, NewcomerCopiesAllFields) {
  nodes_.Start(2);
  ASSERT_TRUE(Eventually([&] { return nodes_.AllServe() && nodes_.AllSettled(); }, 120));
  EXPECT_TRUE(Eventually([&] { return nodes_.HaveConverged({"hash"}); }));
  EXPECT_EQ(Info(2, "digest_mismatches"), "0");
  ExpectAllFields(2);
}

}  // namespace
}  // namespace orrery::cluster
