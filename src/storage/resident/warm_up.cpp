#include "storage/resident/warm_up.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/storage/stored_row.h"

namespace orrery::storage::resident {
namespace {

constexpr std::array kWarmedTables = {Table::kRows, Table::kIndex, Table::kExpiry};
// The loop takes a group, or a larger slot, in one step.
constexpr size_t kGroupSlots = 8;
constexpr uint64_t kGroupRows = 256;
constexpr uint64_t kWarmedRowsMax = 4096;
// An entry takes about as long as this many more bytes, and so do the walks of a slot.
constexpr size_t kBytesPerEntry = 150;
constexpr size_t kBytesPerSlot = size_t{8} << 10;
constexpr uint8_t kWarmTriesMax = 3;

bool HasKey(const DiskRead& read, std::string_view key) {
  return std::ranges::binary_search(read.rows, key, {},
                                    [](const auto& row) { return std::string_view(row.first); });
}

}  // namespace

WarmUp::WarmUp(const Parts& parts, ResidentStore::TotalsOf totals_of)
    : entries_(*parts.entries),
      disk_(*parts.disk),
      writes_(*parts.writes),
      limits_(*parts.limits),
      totals_of_(std::move(totals_of)) {
  for (SlotId slot = 0; slot < kSlotCount; ++slot) {
    if (totals_of_(slot)) cold_.push_back({slot});
  }
}

void WarmUp::Tick() {
  tick_bytes_ = 0;
  ReadNextGroup();
}

void WarmUp::Stop() {
  cold_.clear();
  reading_.clear();
}

bool WarmUp::HasRoom() const {
  return std::max(entries_.bytes(), read_bytes_) < limits_.memory_bytes / 4 * 3;
}

void WarmUp::ReadNextGroup() {
  if (!reading_.empty() || tick_bytes_ >= limits_.warmed_bytes_per_tick) return;
  if (!HasRoom()) return Stop();
  std::vector<DiskRead> reads;
  for (uint64_t rows = 0; !cold_.empty() && reading_.size() < kGroupSlots && rows < kGroupRows;
       cold_.pop_front()) {
    const SlotId slot = cold_.front().slot;
    const std::optional<RowTotals> totals = totals_of_(slot);
    if (!totals || totals->rows > kWarmedRowsMax) continue;
    rows += totals->rows;
    tick_bytes_ += kBytesPerSlot;
    reading_.push_back(cold_.front());
    for (const Table table : kWarmedTables) reads.push_back({table, SlotPrefix(slot), 2 * kWarmedRowsMax});
  }
  if (reads.empty()) return;
  disk_.ReadSoon(std::move(reads), [this, batch = writes_.batch()](const std::vector<DiskRead>& results) {
    OnRead(batch, results);
    ReadNextGroup();
  });
}

// A slot that fails a check stays as it is. If it is damaged, the reads of its commands will find that out.
void WarmUp::OnRead(uint64_t batch, std::span<const DiskRead> reads) {
  for (ColdSlot cold : std::exchange(reading_, {})) {
    const auto tables = std::exchange(reads, reads.subspan(kWarmedTables.size())).first(kWarmedTables.size());
    size_t bytes = 0;
    bool is_whole = true;
    for (const DiskRead& read : tables) {
      for (const auto& [key, value] : read.rows) {
        bytes += kBytesPerEntry + key.size() + value.size();
        is_whole = is_whole && value.size() <= limits_.ValueBytesMax();
      }
      is_whole = is_whole && read.outcome == DiskRead::Outcome::kAll;
    }
    read_bytes_ += bytes;
    tick_bytes_ += bytes;
    if (!is_whole || entries_.bytes() + bytes > limits_.memory_bytes) continue;
    if (writes_.IsWrittenSince(batch, tables[0].key) && !ORRERY_MUTATION("stale-slot-warmed")) {
      if (++cold.tries < kWarmTriesMax) cold_.push_back(cold);
    } else if (AddsUp(tables[0]) && HasEntriesFor(tables[0], tables[1])) {
      ORRERY_MARK("slot warmed up");
      for (const DiskRead& read : tables) Keep(read);
    }
  }
}

// Whether memory has the key's latest value, or knows that it has none.
bool WarmUp::IsSettled(Table table, std::string_view key) {
  const Entry* const entry = entries_.Find(table, key, HashEntry(table, key));
  return entry != nullptr && entry->state() <= Entry::State::kAbsent;
}

// A walk can skip rows without an error.
bool WarmUp::AddsUp(const DiskRead& rows) {
  const SlotId slot = LeadingSlot(rows.key);
  RowTotals seen;
  for (const auto& [key, value] : rows.rows) {
    if (!IsSettled(Table::kRows, key))
      seen.Add(RowHash(std::string_view(key).substr(kSlotPrefixBytes), value));
  }
  for (const Entry* entry : entries_.OrderOf(Table::kRows, slot).entries) {
    if (entry->state() == Entry::State::kPresent)
      seen.Add(RowHash(entry->key().substr(kSlotPrefixBytes), entry->value()));
  }
  return totals_of_(slot) == seen;
}

// The index has no totals. But a read of one key cannot skip it, so such reads confirm that a collection has
// no summary, or no root. A tree notices other missing nodes by its counts.
bool WarmUp::HasEntriesFor(const DiskRead& rows, const DiskRead& index) {
  const auto is_skipped = [&](std::string_view key) {
    if (HasKey(index, key) || IsSettled(Table::kIndex, key)) return false;
    const auto stored = disk_.View(Table::kIndex, key);
    return !stored.ok() || stored->has_value();
  };
  std::string_view root;
  for (const auto& [key, value] : rows.rows) {
    const std::string_view row_key = std::string_view(key).substr(kSlotPrefixBytes);
    if ((!root.empty() && key.starts_with(root)) || !IsCollectionRow(row_key)) continue;
    root = std::string_view(key).substr(0, kSlotPrefixBytes + KeyPrefixSize(row_key) + 1);
    if (is_skipped(root.substr(0, root.size() - 1)) || is_skipped(root)) return false;
  }
  return true;
}

void WarmUp::Keep(const DiskRead& read) {
  for (const auto& [key, value] : read.rows) {
    if (IsSettled(read.table, key)) continue;
    Entry* const entry = entries_.FindOrAdd(read.table, key, value.size());
    entries_.AddToOrder(entry);
    entries_.SetValue(entry, value);
  }
  entries_.NoteComplete(read.table, LeadingSlot(read.key));
}

}  // namespace orrery::storage::resident
