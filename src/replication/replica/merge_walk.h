#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "replication/replica/slot_replica.h"
#include "replication/slots/slot_image.h"

namespace orrery::replication {

/// Goes through a replica's rows and a peer's image in parallel, and finds out which rows the merge rule
/// changes. It writes nothing, and can stop after any row. The replica must not change until it is done.
class MergeWalk {
 public:
  /// The image has only the rows in the ranges `where` (ascending, without overlaps). All other rows of the
  /// replica must be the same as the peer's. REQUIRES: the image has no holes.
  MergeWalk(const SlotReplica* ours, const storage::RowStore* store, SlotImage theirs,
            std::vector<KeyRange> where = {KeyRange()});

  /// Returns the changes of the next rows. kInvalid: the image's totals show that some of the other rows are
  /// not the same. No earlier result may be used then.
  Result<std::vector<KeyedUpdate>> Next(RowBudget budget);
  /// The call that passes the last row makes this true.
  bool done() const { return range_ == where_.size(); }
  /// It loses its rows as the walk passes them.
  const SlotImage& theirs() const { return theirs_; }

 private:
  struct Step {
    RowBudget budget;
    std::vector<KeyedUpdate> updates = {};
  };

  Result<bool> WalkRange(KeyRange* range, Step* step);
  causality::Row TakeTheirs(const std::string& row_key);
  Status Check() const;

  const SlotReplica& ours_;
  const storage::RowStore& store_;
  SlotImage theirs_;
  std::vector<KeyRange> where_;  ///< where_[range_] begins at the next row
  const bool is_whole_slot_;
  size_t range_ = 0;
  storage::RowTotals our_rows_;    ///< that the walk has passed
  storage::RowTotals their_rows_;  ///< likewise, if the image has totals
};

}  // namespace orrery::replication
