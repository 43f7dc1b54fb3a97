#pragma once

#include <optional>

#include "replication/replica/readable_rows.h"
#include "replication/replica/slot_replica.h"

namespace orrery::replication {

/// Makes an image, with holes, of everything that can still be read of a damaged replica. It can stop after
/// any row. The replica must stay aside until it is done.
class RemainsReader {
 public:
  /// REQUIRES: replica->aside().
  explicit RemainsReader(const SlotReplica* replica) : replica_(*replica), image_(*replica->aside()) {}

  /// Errors are the disk's. After one, the reader cannot go on.
  [[nodiscard]] Status ReadOn(RowBudget budget);
  bool done() const { return done_; }
  SlotImage& image() { return image_; }

 private:
  const SlotReplica& replica_;
  SlotImage image_;
  std::optional<ReadableRows> rows_;
  bool done_ = false;
};

}  // namespace orrery::replication
