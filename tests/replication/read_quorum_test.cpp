#include "replication/coordinator/read_quorum.h"
#include "replication/coordinator_parts.h"

namespace orrery::replication {
namespace {

class ReadQuorumTest : public CoordinatorPartsTest {
 protected:
  static constexpr uint64_t kCount = 7;

  ReadQuorumTest() { slot_->read.ready = true; }
  /// Queues a read. entry_count: the change count with which the second home forwarded it, if it did.
  const PendingRequest& Read(uint8_t quorum = 0, uint64_t entry_count = 0) {
    PendingPtr read = OpenRequest();
    PendingRequest& pending = *read;
    slot_->queue.push_back(std::move(read));
    pending.request.traits.reads = true;
    pending.request.read_quorum = quorum;
    pending.request.entry = second_;
    pending.request.entry_count = entry_count;
    reads_.Plan(slot_, &pending);
    reads_.SendProbes(slot_);
    return pending;
  }
  void AnswerEqual(NodeId node, uint64_t probe) { reads_.OnProbeReply(slot_, node, {id_, probe, true, {}}); }
  void LearnCount() { reads_.OnChangeCount(slot_, second_, {{id_, 0, true, {}}, kCount}); }

  ReadQuorum reads_{&context_, &net_.node(1).catch_up, &turn_};
};

TEST_F(ReadQuorumTest, EvenBlindWritesWaitUntilTheSlotIsReady) {
  ReadQuorum::ResetReadiness(slot_);
  const PendingPtr write = OpenRequest();
  EXPECT_FALSE(reads_.Check(slot_, *write));
  reads_.SendProbes(slot_);
  AnswerEqual(third_, SentTo<ProbeMessage>(third_).at(0).probe_id);
  EXPECT_TRUE(reads_.Check(slot_, *write));
}

TEST_F(ReadQuorumTest, OnlyReadsOfTheSameTurnShareAProbe) {
  const uint64_t probe = Read().probe_id;
  const PendingRequest& same_turn = Read();
  EXPECT_EQ(SentTo<ProbeMessage>(second_).size(), 1u);
  EXPECT_TRUE(SentTo<ProbeMessage>(third_).empty());
  ++turn_.number;
  const PendingRequest& next_turn = Read();
  AnswerEqual(second_, probe);
  EXPECT_TRUE(reads_.Check(slot_, same_turn));
  EXPECT_FALSE(reads_.Check(slot_, next_turn));
}

TEST_F(ReadQuorumTest, NeedsRMinusOneAnswersFromParticipants) {
  EXPECT_TRUE(reads_.Check(slot_, Read(1)));
  const PendingRequest& read = Read(3);
  AnswerEqual(second_, read.probe_id);
  AnswerEqual(fallback_, read.probe_id);
  EXPECT_FALSE(reads_.Check(slot_, read));
  AnswerEqual(third_, read.probe_id);
  EXPECT_TRUE(reads_.Check(slot_, read));
}

TEST_F(ReadQuorumTest, WaitsForTheEventsThatAnAnswerMentions) {
  TestNode& peer = net_.node(second_.value);
  const auto event = peer.Set(id_, "k", "v");
  const PendingRequest& read = Read();
  reads_.OnProbeReply(slot_, second_, {id_, read.probe_id, false, peer.slot(id_).clock()});
  EXPECT_FALSE(reads_.Check(slot_, read));
  ASSERT_TRUE(context_.slots->Apply(event).ok());
  slot_->quorum.Recheck(context_.slots->At(id_).clock());
  EXPECT_TRUE(reads_.Check(slot_, read));
}

TEST_F(ReadQuorumTest, UnchangedCountOfTheEntryNodeSavesTheProbe) {
  LearnCount();
  EXPECT_TRUE(reads_.Check(slot_, Read(0, kCount)));
  EXPECT_FALSE(reads_.Check(slot_, Read(0, kCount + 1)));
  ReadQuorum::ForgetChangeCounts(slot_);
  LearnCount();  // a late answer to an old probe
  EXPECT_FALSE(reads_.Check(slot_, Read(0, kCount)));
}

TEST_F(ReadQuorumTest, ProbesTheSlotIfATurnProbeFindsChanges) {
  LearnCount();
  const PendingRequest& read = Read();
  EXPECT_TRUE(SentTo<ProbeMessage>(second_).empty());
  EXPECT_FALSE(reads_.OnTurnAnswer(slot_, second_, read.probe_id, kCount + 1));
  EXPECT_EQ(SentTo<ProbeMessage>(second_).size(), 1u);
}

}  // namespace
}  // namespace orrery::replication
