#pragma once

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "orrery/causality/hybrid_clock.h"
#include "orrery/replication/transactions.h"
#include "orrery/runtime/clock.h"

namespace orrery::replication {

/// A transaction that has not begun, or will begin again.
struct WaitingTransaction {
  SessionOptions session;
  Transactions::MakeBody make_body;
  Callback done;
  causality::HybridTime begun = 0;  ///< its age in conflicts and lanes
  Grouping grouping = {};
  /// Is called if it waits for long work, or probably does. Returns whether it is a group that has dissolved.
  /// Optional.
  std::function<bool()> on_stuck = nullptr;
  /// For a group: the number of slots that its first member declares.
  std::optional<size_t> member_width = {};
};

/// Transactions of several clients that run as one, each after the other. They share the holds and the
/// commit. No member's changes can be dropped alone, so the group *dissolves* if one of them aborts. A sole
/// member gets the attempt for itself.
class TransactionGroup : public std::enable_shared_from_this<TransactionGroup> {
 public:
  using Queue = std::list<WaitingTransaction>;
  static constexpr size_t kMembersMax = 32;

  struct Ending {
    std::vector<WaitingTransaction> unanswered;
    size_t committed = 0;     ///< members
    bool has_failed = false;  ///< false: the group has had no room for the unanswered
  };

  /// latecomers: the group takes further members from there. It must last until Dissolve or Conclude.
  TransactionGroup(std::vector<WaitingTransaction> members, Queue* latecomers, const runtime::Clock* clock)
      : clock_(*clock), members_(std::move(members)), latecomers_(latecomers) {}

  std::shared_ptr<TransactionBody> MakeBody(Attempt* attempt);
  /// Ends the group without effect, unless it is committing. May end the transaction before it returns.
  void Dissolve();
  bool is_dissolved() const { return is_dissolved_; }
  /// Takes the response to the whole group, and calls the callbacks of the members that it concerns.
  Ending Conclude(Response response);

 private:
  class Body;
  class MemberAttempt;

  void TakeLatecomers();

  const runtime::Clock& clock_;
  std::vector<WaitingTransaction> members_;
  Queue* latecomers_;
  /// One for each member that the latest attempt has started. Empty until that member commits.
  std::vector<std::string> replies_;
  std::weak_ptr<Body> body_;
  bool is_dissolved_ = false;
};

}  // namespace orrery::replication
