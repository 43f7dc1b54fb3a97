#include "replication/context/peer_time.h"

#include <gtest/gtest.h>

namespace orrery::replication {
namespace {

class PeerTimeTest : public testing::Test, private runtime::Clock {
 protected:
  uint64_t Corrected(uint64_t wall_ms) const { return peers_.Correct(wall_ms, /*ahead_ms_max=*/100, *this); }
  void Hear(uint64_t peer_ms, uint64_t accepted_ms_max = UINT64_MAX) {
    peers_.Note(peer_ms, accepted_ms_max, monotonic_ms_);
  }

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
  Hear(1000);
  monotonic_ms_ = 500;
  EXPECT_EQ(Corrected(1600), 1600U);
  EXPECT_EQ(Corrected(1601), 1500U);
}

TEST_F(PeerTimeTest, OnePeerThatAgreesIsEnough) {
  Hear(1000);
  Hear(9000);
  Hear(1000);
  EXPECT_EQ(Corrected(9050), 9050U);
}

TEST_F(PeerTimeTest, ASharedErrorIsForgottenAfterItsCorrection) {
  Hear(9000);
  Hear(1000, /*accepted_ms_max=*/1100);
  EXPECT_EQ(Corrected(9000), 1000U);
}

}  // namespace
}  // namespace orrery::replication
