#include "replication/transactions/transaction_group.h"

#include <algorithm>
#include <deque>
#include <ranges>

#include "orrery/base/marks.h"
#include "replication/protocol/step.h"

namespace orrery::replication {
namespace {

constexpr char kGroupCommitted[] = "+OK\r\n";
// After this time, or with requests and replies of this size, a group takes no further member. Others wait
// for its slots.
constexpr uint64_t kGroupUsMax = 20'000;
constexpr size_t kGroupBytesMax = kLargePartBytes;  // a larger part would become the anchor
constexpr size_t kBytesPerGroupRequest = 256;       // besides its arguments
// LoadControl has admitted the group without its latecomers, so they must not make it very wide.
constexpr size_t kSlotsWithLatecomersMax = 64;

}  // namespace

/// What a member takes for an attempt of its own.
class TransactionGroup::MemberAttempt final : public Attempt {
 public:
  MemberAttempt(Body* group, size_t index) : group_(*group), index_(index) {}

  void Start(const Transactions::MakeBody& make_body) {
    body_ = make_body(this);
    body_->Start();
  }
  /// Whether the next member may start. Each slot keeps the order of its requests.
  bool has_submitted_all() const { return has_submitted_all_; }

 private:
  void Route(PendingPtr command) override;
  void SubmitLast(const std::function<void()>& submit) override;
  void Commit(std::string reply) override;
  void Abort(std::string reply) override;
  void Restart() override;
  void RefuseWaiters(std::string error) override;
  std::vector<SlotId> ChangedSlots() const override;
  uint64_t instant_ms() const override;

  Body& group_;
  const size_t index_;
  bool has_submitted_all_ = false;
  std::shared_ptr<TransactionBody> body_;
};

/// One attempt of the group.
class TransactionGroup::Body final : public TransactionBody {
 public:
  Body(std::shared_ptr<TransactionGroup> group, Attempt* attempt)
      : group_(std::move(group)), attempt_(*attempt) {}

  void Start() override {
    group_->TakeLatecomers();  // no later, because no member may run at an instant before its arrival
    if (!group_->is_dissolved_) return Continue();
    has_ended_ = true;
    attempt_.Abort({});
  }
  bool TakesGuesses() const override {
    return kind() == Grouping::Kind::kGuessing ||
           (kind() == Grouping::Kind::kMove && !ORRERY_MUTATION("moves-of-a-group-take-no-guesses"));
  }
  // Unlike an abort, this does not wait for the proof of guesses.
  void Restart() {
    if (std::exchange(has_ended_, true) && ORRERY_MUTATION("groups-wait-for-proof")) return;
    attempt_.Restart();
  }

 private:
  friend class MemberAttempt;

  Grouping::Kind kind() const { return group_->members_.front().grouping.kind; }
  /// Once false, it stays so.
  bool TakesAnotherMember();
  bool NextWatchesAUsedSlot() const;
  bool MayStartAnotherMember() const;
  void Continue();

