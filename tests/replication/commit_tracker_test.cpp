#include "replication/coordinator/commit_tracker.h"
#include "replication/coordinator_parts.h"

namespace orrery::replication {
namespace {

class CommitTrackerTest : public CoordinatorPartsTest {
 protected:
  static constexpr uint64_t kDeadlineUs = 100;

  /// Without an event, this is the reply to a read.
  void AddReply(const causality::Dot& event = {}, bool entry_is_home = false) {
    PendingPtr reply = OpenRequest();
    reply->deadline_us = kDeadlineUs;
    reply->sequence = slot_->quorum.last_seen();
    reply->event = event;
    commits_.AddReply(slot_, std::move(reply), entry_is_home);
  }
};

TEST_F(CommitTrackerTest, ReadOfSettledDataDoesNotWait) {
  AddReply();
  EXPECT_TRUE(completions_.has_finished());
}

TEST_F(CommitTrackerTest, RepliesWaitUntilTheirDataIsOnWNodes) {
  const causality::Dot first = Write()->dot;
  AddReply(first);
  AddReply();
  AddReply(Write()->dot);
  EXPECT_EQ(Commit(), 0u);
  slot_->quorum.LearnDot(third_, first);
  EXPECT_EQ(Commit(), 2u);
  EXPECT_EQ(commits_.CommitPoint(*slot_), 1u);
}

TEST_F(CommitTrackerTest, RepliesEarlyToAHomeUnlessRemoteEventsAreUnsettled) {
  AddReply(Write()->dot, /*entry_is_home=*/true);
  ASSERT_EQ(Commit(), 1u);
  EXPECT_EQ(responses_[0].after, 1u);
  ASSERT_TRUE(context_.slots->Apply(net_.node(third_.value).Set(id_, "other", "v")).ok());
  commits_.TrackRemoteEvents(slot_);
  AddReply(Write()->dot, /*entry_is_home=*/true);
  EXPECT_EQ(Commit(), 1u);
}

TEST_F(CommitTrackerTest, TimeoutLeavesAWriteUnknownAndFailsARead) {
  AddReply(Write()->dot);
  AddReply();
  commits_.FailExpiredReplies(slot_, kDeadlineUs - 1);
  EXPECT_EQ(Commit(), 0u);
  commits_.FailExpiredReplies(slot_, kDeadlineUs);
  ASSERT_EQ(Commit(), 2u);
  EXPECT_EQ(responses_[0].outcome, Outcome::kUnknown);
  EXPECT_EQ(responses_[1].outcome, Outcome::kClusterDown);
}

}  // namespace
}  // namespace orrery::replication
