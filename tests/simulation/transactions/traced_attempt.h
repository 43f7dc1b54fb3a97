#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "orrery/replication/transactions.h"
#include "simulation/sim_executor.h"

namespace orrery::simulation {

/// Sits between a transaction's body and its real attempt. It tags the steps with its number, and keeps what
/// the checkers need to know after the attempt has ended.
class TracedAttempt final : public replication::Attempt {
 public:
  TracedAttempt(uint64_t id, replication::Attempt* real) : id_(id), real_(*real) {}

  std::shared_ptr<replication::TransactionBody> MakeBody(const replication::Transactions::MakeBody& make) {
    auto body = make(this);
    body_ = body;
    return body;
  }
  void AddExecution(const Execution& execution) { executions_.push_back(execution); }
  /// The transaction has ended with this attempt.
  void OnResponse(const replication::Response& response) {
    is_acknowledged_ = response.outcome == replication::Outcome::kReply && response.reply == reply_to_commit_;
  }

  /// Also true if the leader has crashed.
  bool ended() const { return body_.expired(); }
  /// The slots that a commit must change. Empty if the body has not asked for a commit.
  const std::vector<SlotId>& slots_to_commit() const { return slots_to_commit_; }
  bool is_acknowledged() const { return is_acknowledged_; }
  const std::vector<Execution>& executions() const { return executions_; }

 private:
  void Route(replication::PendingPtr command) override {
    TagRequest(id_ | kAttemptTag, &command->request);
    if (command->request.traits.writes) written_.insert(command->request.slot);
    real_.Route(std::move(command));
  }
  void SubmitLast(const std::function<void()>& submit) override { real_.SubmitLast(submit); }
  void Commit(std::string reply) override {
    slots_to_commit_ = real_.ChangedSlots();
    std::erase_if(slots_to_commit_, [this](SlotId slot) { return !written_.contains(slot); });
    reply_to_commit_ = reply;
    real_.Commit(std::move(reply));
  }
  void Abort(std::string reply) override { real_.Abort(std::move(reply)); }
  void RollBack(std::string reply) override { real_.RollBack(std::move(reply)); }
  void Restart() override { real_.Restart(); }
  void RefuseWaiters(std::string error) override { real_.RefuseWaiters(std::move(error)); }
  std::vector<SlotId> ChangedSlots() const override { return real_.ChangedSlots(); }
  uint64_t instant_ms() const override { return real_.instant_ms(); }

  const uint64_t id_;
  replication::Attempt& real_;
  std::weak_ptr<replication::TransactionBody> body_;
  std::set<SlotId> written_;  ///< other members of a group may change more
  std::vector<SlotId> slots_to_commit_;
  std::optional<std::string> reply_to_commit_;
  bool is_acknowledged_ = false;
  std::vector<Execution> executions_;
};

}  // namespace orrery::simulation
