#include "storage/resident/warm_up.h"

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::storage::resident {
namespace {

constexpr std::array kWarmedTables = {Table::kRows, Table::kIndex, Table::kExpiry};
constexpr size_t kGroupSlots = 8;
constexpr uint64_t kGroupRows = 256;
// All of a slot waits in memory for its check, and its last step visits each entry.
constexpr uint64_t kLargeSlotRowsMax = uint64_t{1} << 18;
constexpr size_t kLargeSlotBytesMax = size_t{64} << 20;
// The walks of a slot take about as long as loading this much.
constexpr size_t kBytesPerSlot = size_t{8} << 10;
constexpr uint8_t kWarmTriesMax = 8;
constexpr size_t kWrittenEntriesPerTick = 2048;

}  // namespace

WarmUp::WarmUp(const Parts& parts, ResidentStore::TotalsOf totals_of)
    : entries_(*parts.entries),
      disk_(*parts.disk),
      writes_(*parts.writes),
      limits_(*parts.limits),
      write_slot_(parts.write_slot),
      totals_of_(std::move(totals_of)) {
  for (SlotId slot = 0; slot < kSlotCount; ++slot) {
    if (totals_of_(slot)) cold_.push_back({slot});
  }
}

void WarmUp::Tick() {
  tick_bytes_ = 0;
  GoOn();
  if (!dirty_.empty()) CheckpointDirtySlot();  // last, so that the turn commits it before the slot is read
}

void WarmUp::Stop() {
  cold_.clear();
  reading_.clear();
  read_.clear();
  dirty_.clear();
}

bool WarmUp::is_at_large_slot() const {
  return std::ranges::any_of(reading_, &ColdSlot::is_large) ||
         std::ranges::any_of(read_, &ColdSlot::is_large, &ReadSlot::cold);
}

bool WarmUp::HasRoom() const {
  return std::max(entries_.bytes(), read_bytes_) < limits_.memory_bytes / 4 * 3;
}

void WarmUp::GoOn() {
  while (!read_.empty() && HasTime()) {
    if (!GoOnWith(&read_.front())) read_.pop_front();
  }
  if (reading_.empty() && HasTime()) HasRoom() ? ReadNextGroup() : Stop();
}

// Returns whether the slot needs more steps. If it must be read again, the keys that it has kept stay.
bool WarmUp::GoOnWith(ReadSlot* read) {
  const SlotId slot = read->cold.slot;
  const std::optional<RowTotals> totals = totals_of_(slot);
  const bool is_stale =
      writes_.IsWrittenSince(read->batch, SlotPrefix(slot)) && !ORRERY_MUTATION("stale-slot-warmed");
  if (totals && !is_stale) {
    tick_bytes_ += read->load.Advance(limits_.warmed_bytes_per_tick - tick_bytes_, *totals);
    if (!read->load.needs_checkpoint()) return !read->load.has_ended();
  }
  if (++read->cold.tries >= kWarmTriesMax) return false;
  if (read->load.needs_checkpoint()) {
    dirty_.push_back({read->cold});
  } else {
    cold_.push_back(read->cold);
  }
  return false;
}

// Clients may change entries as fast as this writes them, so it does not always wait for the last one.
void WarmUp::CheckpointDirtySlot() {
  DirtySlot& slot = dirty_.front();
  const size_t written = write_slot_(slot.cold.slot, {.count_max = kWrittenEntriesPerTick});
  slot.written += written;
  if (written == kWrittenEntriesPerTick && slot.written < 2 * kLargeSlotRowsMax) return;
  cold_.push_back(slot.cold);
  dirty_.pop_front();
}

// The disk may have more rows than the totals say, because deletions wait for their checkpoint.
DiskRead WarmUp::WalkOf(Table table, const ColdSlot& cold) const {
  const size_t rows = cold.is_large ? kLargeSlotRowsMax : limits_.small_slot_rows;
  const size_t bytes_of_group = std::min(kLargeSlotBytesMax, limits_.memory_bytes / 4);
  return {table, SlotPrefix(cold.slot), 2 * rows + 1, bytes_of_group / (cold.is_large ? 1 : kGroupSlots)};
}

void WarmUp::ReadNextGroup() {
  std::vector<DiskRead> reads;
  for (uint64_t rows = 0; !cold_.empty() && reading_.size() < kGroupSlots && rows < kGroupRows;) {
    const ColdSlot cold = cold_.front();
    cold_.pop_front();
    const std::optional<RowTotals> totals = totals_of_(cold.slot);
    if (!totals || totals->rows > kLargeSlotRowsMax) continue;
    if (!cold.is_large && totals->rows > limits_.small_slot_rows) {
      cold_.push_back({.slot = cold.slot, .is_large = true});
      continue;
    }
    rows += cold.is_large ? kGroupRows : totals->rows;
    reading_.push_back(cold);
    for (const Table table : kWarmedTables) reads.push_back(WalkOf(table, cold));
  }
  if (reads.empty()) return;
  disk_.ReadSoon(std::move(reads), [this, batch = writes_.batch()](std::vector<DiskRead>&& results) {
    OnRead(batch, std::move(results));
    GoOn();
  });
}

void WarmUp::OnRead(uint64_t batch, std::vector<DiskRead> reads) {
  std::span<DiskRead> rest = reads;
  for (const ColdSlot cold : std::exchange(reading_, {})) {
    const auto tables = std::exchange(rest, rest.subspan(kWarmedTables.size())).first(kWarmedTables.size());
    size_t bytes = 0;
    bool fits = true, is_whole = true;
    for (const DiskRead& read : tables) {
      for (const auto& [key, value] : read.rows) {
        bytes += SlotLoad::CostOf(key, value);
        fits = fits && value.size() <= limits_.ValueBytesMax();
      }
      is_whole = is_whole && read.outcome == DiskRead::Outcome::kAll;
    }
    fits = fits && entries_.bytes() + bytes <= limits_.memory_bytes;
    tick_bytes_ += kBytesPerSlot + (fits && is_whole ? 0 : bytes);  // otherwise the load counts them
    if (cold.tries == 0) read_bytes_ += bytes;
    if (!fits) continue;
    if (is_whole) {
      SlotLoad::Tables whole{std::move(tables[0]), std::move(tables[1]), std::move(tables[2])};
      read_.push_back({cold, batch, SlotLoad(&entries_, &disk_, std::move(whole))});
    } else if (!cold.is_large) {
      cold_.push_back({.slot = cold.slot, .is_large = true});
    }
  }
}

}  // namespace orrery::storage::resident
