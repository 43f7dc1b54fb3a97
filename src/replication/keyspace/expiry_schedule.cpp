#include "replication/keyspace/expiry_schedule.h"

#include "orrery/base/marks.h"
#include "orrery/base/numbers.h"

namespace orrery::replication {

void ExpirySchedule::Add(SlotId slot, uint64_t deadline_ms) {
  slots_.resize(kSlotCount);
  uint64_t& due_ms = slots_[slot].due_ms;
  if (due_ms <= deadline_ms) return;
  queue_.erase({due_ms, slot});
  queue_.emplace(deadline_ms, slot);
  due_ms = deadline_ms;
}

std::optional<SlotId> ExpirySchedule::TakeDue(uint64_t now_ms) {
  if (queue_.empty() || queue_.begin()->first >= now_ms) return std::nullopt;
  const SlotId slot = queue_.extract(queue_.begin()).value().second;
  slots_[slot].due_ms = kNever;
  if (!ORRERY_MUTATION("due-slots-stay-known")) known_.reset(slot);
  return slot;
}

void ExpirySchedule::OnRowChange(const storage::ObservedChange& change) {
  // Chunks that have lost their value are purged, too.
  if (change.slot_has_collections && !change.after.HasValue() && change.before.HasChunkedValue())
    known_.reset(change.slot);
  for (const causality::Cell& cell : change.after.cells) {
    if (cell.kind == causality::CellKind::kChunk) known_.reset(change.slot);
    const auto deadline_ms =
        cell.kind == causality::CellKind::kExpiry ? ParseInteger(cell.payload) : std::nullopt;
    if (!deadline_ms) continue;
    Add(change.slot, static_cast<uint64_t>(*deadline_ms));
    ++slots_[change.slot].written;
    ++written_;
  }
}

}  // namespace orrery::replication
