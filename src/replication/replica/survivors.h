#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/causality/event.h"
#include "replication/replica/slice_sizes.h"

namespace orrery::replication {

/// What a ScopeWalk has left of the rows with one prefix. After a partition, many removals may meet the same
/// rows that their side has never seen. With this, only the first one has to read them. Only in memory.
class Survivors {
 public:
  explicit Survivors(std::string prefix) : prefix_(std::move(prefix)), unknown_from_(prefix_) {}

  const std::string& prefix() const { return prefix_; }
  /// No walk has passed the rows from this key on. nullopt: there are no such rows.
  const std::optional<std::string>& unknown_from() const { return unknown_from_; }
  /// Whether the scope removes nothing from the known rows, except from those in doubt.
  bool Outlast(const causality::ScopeRemoval& scope) const;
  /// What it costs to read the scope's rows that are in doubt.
  void SpendOnDoubtful(const causality::ScopeRemoval& scope, RowBudget* budget) const;

  // For a walk.
  /// Returns the keys of the scope's rows that are in doubt. The walk must report those that stay.
  std::vector<std::string> TakeDoubtful(const causality::ScopeRemoval& scope);
  void Add(const causality::Row& row, size_t bytes);
  /// For a row that the walk has passed without a look at its cells.
  void AddDoubtful(std::string_view row_key, size_t bytes);
  void EndWalk(const causality::ScopeRemoval& scope);

  /// Call it for each later change in the slot. bytes: 0 for a removal.
  void OnRowChange(std::string_view row_key, size_t bytes);
  /// Each change uses up some credit. At 0, a new walk costs no more than those changes did, and the object
  /// must be dropped.
  uint64_t credit() const { return has_overflowed_ ? 0 : credit_; }

 private:
  void Doubt(std::string_view row_key, size_t bytes);

  std::string prefix_;
  std::optional<std::string> unknown_from_;
  std::map<causality::Actor, uint64_t> lowest_counters_;  ///< of the cells in the rows that are not in doubt
  std::map<std::string, size_t, std::less<>> doubtful_;   ///< with their bytes
  uint64_t saved_steps_ = 0;                              ///< of a walk
  uint64_t credit_ = 0;
  bool has_overflowed_ = false;
};

}  // namespace orrery::replication
