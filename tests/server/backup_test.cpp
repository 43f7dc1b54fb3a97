#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "orrery/rdb/writer.h"
#include "server/export/backup_file.h"
#include "server/export/backup_rule.h"

namespace orrery::server {
namespace {

class BackupRuleTest : public testing::Test {
 protected:
  static constexpr uint64_t kIntervalS = 3600, kBeganS = 1'000'000;

  /// Node 1 has made a backup, which took ten seconds.
  BackupRuleTest() {
    for (const uint64_t node : {1, 2}) {
      view_.members.emplace_back().id = NodeId{node};
      view_.alive.insert(NodeId{node});
    }
    record_.node = NodeId{1};
    record_.latest.started_ms = kBeganS * 1000;
    record_.changed_ms = (kBeganS + 10) * 1000;
  }

  /// How many seconds after that began the node would begin the next; 0 if not within two intervals.
  uint64_t TurnOf(uint64_t node) {
    view_.self = NodeId{node};
    for (uint64_t s = 10; s < 2 * kIntervalS; ++s) {
      if (IsBackupDue(record_, view_, kIntervalS, (kBeganS + s) * 1000)) return s;
    }
    return 0;
  }

  replication::ClusterView view_;
  BackupRecord record_;
};

TEST_F(BackupRuleTest, TheLastMakerGoesFirst) {
  EXPECT_EQ(TurnOf(1), 3600U);
  EXPECT_EQ(TurnOf(2), 3605U);
}

TEST_F(BackupRuleTest, AnotherGoesFirstAfterAFailure) {
  record_.error = "no room";
  EXPECT_EQ(TurnOf(2), 310U);
  EXPECT_EQ(TurnOf(1), 315U);
}

TEST_F(BackupRuleTest, ARunningBackupCountsOnlyWhileItsProcessIsThere) {
  record_.is_running = true;
  EXPECT_EQ(TurnOf(2), 0U);
  ++view_.members[0].incarnation;
  EXPECT_EQ(TurnOf(2), 10U);
  --view_.members[0].incarnation;
  view_.alive.erase(NodeId{1});
  EXPECT_EQ(TurnOf(2), 10U);
}

TEST_F(BackupRuleTest, ABackupRunsOnlyAsLongAsItsNode) {
  record_.is_running = true;
  EXPECT_TRUE(IsBackupRunning(record_, view_));
  ++view_.members[0].incarnation;
  EXPECT_FALSE(IsBackupRunning(record_, view_));
  --view_.members[0].incarnation;
  view_.alive.erase(NodeId{1});
  EXPECT_FALSE(IsBackupRunning(record_, view_));
}

TEST_F(BackupRuleTest, ALoneNodeWaitsForItsFirstData) {
  view_.members.pop_back();
  EXPECT_EQ(TurnOf(1), 0U);
  view_.members[0].has_data = true;
  EXPECT_EQ(TurnOf(1), 3600U);
}

TEST_F(BackupRuleTest, AClockThatWasAheadPutsNothingOff) {
  record_.latest.started_ms = record_.changed_ms = 2 * kBeganS * 1000;
  EXPECT_EQ(TurnOf(2), 10U);
}

class BackupFileTest : public testing::Test {
 protected:
  BackupFileTest() { EXPECT_NE(mkdtemp(folder_.data()), nullptr); }
  ~BackupFileTest() override { std::filesystem::remove_all(folder_); }

  Status Make(const std::string& bytes, uint64_t keys) {
    BackupFile file({folder_, 1}, 0, 0, log_.get());
    const Status written = file.Append(bytes);
    return written.ok() ? file.Complete(keys, false) : written;
  }

  std::string folder_ = testing::TempDir() + "backups-XXXXXX";
  std::unique_ptr<Log> log_ = Log::To([](std::string_view) {}, LogLevel::kWarning);
};

TEST_F(BackupFileTest, OnlyAVerifiedFileStays) {
  rdb::Writer writer(rdb::ExportFormat::kRedis70);
  writer.AddKeys(0, std::string_view("\0\1k\1v", 5));
  const std::string good = writer.Finish();
  std::string flipped = good;
  flipped[good.rfind("k\1v") + 2] = 'w';
  EXPECT_EQ(Make(flipped, 1).code(), StatusCode::kCorruption);
  EXPECT_EQ(Make(good.substr(0, good.size() - 1), 1).code(), StatusCode::kCorruption);
  EXPECT_EQ(Make(good, 2).code(), StatusCode::kCorruption);
  EXPECT_TRUE(std::filesystem::is_empty(folder_));
  EXPECT_EQ(Make(good, 1).message(), "");
  EXPECT_EQ(std::filesystem::file_size(folder_ + "/orrery-19700101T000000Z-00000000.rdb"), good.size());
}

TEST_F(BackupFileTest, DeletesAHiddenFileOnlyIfNobodyWritesIt) {
  const std::string empty = rdb::Writer(rdb::ExportFormat::kRedis70).Finish();
  const std::string left_by_crash = folder_ + "/.partial-orrery-5-00000000.rdb";
  std::ofstream(left_by_crash) << "REDIS";
  BackupFile of_another_node({folder_, 1}, 7000, 0, log_.get());
  ASSERT_EQ(of_another_node.Append(empty).message(), "");
  EXPECT_EQ(Make(empty, 0).message(), "");
  EXPECT_EQ(of_another_node.Complete(0, false).message(), "");
  EXPECT_FALSE(std::filesystem::exists(left_by_crash));
}

TEST_F(BackupFileTest, LeavesTheReserveOfTheNodesDisk) {
  EXPECT_EQ(BackupFile({".", 1}, 0, UINT64_MAX / 2, log_.get()).Append("bytes").code(), StatusCode::kFull);
}

}  // namespace
}  // namespace orrery::server
