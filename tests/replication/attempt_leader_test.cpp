#include "replication/transactions/attempt_leader.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "replication/test_net.h"

namespace orrery::replication {
namespace {

// The coordinators of all slots. They grant every hold, and keep track of the leases.
class LeaseKeepers final : public RequestRouter {
 public:
  void Route(PendingPtr pending) override {
    const Step& step = *pending->request.step;
    ends_ms[pending->request.slot] = now_ms + step.lease_ms;
    renewals += step.kind == Step::Kind::kRenew ? 1 : 0;
    unanswered.push_back(std::move(pending));
  }
  void AnswerAll() {
    for (PendingPtr& pending : std::exchange(unanswered, {}))
      Deliver(std::move(pending), {Outcome::kReply, EncodeStepReply({.token = 1})});
  }
  uint64_t ShortestLeaseMs() const {
    const uint64_t end_ms =
        std::ranges::min_element(ends_ms, {}, [](const auto& one) { return one.second; })->second;
    return end_ms - std::min(end_ms, now_ms);
  }

  uint64_t now_ms = 0;
  size_t renewals = 0;
  std::map<SlotId, uint64_t> ends_ms;
  std::vector<PendingPtr> unanswered;
};

class AttemptLeaderTest : public testing::Test {
 protected:
  static constexpr uint64_t kLeaseMs = 1500;

  void AskFor(size_t slot) {
    Request request({}, static_cast<SlotId>(slot));
    request.args.Append("GET");
    leader_->Submit(std::move(request), [](const Response&) {});
  }
  void Hold(size_t first, size_t count) {
    for (size_t slot = first; slot < first + count; ++slot) AskFor(slot);
    keepers_.AnswerAll();
  }
  // Returns the number of renewals.
  size_t PassOnePeriod() {
    keepers_.now_ms += AttemptLeader::kRenewalMs;
    EXPECT_GE(keepers_.ShortestLeaseMs(), kLeaseMs - AttemptLeader::kRenewalMs);
    leader_->Renew();
    keepers_.AnswerAll();
    return std::exchange(keepers_.renewals, 0);
  }

  size_t OffersDuring(uint64_t ms) {
    const size_t before = keepers_.unanswered.size();
    for (uint64_t i = 0; i < ms; ++i) {
      clock_.Advance(1000);
      leader_->OfferToWithdraw();
    }
    return keepers_.unanswered.size() - before;
  }

  // Ends the attempt before its step has a reply. Returns the number of requests that follow the replies.
  size_t RequestsAfterReplies(const StepReply& to_release, bool is_release_answered_first) {
    AskFor(0);
    leader_->Restart();
    std::vector<PendingPtr> sent = std::exchange(keepers_.unanswered, {});
    const auto answer = [&](size_t index, const StepReply& reply) {
      Deliver(std::move(sent.at(index)), {Outcome::kReply, EncodeStepReply(reply)});
    };
    if (is_release_answered_first) answer(1, to_release);
    answer(0, {.token = 1});
    if (!is_release_answered_first) answer(1, to_release);
    for (const PendingPtr& pending : keepers_.unanswered)
      EXPECT_EQ(pending->request.step->kind, Step::Kind::kRelease);
    return keepers_.unanswered.size();
  }

  HandClock clock_;
  LeaseKeepers keepers_;
  PendingParts parts_;
  CommitPace pace_{/*slow_step_us_min=*/10'000};
  std::shared_ptr<AttemptLeader> leader_ = std::make_shared<AttemptLeader>(
      AttemptLeader::Options{.id = {}, .session = {}, .lease_ms = kLeaseMs, .clock = &clock_, .pace = &pace_},
      &keepers_, &parts_, nullptr);
};

TEST_F(AttemptLeaderTest, FewSlotsKeepShortLeases) {
  Hold(0, 100);
  for (int period = 0; period < 5; ++period) EXPECT_EQ(PassOnePeriod(), 100u);
  EXPECT_EQ(keepers_.ShortestLeaseMs(), kLeaseMs);
}

TEST_F(AttemptLeaderTest, ManySlotsAreRenewedRarelyButInTime) {
  constexpr size_t kSlotsPerPeriod = 400, kPeriods = 20;
  size_t renewals = 0;
  for (size_t period = 0; period < 2 * kPeriods; ++period) {
    if (period < kPeriods) Hold(period * kSlotsPerPeriod, kSlotsPerPeriod);
    renewals += PassOnePeriod();
  }
  EXPECT_LT(renewals, 4 * kPeriods * kSlotsPerPeriod);
}

TEST_F(AttemptLeaderTest, AllSlotsHearAtOnceThatWaitersAreRefused) {
  Hold(0, 2000);
  PassOnePeriod();
  leader_->RefuseWaiters("-BUSY\r\n");
  EXPECT_EQ(keepers_.renewals, 2000u);
}

// A read of a missing key may make a notification, which counts like a change.
TEST_F(AttemptLeaderTest, SlotWithOnlyNotificationsNeedsNoRoomAndIsNoAnchor) {
  leader_ = std::make_shared<AttemptLeader>(
      AttemptLeader::Options{.id = {}, .session = {}, .bytes_max = 1000, .clock = &clock_, .room_bytes = 10},
      &keepers_, &parts_, nullptr);
  Request read({}, 0), write({}, 1);
  read.args.Append("GET");
  write.args.Append("SET");
  write.traits.writes = true;
  leader_->Submit(std::move(read), [](const Response&) {});
  Deliver(std::move(keepers_.unanswered.back()),
          {Outcome::kReply, EncodeStepReply({.token = 1, .changed_bytes = 100})});
  leader_->SubmitLast([&] { leader_->Submit(std::move(write), [](const Response&) {}); });
  ASSERT_EQ(keepers_.unanswered.size(), 2u);
  EXPECT_EQ(keepers_.unanswered.back()->request.step->kind, Step::Kind::kRun);
}

TEST_F(AttemptLeaderTest, WaitsAsLongAsItHasWorkedBeforeItOffersToWithdraw) {
  class Idle final : public TransactionBody {
    void Start() override {}
  };
  leader_->Start(std::make_shared<Idle>(), {});
  Hold(0, 1);
  EXPECT_EQ(OffersDuring(200), 0u);
  AskFor(1);
  EXPECT_EQ(OffersDuring(199), 0u);
  EXPECT_EQ(OffersDuring(1), 1u);
  EXPECT_EQ(keepers_.unanswered.back()->request.slot, 1);
  EXPECT_LT(OffersDuring(10'000), 20u);
}

TEST_F(AttemptLeaderTest, ReleaseThatFollowedItsStepIsSentOnce) {
  EXPECT_EQ(RequestsAfterReplies({.token = 1}, /*is_release_answered_first=*/false), 0u);
}

// Regression: after a join, the hold blocked its slot until the lease ended.
TEST_F(AttemptLeaderTest, ReleaseThatOvertookItsStepIsSentAgain) {
  EXPECT_EQ(RequestsAfterReplies({StepReply::Verdict::kLost}, /*is_release_answered_first=*/true), 1u);
}

TEST_F(AttemptLeaderTest, ReleaseThatOvertookItsStepIsSentAgainIfItsReplyComesLast) {
  EXPECT_EQ(RequestsAfterReplies({StepReply::Verdict::kLost}, /*is_release_answered_first=*/false), 1u);
}

}  // namespace
}  // namespace orrery::replication
