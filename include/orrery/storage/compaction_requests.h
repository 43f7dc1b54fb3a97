#pragma once

#include <cstdint>

namespace orrery::storage {

/// How the full compactions that an operator has asked for have gone, since the database was opened.
struct CompactionRequests {
  uint64_t count = 0;
  uint64_t failures_in_a_row = 0;
  int64_t running_s = -1;  ///< the age of the current request; -1: there is none
  int64_t last_duration_s = -1;
};

}  // namespace orrery::storage
