#include "storage/rocks/read_room.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <thread>

namespace orrery::storage {
namespace {

class ReadRoomTest : public testing::Test {
 protected:
  ReadRoomTest() { second_.Add(10); }

  const std::shared_ptr<ReadRoom> room_ = std::make_shared<ReadRoom>(100);
  std::optional<ReadRoom::Claim> first_{room_};
  ReadRoom::Claim second_{room_};
  ReadRoom::Claim third_{room_};
};

TEST_F(ReadRoomTest, OnlyTheOldestClaimGoesBeyondTheLimit) {
  third_.Add(60);
  EXPECT_TRUE(second_.HasRoom());
  third_.Add(60);
  EXPECT_TRUE(first_->HasRoom());
  EXPECT_FALSE(second_.HasRoom());
  first_.reset();
  EXPECT_TRUE(second_.HasRoom());
  EXPECT_FALSE(third_.HasRoom());
}

TEST_F(ReadRoomTest, SmallClaimDoesNotWait) {
  first_->Add(1000);
  EXPECT_TRUE(third_.HasRoom());
}

TEST_F(ReadRoomTest, WaitEndsWithAnEarlierClaim) {
  first_->Add(100);
  const std::jthread reader([this] {
    second_.AwaitRoom();
    EXPECT_TRUE(second_.HasRoom());
  });
  first_.reset();
}

TEST_F(ReadRoomTest, WaitEndsWhenTheLimitIsLifted) {
  first_->Add(100);
  const std::jthread reader([this] {
    second_.AwaitRoom();
    EXPECT_TRUE(second_.HasRoom());
  });
  room_->Lift();
}

}  // namespace
}  // namespace orrery::storage
