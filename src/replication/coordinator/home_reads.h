#pragma once

#include <bitset>
#include <cstdint>
#include <functional>
#include <set>
#include <vector>

#include "replication/context/failure_quota.h"
#include "replication/context/shard_context.h"
#include "replication/coordinator/coordinator.h"
#include "replication/coordinator/copy_budget.h"
#include "replication/coordinator/pending_queue.h"
#include "replication/coordinator/sent_requests.h"
#include "replication/protocol/messages.h"
#include "replication/slots/slot_map.h"

namespace orrery::replication {

/// Runs the light reads of our clients on this node's copy, if it is a home (docs/internals/replication.md,
/// home reads). One question per turn asks a coordinator for the state of all these slots. A read runs if our
/// copy is in that state, and is forwarded otherwise. Owned by the Router; used on its loop.
class HomeReads final : private storage::ExpiryWitness {
 public:
  using Forward = std::function<void(PendingPtr)>;

  HomeReads(ShardContext* context, Coordinator* coordinator, const SentRequests* forwarded, Forward forward);

  /// Takes the request if it may become a home read. REQUIRES: no request waits in the Router.
  bool TryAdd(PendingPtr* pending);
  /// Call this before any other request for the slot leaves, so that it does not overtake our reads.
  void ForwardWaiting(SlotId slot) {
    if (waiting_.Contains(slot)) ForwardReadsOf(slot);
  }
  void ForwardAll();
  /// Call this at the end of each turn.
  void SendAsks();
  /// Runs reads, but leaves their replies to TakeAnswered.
  void OnGrant(NodeId from, const ReadGrantMessage& grant);
  /// Our copy counts only once it is committed. So call this after a commit.
  PendingQueue TakeAnswered();
  void OnTick(uint64_t now_us);
  /// The number of reads that are here.
  size_t size() const { return waiting_count_ + answered_count_; }
  bool has_work() const { return !unsent_.empty() || !answered_.empty(); }

 private:
  struct Waiting {
    PendingQueue reads;     ///< each has the first ask after its arrival as its probe_id
    uint64_t last_ask = 0;  ///< that names the slot
    uint64_t first_tick = 0;
  };
  struct Ask {
    NodeId coordinator;
    uint64_t id = 0;  ///< the same for all that leave together
    uint64_t sent_us = 0;
    std::vector<SlotId> slots = {};
  };

  bool IsWorthTrying(SlotId slot) const;
  bool IsReadable(SlotId slot) const;
  bool IsCurrent(SlotId slot, uint64_t fingerprint) const;
  Waiting* TryAsk(SlotId slot);
  void ForwardReadsOf(SlotId slot);
  void GiveUp(const Ask& ask);
  void PrefetchGroup(const std::vector<SlotId>& slots, size_t first);
  void RunGranted(SlotId slot, uint64_t fingerprint, const ReadGrantMessage& grant);
  Status TryRun(PendingRequest* read, const ReadGrantMessage& grant);
  void OnExpired(SlotId slot, std::string_view row_key, uint64_t deadline_ms) override;

  ShardContext& context_;
  Coordinator& coordinator_;
  const SentRequests& forwarded_;
  const Forward forward_;
  CopyBudget budget_{&context_};
  SlotMap<Waiting> waiting_;
  PendingQueue answered_;
  size_t waiting_count_ = 0;
  size_t answered_count_ = 0;
  uint64_t next_ask_;
  std::vector<Ask> unsent_;
  std::vector<Ask> sent_;  ///< in order

  // A try that fails costs a round trip. These are reset every few seconds.
  std::bitset<kSlotCount> failed_slots_;
  FailureQuota failures_;
  std::set<NodeId> refusing_;
  uint64_t ticks_ = 0;
};

/// The coordinator's answer. REQUIRES: the turn is committed, and its events have left.
ReadGrantMessage AnswerReadAsk(const ShardContext& context, const Coordinator& coordinator, NodeId home,
                               const ReadAskMessage& ask);

}  // namespace orrery::replication
