#include "storage/rocks/log/log_files.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <future>
#include <memory>
#include <string>
#include <utility>

#include "storage/store_harness.h"

namespace orrery::storage {
namespace {

// A disk whose queue is full: a write-back reports its size, and then waits.
class BusyDisk final : public rocksdb::FileSystemWrapper {
 public:
  BusyDisk() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}
  const char* Name() const override { return "BusyDisk"; }

  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus made = FileSystemWrapper::NewWritableFile(path, options, result, debug);
    if (made.ok()) *result = std::make_unique<File>(std::move(*result), this);
    return made;
  }

  std::promise<uint64_t> asked;
  std::promise<void> has_room;

 private:
  class File final : public rocksdb::FSWritableFileOwnerWrapper {
   public:
    File(std::unique_ptr<rocksdb::FSWritableFile> file, BusyDisk* disk)
        : FSWritableFileOwnerWrapper(std::move(file)), disk_(*disk) {}
    rocksdb::IOStatus RangeSync(uint64_t /*offset*/, uint64_t bytes, const rocksdb::IOOptions& /*options*/,
                                rocksdb::IODebugContext* /*debug*/) override {
      disk_.asked.set_value(bytes);
      disk_.has_room.get_future().wait();
      return rocksdb::IOStatus::OK();
    }

   private:
    BusyDisk& disk_;
  };
};

TEST(LogFilesTest, WriterDoesNotWaitForTheWriteBackOfWholePages) {
  const auto disk = std::make_shared<BusyDisk>();
  const std::string directory = NewTestDirectory();
  std::filesystem::create_directory(directory);
  const LogFiles logs(disk, directory);
  std::unique_ptr<rocksdb::FSWritableFile> log;
  ASSERT_TRUE(logs.env()->GetFileSystem()->NewWritableFile(directory + "/1.log", {}, &log, nullptr).ok());
  ASSERT_TRUE(log->Append(std::string(10'000, 'x'), {}, nullptr).ok());
  EXPECT_TRUE(log->RangeSync(0, 4096, {}, nullptr).ok());
  EXPECT_EQ(disk->asked.get_future().get(), 8192U);
  EXPECT_TRUE(log->Append("more", {}, nullptr).ok());
  disk->has_room.set_value();
  std::filesystem::remove_all(directory);
}

}  // namespace
}  // namespace orrery::storage
