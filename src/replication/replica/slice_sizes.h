#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace orrery::replication {

/// A change updates its key's index at a random place, so it takes longer than a row that is read or removed.
inline constexpr size_t kStepsPerChange = 4;

/// How much more a slice may do. By default, there is no limit.
struct RowBudget {
  size_t steps = SIZE_MAX;
  size_t bytes = SIZE_MAX;

  void Spend(size_t row_bytes, size_t row_steps = 1) {
    steps -= std::min(steps, row_steps);
    bytes -= std::min(bytes, row_bytes);
  }
  bool is_spent() const { return steps == 0 || bytes == 0; }
};

/// How large events and merges are divided. See causality::CountSteps.
struct SliceSizes {
  size_t unsliced_max = 4096;  ///< an event or merge with more steps is applied in slices
  size_t slice = 512;
  size_t unsliced_bytes_max = 8 << 20;  ///< likewise for an event, if it has several steps
  size_t slice_bytes = 1 << 20;
  size_t index_edit_bytes = 16 << 20;    ///< that are sorted together (IndexAhead)
  size_t bulk_min = 16;                  ///< the steps of a bulk event (TurnShare)
  size_t put_off_bytes_max = 256 << 20;  ///< of the events that a loop leaves to later turns

  /// The store erases up to this many rows of a collection one by one. More take no longer.
  size_t ErasedRowsMax() const { return 2 * slice; }
  RowBudget WithoutSlices() const { return {unsliced_max, unsliced_bytes_max}; }
  RowBudget OfASlice() const { return {slice, slice_bytes}; }
  bool NeedsSlices(size_t steps, size_t bytes) const {
    return steps > unsliced_max || (steps > 1 && bytes > unsliced_bytes_max);
  }
};

}  // namespace orrery::replication
