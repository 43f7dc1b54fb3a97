#pragma once

#include <functional>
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
  /// Makes all commits so far durable, without blocking the loop.
  using Sync = std::function<void(std::function<void(const Status&)> done)>;

  OwnershipSync(ShardContext* context, Sync sync) : context_(*context), sync_(std::move(sync)) {}

  /// Loads the stored records. Call this before the first turn.
  [[nodiscard]] Status Load();
  /// Takes the founders' ring from the view. It decides who owns the placements that have no record.
  void UpdateFounders();
  /// After a start or a join, the table may be out of date until it is compared with another member's.
  void StartComparing() { context_.placements_compared = false; }
  /// Stops waiting for the comparison, and trusts the table as it is.
  void StopComparing();

  /// Our own record must be on disk before it takes effect, whatever the policy of syncs is. This stores it,
  /// in place of any other that is prepared for the slot. Returns whether it is synced. Call this before the
  /// turn's commit. From now on, a restart may put the record into effect.
  bool Prepare(const PlacementRecord& record);
  /// Takes back the slot's prepared record, if there is one.
  void Withdraw(SlotId slot);
  /// Puts the slot's prepared record into effect. REQUIRES: it is synced.
  void Enact(SlotId slot);
  /// The slots whose prepared records were synced since the last call.
  std::vector<SlotId> TakeSynced();
  bool has_work() const { return syncs_taken_ < syncs_ended_; }

  /// Merges records from other nodes. Returns this loop's slots whose placements changed.
  std::vector<SlotId> Learn(const std::vector<PlacementRecord>& records);

  void OnHash(NodeId from, const OwnershipHashMessage& message);
  void OnDigests(NodeId from, const OwnershipDigestsMessage& message);
  void OnPeerUp(NodeId peer);
  void OnViewChanged();
  void Tick(uint64_t now_us);

  /// Starts to sync the records that this turn has prepared. Sends those that it has enacted to all peers and
  /// loops, and returns their slots.
  std::vector<SlotId> AfterCommit();

 private:
  struct Prepared {
    PlacementRecord record;
    uint64_t sync = 0;  ///< the number of the sync that includes it
  };

  void Store(const PlacementRecord& record);
  void SyncPrepared();
  void Compare(NodeId peer);
  void OnCompared(NodeId with);
  bool Merge(const PlacementRecord& record);

  ShardContext& context_;
  const Sync sync_;
  std::map<SlotId, Prepared> prepared_;
  bool needs_sync_ = false;
  uint64_t syncs_begun_ = 0;
  uint64_t syncs_ended_ = 0;
  uint64_t syncs_taken_ = 0;
  std::vector<PlacementRecord> enacted_;  ///< in this turn
  /// A newcomer's table proves nothing, so it answers only after its own comparison.
  std::map<NodeId, OwnershipDigestsMessage> unanswered_;
  uint64_t next_us_ = 0;
};

}  // namespace orrery::replication
