#include "storage/resident/due_walk.h"

#include <algorithm>
#include <utility>

#include "orrery/base/prefetch.h"

namespace orrery::storage::resident {

void DueWalk::Next(Entries* entries, SlotId slot, Due* due, std::vector<Entry*>* found) {
  found->clear();
  if (!std::exchange(has_begun_, true)) return;
  for (; table_number_ < kResidentTables.size(); ++table_number_) {
    const Table table = kResidentTables[table_number_];
    if (due->Covers(table) && GoOn(&entries->OrderOf(table, slot), due, found)) return;
    next_key_.clear();
    steps_left_ = kStepsLeftMax;
  }
}

bool DueWalk::GoOn(Order* order, Due* due, std::vector<Entry*>* found) {
  constexpr int kPrefetched = 16;
  const Order::Position end = order->entries.end();
  Order::Position at = next_key_.empty() ? order->entries.begin() : order->Seek(next_key_);
  Order::Position ahead = at;
  const auto prefetch_next = [&] {
    if (ahead != end) PrefetchBytes(*ahead++, sizeof(Entry));
  };
  for (int i = 0; i < kPrefetched; ++i) prefetch_next();
  for (; at != end && steps_left_ > 0; ++at, --steps_left_) {
    Entry* const entry = *at;
    if (due->count_max == 0) {
      next_key_ = entry->key();
      return true;
    }
    prefetch_next();
    if (!entry->is_dirty || !due->IsOldEnough(entry->dirty_since)) continue;
    PrefetchBytes(entry, 4 * kCacheLineBytes);
    found->push_back(entry);
    due->count_max -= std::min(WeightOf(*entry), due->count_max);
    steps_left_ = std::min(steps_left_ + kStepsPerFind, kStepsLeftMax);
  }
  return false;
}

}  // namespace orrery::storage::resident
