#include "storage/rocks/log/log_files.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <future>
#include <memory>
#include <string>

#include "storage/faulty_file_system.h"
#include "storage/store_harness.h"

namespace orrery::storage {
namespace {

TEST(LogFilesTest, WriterDoesNotWaitForTheWriteBackOfWholePages) {
  std::promise<uint64_t> asked;
  std::promise<void> has_room;
  FaultyDisk disk;
  disk.on_write_back = [&](uint64_t bytes) {
    asked.set_value(bytes);
    has_room.get_future().wait();
  };
  const std::string directory = NewTestDirectory();
  std::filesystem::create_directory(directory);
  const LogFiles logs(MakeFaultyEnv(&disk)->GetFileSystem(), directory);
  std::unique_ptr<rocksdb::FSWritableFile> log;
  ASSERT_TRUE(logs.env()->GetFileSystem()->NewWritableFile(directory + "/1.log", {}, &log, nullptr).ok());
  ASSERT_TRUE(log->Append(std::string(10'000, 'x'), {}, nullptr).ok());
  EXPECT_TRUE(log->RangeSync(0, 4096, {}, nullptr).ok());
  EXPECT_EQ(asked.get_future().get(), 8192U);
  EXPECT_TRUE(log->Append("more", {}, nullptr).ok());
  has_room.set_value();
  std::filesystem::remove_all(directory);
}

}  // namespace
}  // namespace orrery::storage
