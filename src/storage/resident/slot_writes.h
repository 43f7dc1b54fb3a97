#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "orrery/base/slot.h"
#include "orrery/storage/row_key.h"

namespace orrery::storage::resident {

/// Knows when each slot's rows or derived entries were last written to their tables. A read on another thread
/// may have missed the batch that was pending when it began, and any later one.
class SlotWrites {
 public:
  /// The number of the pending batch.
  uint64_t batch() const { return batch_; }
  void OnCommit() { ++batch_; }
  /// REQUIRES: the key begins with a slot, here and below.
  void OnWrite(std::string_view key) { last_batch_[LeadingSlot(key)] = batch_; }
  /// Whether this batch or a later one has written the key's slot.
  bool IsWrittenSince(uint64_t batch, std::string_view key) const {
    return last_batch_[LeadingSlot(key)] >= batch;
  }

 private:
  uint64_t batch_ = 1;
  std::vector<uint64_t> last_batch_ = std::vector<uint64_t>(kSlotCount);
};

}  // namespace orrery::storage::resident