  const std::shared_ptr<TransactionGroup> group_;
  Attempt& attempt_;
  std::deque<MemberAttempt> members_;
  size_t committed_ = 0;
  size_t bytes_ = 0;
  uint64_t started_us_ = 0;
  bool is_full_ = false;
  bool is_starting_ = false;
  bool has_ended_ = false;
};

bool TransactionGroup::Body::TakesAnotherMember() {
  is_full_ = is_full_ || members_.size() == group_->members_.size() || bytes_ >= kGroupBytesMax ||
             group_->clock_.MonotonicUs() >= started_us_ + kGroupUsMax || NextWatchesAUsedSlot();
  return !is_full_;
}

// A key that the attempt has changed has no version yet.
bool TransactionGroup::Body::NextWatchesAUsedSlot() const {
  const std::vector<SlotId>& watched = group_->members_[members_.size()].grouping.watched;
  if (watched.empty() || ORRERY_MUTATION("members-watch-what-their-group-has-changed")) return false;
  return std::ranges::any_of(
      group_->members_ | std::views::take(members_.size()), [&](const WaitingTransaction& earlier) {
        return std::ranges::find_first_of(earlier.grouping.slots, watched) != earlier.grouping.slots.end();
      });
}

// Only the replies show what a reader costs. So readers start in growing waves.
bool TransactionGroup::Body::MayStartAnotherMember() const {
  const size_t growth = ORRERY_MUTATION("readers-of-a-group-go-one-by-one") ? 1 : 4;
  if (kind() == Grouping::Kind::kReads && members_.size() > growth * committed_) return false;
  return members_.back().has_submitted_all() || ORRERY_MUTATION("members-of-a-group-overlap");
}

void TransactionGroup::Body::Continue() {
  if (std::exchange(is_starting_, true)) return;
  const auto alive = group_->body_.lock();  // a member may end the attempt
  if (members_.empty()) started_us_ = group_->clock_.MonotonicUs();
  while (!has_ended_ && (members_.empty() || (MayStartAnotherMember() && TakesAnotherMember()))) {
    const size_t index = members_.size();
    group_->replies_.emplace_back();
    members_.emplace_back(this, index).Start(group_->members_[index].make_body);
  }
  is_starting_ = false;
  if (committed_ == members_.size() && !std::exchange(has_ended_, true)) attempt_.Commit(kGroupCommitted);
}

// ---- members ----

void TransactionGroup::MemberAttempt::Route(PendingPtr command) {
  group_.bytes_ += kBytesPerGroupRequest + RequestBytes(command->request);
  group_.attempt_.Route(std::move(command));
}

// A script may ask for the ChangedSlots, which are known only after the replies.
void TransactionGroup::MemberAttempt::SubmitLast(const std::function<void()>& submit) {
  group_.TakesAnotherMember() ? submit() : group_.attempt_.SubmitLast(submit);
  has_submitted_all_ = group_.kind() != Grouping::Kind::kGuessing;
  group_.Continue();
}

void TransactionGroup::MemberAttempt::Commit(std::string reply) {
  group_.bytes_ += reply.size();
  group_.group_->replies_[index_] = std::move(reply);
  has_submitted_all_ = true;
  ++group_.committed_;
  group_.Continue();
}

void TransactionGroup::MemberAttempt::Abort(std::string reply) {
  if (ORRERY_MUTATION("aborted-members-commit-with-their-group")) return Commit(std::move(reply));
  group_.group_->Dissolve();
}

void TransactionGroup::MemberAttempt::Restart() {
  group_.Restart();
}

void TransactionGroup::MemberAttempt::RefuseWaiters(std::string error) {
  group_.attempt_.RefuseWaiters(std::move(error));
}

std::vector<SlotId> TransactionGroup::MemberAttempt::ChangedSlots() const {
  return group_.attempt_.ChangedSlots();
}

uint64_t TransactionGroup::MemberAttempt::instant_ms() const {
  return group_.attempt_.instant_ms();
}

// ---- the group ----

// Under contention, a group waits much longer for its slots than it holds them.
void TransactionGroup::TakeLatecomers() {
  if (latecomers_ == nullptr || ORRERY_MUTATION("groups-take-no-latecomers")) return;
  size_t slots = 0;
  for (const WaitingTransaction& member : members_) slots += member.grouping.slots.size();
  for (; !latecomers_->empty() && members_.size() < kMembersMax; latecomers_->pop_front()) {
    slots += latecomers_->front().grouping.slots.size();
    if (slots > kSlotsWithLatecomersMax) return;
    ORRERY_MARK("group takes a latecomer");
    members_.push_back(std::move(latecomers_->front()));
  }
}

std::shared_ptr<TransactionBody> TransactionGroup::MakeBody(Attempt* attempt) {
  TakeLatecomers();
  if (members_.size() == 1) return members_.front().make_body(attempt);
  replies_.clear();
  auto body = std::make_shared<Body>(shared_from_this(), attempt);
  body_ = body;
  return body;
}

void TransactionGroup::Dissolve() {
  latecomers_ = nullptr;
  if (members_.size() == 1) return;
  ORRERY_MARK("group of transactions dissolves");
  is_dissolved_ = true;
  if (const auto body = body_.lock()) body->Restart();
}

TransactionGroup::Ending TransactionGroup::Conclude(Response response) {
  if (members_.size() == 1) {
    members_.front().done(std::move(response));
    return {};
  }
  const bool has_committed = response.outcome == Outcome::kReply && response.reply == kGroupCommitted;
  const bool is_in_doubt =
      response.outcome == Outcome::kUnknown && !ORRERY_MUTATION("members-of-a-group-in-doubt-repeated");
  if (!has_committed && !is_in_doubt) return {.unanswered = std::move(members_), .has_failed = true};
  if (has_committed) ORRERY_MARK("group of transactions committed");
  for (size_t i = 0; i < replies_.size(); ++i)
    members_[i].done(has_committed ? Response{Outcome::kReply, std::move(replies_[i])} : response);
  members_.erase(members_.begin(), members_.begin() + std::ssize(replies_));
  return {.unanswered = std::move(members_), .committed = has_committed ? replies_.size() : 0};
}

}  // namespace orrery::replication
