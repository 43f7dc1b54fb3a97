#include "replication/context/peer_time.h"

#include <gtest/gtest.h>

namespace orrery::replication {
namespace {

class PeerTimeTest : public testing::Test, private runtime::Clock {
 protected:
  uint64_t Corrected(uint64_t wall_ms) const { return peers_.Correct(wall_ms, /*ahead_ms_max=*/100, *this); }

  PeerTime peers_;
  uint64_t monotonic_ms_ = 0;

 private:
  uint64_t WallMs() const override { return 0; }
  uint64_t MonotonicUs() const override { return monotonic_ms_ * 1000; }
};

TEST_F(PeerTimeTest, ALoneNodeTrustsItsClock) {
  EXPECT_EQ(Corrected(9000), 9000U);
}

TEST_F(PeerTimeTest, TheTimeOfThePeersGoesOnWhileTheyAreSilent) {
  peers_.Note(1000, monotonic_ms_);
  monotonic_ms_ = 500;
  EXPECT_EQ(Corrected(1600), 1600U);
  EXPECT_EQ(Corrected(1601), 1500U);
}

TEST_F(PeerTimeTest, OnePeerThatAgreesIsEnough) {
  peers_.Note(1000, monotonic_ms_);
  peers_.Note(9000, monotonic_ms_);
  peers_.Note(1000, monotonic_ms_);
  EXPECT_EQ(Corrected(9050), 9050U);
}

}  // namespace
}  // namespace orrery::replication
