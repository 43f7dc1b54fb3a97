#include "replication/transactions/long_waits.h"

#include <algorithm>

#include "orrery/base/marks.h"

namespace orrery::replication {

// The release of no attempt waits like any step, and changes nothing. After an error, each transaction should
// get its own.
void LongWaits::NoteBusy(SlotId slot) {
  if (!busy_.try_emplace(slot).second) return;
  router_.Submit(StepRequest({}, slot, {Step::Kind::kRelease}), [this, slot](const Response&) {
    const auto entry = busy_.extract(slot);
    if (entry) std::ranges::for_each(entry.mapped().others, resume_);
  });
}

std::optional<SlotId> LongWaits::FindBusy(std::span<const SlotId> slots) const {
  if (busy_.empty()) return std::nullopt;
  const auto busy = std::ranges::find_if(slots, [this](SlotId slot) { return IsBusy(slot); });
  return busy != slots.end() ? std::optional(*busy) : std::nullopt;
}

// The others pass the slot's queue twice: with the request above, and with their own.
bool LongWaits::TryAdd(SlotId slot, const TransactionId& id) {
  Busy& busy = busy_.at(slot);
  if (!std::exchange(busy.has_first, true) && !ORRERY_MUTATION("lone-waiters-queue-twice")) return false;
  busy.others.push_back(id);
  return true;
}

size_t LongWaits::size() const {
  size_t count = 0;
  for (const auto& [slot, busy] : busy_) count += busy.others.size();
  return count;
}

}  // namespace orrery::replication
