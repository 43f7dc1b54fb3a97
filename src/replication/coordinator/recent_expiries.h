#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "orrery/replication/request.h"

namespace orrery::replication {

/// Remembers which keys the commands of a coordinator have lately found expired. A request with an earlier
/// Instant must not run at that instant: it would miss a key that has been purged since, or see one that
/// another client has already seen gone.
///
/// Each slot knows its last few keys by their hash, and one time that covers all others. An answer is thus
/// never too early, and seldom too late.
class RecentExpiries {
 public:
  static constexpr size_t kKeysPerSlotMax = 32;

  /// key_order: as from storage::KeyOrder.
  void Add(SlotId slot, uint64_t key_order, uint64_t deadline_ms);
  /// Any key of the slot may have expired by this time.
  void AddAll(SlotId slot, uint64_t ms);

  /// The earliest time at which the request can run, from its instant up to the coordinator's clock. Any
  /// argument may be a key.
  uint64_t EarliestTime(const Request& request, uint64_t now_ms) const;
  /// No request with this instant or a later one is late.
  uint64_t latest_ms() const { return latest_ms_; }

 private:
  struct Key {
    uint64_t order = 0;
    uint64_t deadline_ms = 0;
  };
  struct Slot {
    uint64_t all_ms = 0;
    std::vector<Key> keys;
  };

  std::map<SlotId, Slot> slots_;
  uint64_t latest_ms_ = 0;  ///< over all slots
};

}  // namespace orrery::replication
