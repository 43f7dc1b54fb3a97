#pragma once

#include <cstdint>
#include <set>

#include "orrery/replication/pending_request.h"
#include "replication/context/shard_context.h"
#include "replication/transactions/commit_record.h"
#include "replication/transactions/record_index.h"

namespace orrery::replication {

/// Finishes transactions that have committed but whose leader could not deliver the parts. The coordinator of
/// a slot does this for every commit record that stays longer than usual. One per loop.
class RecordRecovery {
 public:
  RecordRecovery(ShardContext* context, RecordIndex* index, RequestRouter* router)
      : context_(*context), index_(*index), router_(*router) {}

  /// Finds the records that the last incarnation left, and finishes them at once.
  void Load();
  void Tick(uint64_t now_us);

 private:
  void Recover(SlotId slot);
  void OnRecords(SlotId slot, Response response);
  void ReadPieces(CommitRecord record, size_t parts, uint64_t next_piece);
  void Deliver(CommitRecord record);
  void EndOne(SlotId slot) { under_way_.erase(under_way_.find(slot)); }

  ShardContext& context_;
  RecordIndex& index_;
  RequestRouter& router_;
  std::multiset<SlotId> under_way_;  ///< one entry for each read or delivery
};

}  // namespace orrery::replication
