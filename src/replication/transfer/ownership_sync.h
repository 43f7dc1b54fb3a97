#pragma once

#include <map>
#include <utility>
#include <vector>

#include "replication/context/shard_context.h"
#include "replication/coordinator/router.h"
#include "replication/protocol/messages.h"

namespace orrery::replication {

/// Loads, stores and spreads the ownership table (docs/internals/cluster.md). Every loop has the whole
/// table, but stores only the records of its own slots. Our new records go to all peers once they are on
/// disk. Nodes compare hashes to find lost records. Owned by the Shard; used on its loop.
class OwnershipSync {
 public:
  /// messenger: null if there is only one loop.
  OwnershipSync(ShardContext* context, LoopMessenger* messenger)
      : context_(*context), messenger_(messenger), next_us_(0) {}

  /// Loads the stored records. Call this before the first turn.
  [[nodiscard]] Status Load();
  /// Takes the founders' ring from the view. It decides who owns the placements that have no record.
  void UpdateFounders();
  /// After a start or a join, the table may be out of date until it is compared with another member's.
  void StartComparing() { context_.placements_compared = false; }
  /// Stops waiting for the comparison, and trusts the table as it is.
  void StopComparing();

  /// Adds our own record to the pending batch. It takes effect here at once.
  void Record(const PlacementRecord& record);
  /// Whether this turn has called Record. Its commit must then be synced, whatever the policy is.
  bool needs_sync() const { return !written_.empty(); }
  /// Merges records from other nodes. Returns this loop's slots whose placements changed.
  std::vector<SlotId> Learn(const std::vector<PlacementRecord>& records);

  void OnHash(NodeId from, const OwnershipHashMessage& message);
  void OnDigests(NodeId from, const OwnershipDigestsMessage& message);
  void OnPeerUp(NodeId peer);
  void OnViewChanged();
  void Tick(uint64_t now_us);

  /// Sends this turn's records to all peers and loops. Returns their slots.
  std::vector<SlotId> AfterCommit();

 private:
  void Compare(NodeId peer);
  void OnCompared(NodeId with);
  bool Merge(const PlacementRecord& record);

  ShardContext& context_;
  LoopMessenger* messenger_;
  std::vector<PlacementRecord> written_;  ///< in this turn
  /// A newcomer's table proves nothing, so it answers only after its own comparison.
  std::map<NodeId, OwnershipDigestsMessage> unanswered_;
  uint64_t next_us_;
};

}  // namespace orrery::replication
