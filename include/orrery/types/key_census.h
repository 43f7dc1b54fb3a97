#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <vector>

#include "orrery/base/inlined_vector.h"
#include "orrery/base/prefetch.h"
#include "orrery/base/slot.h"

namespace orrery::types {

struct KeyCounts {
  uint64_t keys = 0;     ///< includes expired keys that are not purged yet, as in Redis
  uint64_t expires = 0;  ///< keys that have an expiry

  bool operator==(const KeyCounts&) const = default;
};

/// The keys in a set of slots.
struct KeyTotals {
  size_t slots = 0;
  std::vector<KeyCounts> databases;  ///< by number; may end after the last one that has keys

  void Add(const KeyTotals& other);
};

/// The sets of slots that a KeyCensus adds up.
enum class SlotShare : uint8_t { kStored, kCoordinated };

/// One loop's entries of Table::kCounts in memory, with running totals, so that INFO reads no file and visits
/// no slot. Only the loop changes it. Any thread may call Totals and Visit.
class KeyCensus {
 public:
  KeyCensus() : slots_(kSlotCount) {}

  void Set(SlotId slot, size_t db, const KeyCounts& counts);
  void Clear(SlotId slot);
  void Prefetch(SlotId slot) const { PrefetchBytes(&slots_[slot], sizeof(slots_[slot])); }
  /// Says which slots belong to the share. At first, none do.
  void SetShare(SlotShare share, const std::bitset<kSlotCount>& slots);

  /// Of all databases. Only for the loop.
  KeyCounts InSlot(SlotId slot) const;
  const KeyCounts& all() const { return all_; }

  KeyTotals Totals(SlotShare share) const;
  /// Calls visit for each database of each slot that has keys. The loop cannot add a key meanwhile.
  void Visit(const std::function<void(SlotId slot, uint8_t db, const KeyCounts& counts)>& visit) const;

 private:
  struct Entry {
    size_t db = 0;
    KeyCounts counts;
  };
  struct Share {
    std::bitset<kSlotCount> slots;
    KeyTotals totals;

    void Replace(size_t db, const KeyCounts& before, const KeyCounts& after);
  };

  std::vector<absl::InlinedVector<Entry, 1>> slots_;
  KeyCounts all_;
  mutable std::mutex mutex_;  ///< guards all against other threads
  Share shares_[2];           ///< by SlotShare
};

}  // namespace orrery::types
