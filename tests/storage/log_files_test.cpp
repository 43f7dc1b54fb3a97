#include "storage/rocks/log/log_files.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <future>
#include <memory>
#include <string>

#include "storage/faulty_file_system.h"
#include "storage/rocks/log/sync_pace.h"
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

TEST(SyncPaceTest, SlowSyncSetsALimitThatSmallOnesLiftAgain) {
  constexpr uint64_t kMb = 1 << 20, kSecond = 1'000'000;
  SyncPace pace;
  pace.OnBegun(40 * kMb, 0);
  EXPECT_FALSE(pace.IsBehind(1000 * kMb, kSecond));
  EXPECT_TRUE(pace.IsBehind(40 * kMb, 3 * kSecond));
  EXPECT_FALSE(pace.IsBehind(kMb, 3 * kSecond));
  pace.OnEnded(4 * kSecond);
  EXPECT_TRUE(pace.IsBehind(21 * kMb, 4 * kSecond));
  EXPECT_FALSE(pace.IsBehind(19 * kMb, 4 * kSecond));
  EXPECT_FALSE(pace.IsBehind(21 * kMb, 5 * kSecond)) << "writers would wait for a sync that never comes";
  pace.OnBegun(kMb, 5 * kSecond);
  pace.OnEnded(7 * kSecond);
  EXPECT_FALSE(pace.IsBehind(39 * kMb, 7 * kSecond));
  EXPECT_TRUE(pace.IsBehind(41 * kMb, 7 * kSecond));
  pace.OnBegun(41 * kMb, 7 * kSecond);
  EXPECT_FALSE(pace.IsBehind(41 * kMb, 70 * kSecond)) << "the disk hangs";
}

TEST(SyncPaceTest, FlushesAreLateAfterABurstAndUntilTheDiskHangs) {
  constexpr uint64_t kSecond = 1'000'000;
  SyncPace pace;
  EXPECT_FALSE(pace.AreFlushesLate(kSecond));
  pace.OnFlushesKeptUp(kSecond);
  EXPECT_FALSE(pace.AreFlushesLate(kSecond + kSecond / 2));
  EXPECT_TRUE(pace.AreFlushesLate(2 * kSecond));
  EXPECT_FALSE(pace.AreFlushesLate(62 * kSecond));
  pace.OnFlushesKeptUp(62 * kSecond);
  EXPECT_FALSE(pace.AreFlushesLate(62 * kSecond));
}

}  // namespace
}  // namespace orrery::storage
