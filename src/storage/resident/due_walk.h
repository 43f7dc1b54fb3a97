#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "storage/resident/entries.h"

namespace orrery::storage::resident {

/// Finds a slot's due entries in key order, over many slices of a checkpoint. The slot's dirty list has them
/// in order of age, which in a large collection is a random order of keys.
///
/// A walk only saves time, and may miss any entry: the dirty list still has those. It gives up a table in
/// which few entries are due. It keeps no pointers, so the entries may change between two calls.
class DueWalk {
 public:
  /// Replaces *found with the next due entries, and counts them off due->count_max. The first call finds
  /// none, because a walk pays only in a slot that takes many slices. Later ones stop short only at the end
  /// of the walk.
  void Next(Entries* entries, SlotId slot, Due* due, std::vector<Entry*>* found);

 private:
  /// RocksDB takes about as long for a key out of order as the walk for this many entries.
  static constexpr size_t kStepsPerFind = 32;
  static constexpr size_t kStepsLeftMax = 64 * kStepsPerFind;

  /// Returns false if the walk of this table has ended.
  bool GoOn(Order* order, Due* due, std::vector<Entry*>* found);

  bool has_begun_ = false;
  size_t table_number_ = 0;  // in kResidentTables
  std::string next_key_;     // empty: the first
  size_t steps_left_ = kStepsLeftMax;
};

}  // namespace orrery::storage::resident
