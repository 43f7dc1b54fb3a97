#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "orrery/causality/event.h"
#include "orrery/storage/checked_cursor.h"
#include "replication/replica/keyed_update.h"
#include "replication/replica/slice_sizes.h"

namespace orrery::replication {

/// Finds out, row by row, which cells a scope without an end removes. That is needed if the replica has cells
/// that the scope's coordinator had not seen. It writes nothing, and can stop after any row. Only the rows
/// that it has passed may change until it is done.
class ScopeWalk {
 public:
  /// slot_rows: the totals of the slot. The store must outlive this object.
  ScopeWalk(SlotId slot, const storage::ExpectedRows& slot_rows, causality::ScopeRemoval scope,
            const storage::RowStore* store, const storage::RowObserver& observer);

  /// Returns the changes of the next rows. After an error, the walk cannot go on.
  Result<std::vector<KeyedUpdate>> Next(RowBudget* budget);
  bool done() const { return done_; }

 private:
  const storage::RowStore& store_;
  const causality::ScopeRemoval scope_;
  std::string prefix_;  ///< of the rows that it passes, with the slot
  std::unique_ptr<storage::CheckedCursor> cursor_;
  std::optional<std::string> closed_at_;
  bool done_ = false;
};

}  // namespace orrery::replication
