#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "simulation/cluster.h"
#include "simulation/operation.h"
#include "simulation/transactions/pipeline_check.h"
#include "simulation/transactions/traced_attempt.h"

namespace orrery::simulation {

class Checkers;

/// The checkers for transactions (CONTRIBUTING.md): atomic, bank, moved, isolated, watch, held, pipeline.
class TransactionCheckers {
 public:
  TransactionCheckers(Cluster* cluster, const Checkers* rows) : cluster_(*cluster), rows_(*rows) {}

  void OnCall(const Call* call) { calls_.push_back(call); }
  TracedAttempt* OnAttempt(Call* call, replication::Attempt* real);
  /// A command has run in a hold.
  void OnExecution(size_t node, const Execution& execution);
  void CheckHolds(Port port);
  /// isolated: nothing has failed in this run.
  void CheckAtRest(bool isolated);

  const std::vector<const Call*>& calls() const { return calls_; }

 private:
  struct SeenHold {
    replication::AttemptId holder;
    const TracedAttempt* attempt = nullptr;
    uint64_t seen_us = 0;
    uint64_t orphaned_us = 0;  ///< how long the loop has run since the attempt ended
  };

  void CheckAtomic(const Call& call);
  void CheckAllApplied(const Call& call, const TracedAttempt& attempt);
  bool HasBecomeEvent(const Execution& execution) const;
  /// The executions of the attempt whose changes became events, by slot.
  std::map<SlotId, const Execution*> EventsOf(const TracedAttempt& attempt) const;
  /// The reply from the rows of the key's first home. Empty if a row is damaged and no command has met it
  /// yet.
  std::string ReadAtRest(const std::vector<std::string_view>& command);
  std::vector<std::string> KeysOfKind(char kind) const;
  /// nullopt if one cannot be read.
  std::optional<Lists> ListsAtRest(char kind);
  void CheckBank();
  void CheckMovedElements(bool isolated);
  bool IsLossExcused(const Call& call) const;
  void CheckPipelines(bool isolated);
  void FailIf(const std::string& checker, const std::string& violation);

  Cluster& cluster_;
  const Checkers& rows_;
  std::vector<const Call*> calls_;
  std::deque<TracedAttempt> attempts_;
  std::map<std::pair<size_t, SlotId>, SeenHold> holds_;  ///< by node and slot
  bool has_lost_parts_ = false;                          ///< all W copies of one were lost
};

}  // namespace orrery::simulation
