#include "server/node/disk_watch.h"

#include <gtest/gtest.h>

namespace orrery::server {
namespace {

using replication::DiskState;

class DiskWatchTest : public testing::Test, private DiskRoom {
 protected:
  static constexpr uint64_t kMb = uint64_t{1} << 20;

  DiskWatchTest() { config_.disk_reserve_bytes = 160 * kMb; }
  DiskState StateWith(uint64_t free_mb) {
    space_.free = free_mb * kMb;
    watch_.Look(config_);
    return watch_.state();
  }

  Config config_;
  storage::DiskSpace space_{.total = 1000 * kMb, .free = 1000 * kMb};
  uint64_t own_bytes_ = 800 * kMb;
  bool has_spare_ = false;
  bool takes_writes_ = true;
  const std::unique_ptr<Log> log_ = Log::To([](std::string_view) {}, LogLevel::kWarning);
  DiskWatch watch_{this, log_.get()};

 private:
  std::optional<storage::DiskSpace> Measure() override { return space_; }
  uint64_t OwnBytes() override { return own_bytes_; }
  void KeepSpare(const storage::DiskSpace& /*space*/) override { has_spare_ = true; }
  void ReleaseSpare() override {
    if (std::exchange(has_spare_, false)) space_.free += 10 * kMb;
  }
  bool TakesWrites() override { return takes_writes_; }
};

TEST_F(DiskWatchTest, IsFullBelowTheReserveUntilThereIsAMargin) {
  EXPECT_EQ(StateWith(160), DiskState::kOk);
  EXPECT_EQ(StateWith(159), DiskState::kFull);
  EXPECT_EQ(StateWith(169), DiskState::kFull);
  EXPECT_EQ(StateWith(170), DiskState::kOk);
}

TEST_F(DiskWatchTest, IsOnlyCrowdedIfOtherFilesFillIt) {
  own_bytes_ = 100 * kMb;
  EXPECT_EQ(StateWith(100), DiskState::kCrowded);
}

TEST_F(DiskWatchTest, FailedNodeStartsAgainWhenTheDiskTakesWrites) {
  watch_.OnFailed(1);
  EXPECT_EQ(StateWith(500), DiskState::kFailed);
  takes_writes_ = false;
  EXPECT_FALSE(watch_.MayStartAgain({}, 2));
  takes_writes_ = true;
  EXPECT_TRUE(watch_.MayStartAgain({}, 3));
}

TEST_F(DiskWatchTest, LoneNodeGivesUpItsSpareFileToStartOnAFullDisk) {
  StateWith(900);
  EXPECT_TRUE(has_spare_);
  StateWith(0);
  watch_.OnFailed(1);
  replication::ClusterView view;
  view.ring = std::make_shared<const ring::Ring>();
  view.members.resize(1);
  EXPECT_TRUE(watch_.MayStartAgain(view, 2));
  EXPECT_FALSE(has_spare_);
}

}  // namespace
}  // namespace orrery::server
