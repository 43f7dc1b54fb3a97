#pragma once

#include <cstddef>

namespace orrery::replication {

/// How large events and merges are divided. See causality::CountSteps.
struct SliceSizes {
  size_t unsliced_max = 4096;  ///< an event or merge with more steps is applied in slices
  size_t slice = 512;
  size_t unsliced_bytes_max = 8 << 20;  ///< likewise for an event, if it has several steps
  size_t slice_bytes = 1 << 20;
  size_t index_edit_bytes = 16 << 20;    ///< that are sorted together (IndexAhead)
  size_t bulk_min = 16;                  ///< the steps of a bulk event (TurnShare)
  size_t put_off_bytes_max = 256 << 20;  ///< of the events that a loop leaves to later turns

  bool NeedsSlices(size_t steps, size_t bytes) const {
    return steps > unsliced_max || (steps > 1 && bytes > unsliced_bytes_max);
  }
};

}  // namespace orrery::replication
