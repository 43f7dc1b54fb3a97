#include "replication/coordinator/replicator.h"
#include "replication/coordinator_parts.h"

namespace orrery::replication {
namespace {

using ReplicatorTest = CoordinatorPartsTest;

TEST_F(ReplicatorTest, SendsEventsToHomesAndHintsToFallbacks) {
  context_.linked.erase(third_);
  ASSERT_TRUE(replicator_.UpdateParticipants(slot_));
  replicator_.Send(*slot_, Write());
  EXPECT_EQ(SentTo<EventMessage>(second_).size(), 1u);
  EXPECT_TRUE(SentTo<EventMessage>(third_).empty());
  EXPECT_EQ(SentTo<HintMessage>(fallback_).at(0).home, third_);
}

TEST_F(ReplicatorTest, NewFallbackGetsOnlyUnsettledEvents) {
  slot_->quorum.LearnDot(second_, Write()->dot);
  Write();
  Commit();
  context_.linked.erase(third_);
  replicator_.UpdateParticipants(slot_);
  const auto hints = SentTo<HintMessage>(fallback_);
  ASSERT_EQ(hints.size(), 1u);
  EXPECT_EQ(hints[0].event->dot.counter, 2u);
}

TEST_F(ReplicatorTest, RetriesARefusingFallbackWithBackoff) {
  context_.linked.erase(third_);
  for (const uint64_t pause_us : {5'000'000u, 10'000'000u}) {
    replicator_.OnHintRefused(slot_, fallback_);
    replicator_.UpdateParticipants(slot_);
    EXPECT_EQ(slot_->participants.count(), 2u);
    EXPECT_FALSE(replicator_.RetryFallbacks(slot_, turn_.monotonic_us + pause_us - 1));
    EXPECT_TRUE(replicator_.RetryFallbacks(slot_, turn_.monotonic_us + pause_us));
    replicator_.UpdateParticipants(slot_);
    EXPECT_EQ(slot_->participants.count(), 3u);
  }
}

}  // namespace
}  // namespace orrery::replication
