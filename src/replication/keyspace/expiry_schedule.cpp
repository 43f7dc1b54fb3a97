#include "replication/keyspace/expiry_schedule.h"

#include "orrery/base/marks.h"
#include "orrery/base/numbers.h"

namespace orrery::replication {

void ExpirySchedule::Add(SlotId slot, uint64_t deadline_ms) {
  due_ms_.resize(kSlotCount, kNever);
  if (due_ms_[slot] <= deadline_ms) return;
  queue_.erase({due_ms_[slot], slot});
  queue_.emplace(deadline_ms, slot);
  due_ms_[slot] = deadline_ms;
}

std::optional<SlotId> ExpirySchedule::TakeDue(uint64_t now_ms) {
  if (queue_.empty() || queue_.begin()->first >= now_ms) return std::nullopt;
  const SlotId slot = queue_.extract(queue_.begin()).value().second;
  due_ms_[slot] = kNever;
  if (!ORRERY_MUTATION("due-slots-stay-known")) known_.reset(slot);
  return slot;
}

void ExpirySchedule::OnRowChange(const storage::ObservedChange& change) {
  // Chunks that have lost their value are purged, too.
  if (change.slot_has_collections && !change.after.HasValue() && change.before.HasChunkedValue())
    known_.reset(change.slot);
  for (const causality::Cell& cell : change.after.cells) {
    if (cell.kind == causality::CellKind::kChunk) known_.reset(change.slot);
    if (cell.kind != causality::CellKind::kExpiry) continue;
    written_.resize(kSlotCount);
    ++written_[change.slot];
    if (const auto deadline_ms = ParseInteger(cell.payload))
      Add(change.slot, static_cast<uint64_t>(*deadline_ms));
  }
}

}  // namespace orrery::replication
