#pragma once

#include <optional>
#include <string>
#include <vector>

#include "orrery/replication/transactions.h"
#include "replication/coordinator/coordinator.h"

namespace orrery::replication {

/// An attempt that runs a whole transaction at once, on a node that has no peers and only one loop. No other
/// command runs meanwhile, and all events go into the same commit. So it needs neither holds nor a commit
/// record. It gives up, without any effect, if a slot or the body would have to wait.
class InPlaceAttempt final : public Attempt {
 public:
  InPlaceAttempt(Coordinator* coordinator, uint64_t instant_ms)
      : coordinator_(*coordinator), instant_ms_(instant_ms) {}

  /// Returns false if it has given up. Otherwise it takes *done, and calls it after the turn's commit.
  [[nodiscard]] bool Run(const SessionOptions& session, const Transactions::MakeBody& make_body,
                         Callback* done);

 private:
  /// A larger transaction takes holds, so that the loop serves other clients between its steps.
  static constexpr int64_t kBytesMax = 1 << 20;

  void Route(PendingPtr command) override;
  void SubmitLast(const std::function<void()>& submit) override { submit(); }
  void Commit(std::string reply) override { reply_ = std::move(reply); }
  void Abort(std::string reply) override;
  void Restart() override { submitted_.clear(); }
  void RefuseWaiters(std::string /*error*/) override {}
  std::vector<SlotId> ChangedSlots() const override { return coordinator_.SlotsChangedInPlace(); }
  uint64_t instant_ms() const override { return instant_ms_; }

  bool RunBody(TransactionBody* body);

  Coordinator& coordinator_;
  const uint64_t instant_ms_;
  std::vector<PendingPtr> submitted_;  ///< and not run yet
  int64_t room_ = kBytesMax;           ///< for more requests and replies
  std::optional<std::string> reply_;   ///< set once the body has ended
};

}  // namespace orrery::replication
