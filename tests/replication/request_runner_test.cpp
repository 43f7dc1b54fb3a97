#include "replication/coordinator/request_runner.h"
#include "replication/coordinator_parts.h"

namespace orrery::replication {
namespace {

/// Every command adds a value to one row.
class RequestRunnerTest : public CoordinatorPartsTest, private CommandExecutor {
 protected:
  RequestRunnerTest() { context_.executor = this; }
  void Execute(const Request& /*request*/, storage::Transaction* transaction, std::string* reply) override {
    transaction->AddValue(StringRow("k"), "value");
    *reply = "OK";
  }
  void ExecuteWrite(uint8_t write_quorum = 0) {
    PendingPtr pending = OpenRequest();
    pending->request.write_quorum = write_quorum;
    ASSERT_TRUE(runner_.Execute(slot_, std::move(pending), &execution_));
  }
  uint64_t RowCount() { return context_.slots->At(id_).row_count(); }

  RequestRunner runner_{&context_, &net_.node(1).catch_up, &slots_,      &turn_,
                        &commits_, &replicator_,           &completions_};
  ExecutionPtr execution_ = std::make_unique<Execution>();
};

TEST_F(RequestRunnerTest, NothingChangesUntilComplete) {
  ExecuteWrite();
  EXPECT_EQ(RowCount(), 0u);
  EXPECT_TRUE(SentTo<EventMessage>(second_).empty());
  EXPECT_TRUE(runner_.Complete(execution_.get()));
  EXPECT_EQ(RowCount(), 1u);
  EXPECT_EQ(Commit(), 0u);
  slot_->quorum.LearnDot(second_, SentTo<EventMessage>(second_).at(0).event->dot);
  EXPECT_EQ(Commit(), 1u);
}

TEST_F(RequestRunnerTest, RequestMayLowerItsWriteQuorum) {
  ExecuteWrite(1);
  runner_.Complete(execution_.get());
  EXPECT_EQ(Commit(), 1u);
}

TEST_F(RequestRunnerTest, LowerWriteQuorumWaitsForEarlierCopiesOnlyIfTheyCanCome) {
  Write();
  ExecuteWrite(1);
  runner_.Complete(execution_.get());
  EXPECT_EQ(Commit(), 0u);
  slot_->participants.others.clear();
  ExecuteWrite(1);
  runner_.Complete(execution_.get());
  EXPECT_EQ(Commit(), 1u);
}

TEST_F(RequestRunnerTest, OversizedEventChangesNothing) {
  context_.options.event_bytes_max = 4;
  ExecuteWrite();
  EXPECT_FALSE(runner_.Complete(execution_.get()));
  EXPECT_EQ(RowCount(), 0u);
  ASSERT_EQ(Commit(), 1u);
  EXPECT_TRUE(responses_[0].reply.starts_with("-ERR"));
}

// Regression: a release overtook the copies of its steps. They took the slot again, and further copies kept
// it.
TEST_F(RequestRunnerTest, RepeatedStepDoesNotRenewTheLease) {
  constexpr uint64_t kLeaseTicks = 3;
  const Request request =
      StepRequest({}, id_, {.kind = Step::Kind::kAwait, .lease_ms = kLeaseTicks * kTickMs});
  for (uint64_t tick = 0; tick < kLeaseTicks; ++tick) {
    runner_.holds().Run(request, {*context_.store, runner_.NextContext(*slot_, /*expects_changes=*/true)},
                        /*packer=*/nullptr);
    EXPECT_TRUE(runner_.holds().IsHeld(id_));
    runner_.holds().Tick();
  }
  EXPECT_FALSE(runner_.holds().IsHeld(id_));
}

TEST_F(RequestRunnerTest, DoesNotReuseADotAfterTheSlotIsEmptied) {
  ExecuteWrite();
  runner_.Complete(execution_.get());
  EXPECT_TRUE(runner_.CanRun(*slot_));
  context_.slots->Drop(id_);
  EXPECT_FALSE(runner_.CanRun(*slot_));
}

TEST_F(RequestRunnerTest, AppliesTracksAndSendsAnEventOfAnotherActor) {
  const causality::Dot dot{{NodeId{99}, 1}, 1};
  storage::Transaction transaction(*context_.store, {id_, &context_.slots->At(id_).clock(), dot, 1, 1, 0});
  transaction.AddValue(StringRow("k"), "v");
  execution_->slot = slot_;
  execution_->TakeChanges(&transaction);
  ASSERT_TRUE(runner_.ApplyEvent(*execution_, {}).status.ok());
  EXPECT_EQ(SentTo<EventMessage>(third_).at(0).event->dot, dot);
  EXPECT_EQ(slot_->quorum.OldestUnsettled(dot.actor), 1u);
  EXPECT_TRUE(runner_.CanRun(*slot_));
}

}  // namespace
}  // namespace orrery::replication
