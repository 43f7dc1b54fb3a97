#include "replication/coordinator/recent_expiries.h"

#include <algorithm>

#include "orrery/storage/row_key.h"

namespace orrery::replication {

void RecentExpiries::Add(SlotId slot, uint64_t key_order, uint64_t deadline_ms) {
  latest_ms_ = std::max(latest_ms_, deadline_ms);
  auto& [all_ms, keys] = slots_[slot];
  if (const auto known = std::ranges::find(keys, key_order, &Key::order); known != keys.end()) {
    known->deadline_ms = std::max(known->deadline_ms, deadline_ms);
  } else if (keys.size() < kKeysPerSlotMax) {
    keys.push_back({key_order, deadline_ms});
  } else {
    Key& oldest = *std::ranges::min_element(keys, {}, &Key::deadline_ms);
    all_ms = std::max(all_ms, oldest.deadline_ms);
    oldest = {key_order, deadline_ms};
  }
}

void RecentExpiries::AddAll(SlotId slot, uint64_t ms) {
  if (ms == 0) return;
  latest_ms_ = std::max(latest_ms_, ms);
  uint64_t& all_ms = slots_[slot].all_ms;
  all_ms = std::max(all_ms, ms);
}

uint64_t RecentExpiries::EarliestTime(const Request& request, uint64_t now_ms) const {
  uint64_t earliest_ms = request.instant.ms;
  const auto slot = latest_ms_ > earliest_ms ? slots_.find(request.slot) : slots_.end();
  if (slot == slots_.end()) return earliest_ms;
  // A time after now_ms is from before the clock was set back.
  const auto matters = [&](uint64_t ms) { return ms > earliest_ms && ms <= now_ms; };
  const auto& [all_ms, keys] = slot->second;
  if (matters(all_ms)) earliest_ms = all_ms;
  if (std::ranges::none_of(keys, matters, &Key::deadline_ms)) return earliest_ms;
  for (size_t i = 1; i < request.args.size(); ++i) {
    const auto key = std::ranges::find(keys, storage::KeyOrder(request.args[i]), &Key::order);
    if (key != keys.end() && matters(key->deadline_ms)) earliest_ms = key->deadline_ms;
  }
  return earliest_ms;
}

}  // namespace orrery::replication
