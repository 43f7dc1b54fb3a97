#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "replication/context/shard_context.h"
#include "replication/slots/slot_set.h"

namespace orrery::replication {

/// Syncs the store, and keeps SlotReplica::synced up to date. It copies the clocks of the changed slots
/// before a sync, and gives them to the replicas afterwards. Both take several turns, because all slots may
/// have changed. Owned by the Shard.
class SlotSyncer {
 public:
  using Done = std::function<void(const Status&)>;

  SlotSyncer(ShardContext* context, Done on_failure)
      : context_(*context), on_failure_(std::move(on_failure)) {}

  /// Call this after each commit.
  void OnCommitted(const std::vector<SlotId>& slots, storage::Durability durability);
  /// Begins a sync once a second, if that is the policy.
  void Tick(uint64_t now_us);
  bool has_work() const { return !uncopied_.empty() || !synced_.empty(); }
  void DoSlice();
  /// Makes all commits so far durable, then calls done.
  void SyncAll(Done done);
  /// The same, but cheaper, because it leaves SlotReplica::synced as it is.
  void SyncLog(Done done);
  /// No callback runs after this.
  void Stop() { *alive_ = false; }

 private:
  using Clocks = std::deque<std::pair<SlotId, causality::SlotClock>>;

  void CopyClocks(size_t count_max);
  void SyncStore(Done done);
  void MarkSlice();

  ShardContext& context_;
  const Done on_failure_;
  // A slot passes through these in order.
  SlotSet changed_;
  std::vector<SlotId> uncopied_;
  Clocks copied_;
  std::deque<Clocks> synced_;

  bool is_syncing_ = false;
  uint64_t begun_us_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace orrery::replication
