#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <unordered_map>
#include <utility>
#include <vector>

#include "replication/context/shard_context.h"
#include "replication/transactions/transaction_group.h"

namespace orrery::replication {

/// Transactions that need the same slot must take turns, and each turn costs several round trips. So a
/// transaction waits in a *line* while this loop leads another that uses one of its slots. When that has
/// ended or has to start again, those that wait run as one TransactionGroup. Owned by the TransactionRunner.
class TransactionLines {
 public:
  /// Makes attempts until the transaction has ended.
  using Lead = std::function<void(WaitingTransaction)>;

  TransactionLines(ShardContext* context, Lead lead) : context_(*context), lead_(std::move(lead)) {}

  void Add(WaitingTransaction transaction);
  /// Drops all that wait.
  void Clear();

 private:
  using Queue = TransactionGroup::Queue;
  /// A slot, a Grouping::Kind, and whether the transaction is wide.
  using Claim = uint32_t;
  struct Line {
    SessionOptions session;
    std::shared_ptr<TransactionGroup> group;  ///< what runs
    absl::InlinedVector<Claim, Grouping::kUsualSlots> claims;
    Queue waiting;
  };

  Claim ClaimOf(const Grouping& grouping, SlotId slot) const;
  Line* FindLineFor(const WaitingTransaction& transaction);
  void StartLine(std::vector<WaitingTransaction> members, Queue waiting);
  Queue EndLine(uint64_t id);
  void GoOnWith(Queue waiting);
  void OnGroupEnded(uint64_t id, TransactionGroup::Ending ending);
  void OnStuck(uint64_t id);

  ShardContext& context_;
  const Lead lead_;
  std::map<uint64_t, Line> lines_;
  std::unordered_map<Claim, Line*> claims_;
  uint64_t next_id_ = 0;
};

}  // namespace orrery::replication
