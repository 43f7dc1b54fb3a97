#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "orrery/causality/event.h"
#include "orrery/storage/checked_cursor.h"
#include "replication/replica/keyed_update.h"
#include "replication/replica/slice_sizes.h"
#include "replication/replica/survivors.h"

namespace orrery::replication {

/// Finds out, row by row, which cells a scope removes. That is needed if the replica has cells that the
/// scope's coordinator had not seen. It writes nothing, and can stop after any row. Only the rows that it has
/// passed may change until it is done.
class ScopeWalk {
 public:
  /// The prefix of the rows that a walk passes. It must add up, so it may pass more rows than the scope has.
  static std::string_view PrefixOf(const causality::ScopeRemoval& scope);
  /// Spends what a walk would read, and returns whether that is more than the budget.
  static bool Exceeds(RowBudget* budget, SlotId slot, const causality::ScopeRemoval& scope,
                      const Survivors& known, const storage::RowStore& store);

  /// slot_rows: the totals of the slot. The store and the observer must outlive this object. REQUIRES:
  /// `known` has the walk's prefix, and outlasts the scope.
  ScopeWalk(SlotId slot, const storage::ExpectedRows& slot_rows, causality::ScopeRemoval scope,
            Survivors known, const storage::RowStore* store, const storage::RowObserver* observer);

  /// Returns the changes of the next rows. After an error, the walk cannot go on.
  Result<std::vector<KeyedUpdate>> Next(RowBudget* budget);
  bool done() const { return done_; }
  /// REQUIRES: done().
  Survivors TakeSurvivors() { return std::move(survivors_); }

 private:
  Status ReadDoubtfulRows(RowBudget* budget);
  Status ReadUnknownRows(RowBudget* budget);
  void OpenCursor(size_t skips_max);
  Status Visit(std::string_view row_key, std::string_view bytes, RowBudget* budget);

  const SlotId slot_;
  const storage::ExpectedRows slot_rows_;
  const storage::RowStore& store_;
  const storage::RowObserver& observer_;
  const causality::ScopeRemoval scope_;
  Survivors survivors_;
  std::vector<std::string> doubtful_;  ///< the keys that are still to be read
  std::unique_ptr<storage::CheckedCursor> cursor_;
  std::string closed_at_;
  std::vector<KeyedUpdate> updates_;
  bool done_ = false;
};

}  // namespace orrery::replication
