#include "storage/resident/slot_load.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "orrery/base/marks.h"
#include "orrery/storage/stored_row.h"

namespace orrery::storage::resident {
namespace {

// How much longer it takes to keep a key than to look at it.
constexpr size_t kKeepingFactor = 4;
constexpr size_t kDiskReadCost = 2048;
// One step adds them all up.
constexpr size_t kDirtyEntriesMax = 16'384;

const std::string* ValueIn(const DiskRead& read, std::string_view key) {
  const auto at = std::ranges::lower_bound(read.rows, key, {},
                                           [](const auto& row) { return std::string_view(row.first); });
  return at != read.rows.end() && at->first == key ? &at->second : nullptr;
}

uint64_t HashOfRow(std::string_view key, std::string_view value) {
  return RowHash(key.substr(kSlotPrefixBytes), value);
}

}  // namespace

SlotLoad::SlotLoad(Entries* entries, const RowStore* disk, Tables tables)
    : entries_(*entries),
      disk_(*disk),
      tables_(std::move(tables)),
      slot_(LeadingSlot(tables_.rows.key)),
      evictions_(entries->evictions()) {}

size_t SlotLoad::CostOf(std::string_view key, std::string_view value) {
  constexpr size_t kBytesPerEntry = 150;
  return kBytesPerEntry + key.size() + value.size();
}

size_t SlotLoad::Advance(size_t cost_max, const RowTotals& totals) {
  // Memory is full, and may have lost keys that earlier steps have kept or relied on.
  if (entries_.evictions() != evictions_ && !ORRERY_MUTATION("slot-complete-despite-evictions"))
    phase_ = Phase::kEnded;
  for (cost_ = 0; !has_ended() && cost_ <= cost_max;)
    phase_ == Phase::kChecking ? CheckNextRow(totals) : KeepNextKey();
  return cost_;
}

// ---- checking ----

void SlotLoad::CheckNextRow(const RowTotals& totals) {
  if (checked_.rows == tables_.rows.rows.size()) {
    phase_ = AddsUpTo(totals) ? Phase::kKeeping : Phase::kEnded;
    return;
  }
  const auto& [key, value] = tables_.rows.rows[checked_.rows];
  checked_.Add(HashOfRow(key, value));
  cost_ += CostOf(key, value) / kKeepingFactor;
  if (!HasIndexFor(key)) phase_ = Phase::kEnded;
}

// The index has no totals. But a read of one key cannot skip it, so such reads confirm that a collection has
// no summary, or no root. A tree notices other missing nodes by its counts. If a type has more trees, it must
// notice their missing roots itself.
bool SlotLoad::HasIndexFor(std::string_view key) {
  const std::string_view row_key = key.substr(kSlotPrefixBytes);
  if ((!root_.empty() && key.starts_with(root_)) || !IsCollectionRow(row_key)) return true;
  const std::string_view summary = key.substr(0, kSlotPrefixBytes + KeyPrefixSize(row_key));
  root_ = key.substr(0, summary.size() + 1);
  return !IsSkippedInIndex(summary) && !IsSkippedInIndex(root_);
}

bool SlotLoad::IsSkippedInIndex(std::string_view key) {
  if (ValueIn(tables_.index, key) != nullptr || IsSettled(Table::kIndex, key)) return false;
  cost_ += kDiskReadCost;
  const auto stored = disk_.View(Table::kIndex, key);
  return !stored.ok() || stored->has_value();
}

// The totals count each dirty entry in place of its stored row.
bool SlotLoad::AddsUpTo(RowTotals totals) {
  RowTotals found = checked_;
  std::vector<Entry*> dirty;
  const Due due{.table = Table::kRows, .count_max = kDirtyEntriesMax};
  needs_checkpoint_ = entries_.CollectDirty(slot_, due, &dirty) == kDirtyEntriesMax;
  if (needs_checkpoint_) return false;
  for (const Entry* entry : dirty) {
    if (const std::string* stored = ValueIn(tables_.rows, entry->key()))
      totals.Add(HashOfRow(entry->key(), *stored));
    if (entry->state() == Entry::State::kPresent) found.Add(HashOfRow(entry->key(), entry->value()));
  }
  return found == totals;
}

// ---- keeping ----

// It takes the last key, so that each step frees its own part of the walk.
void SlotLoad::KeepNextKey() {
  const std::array reads = {&tables_.rows, &tables_.index, &tables_.expiry};
  for (DiskRead* read : reads) {
    if (read->rows.empty()) continue;
    const auto [key, value] = std::move(read->rows.back());
    read->rows.pop_back();
    const bool is_settled = IsSettled(read->table, key);
    cost_ += CostOf(key, value) / (is_settled ? kKeepingFactor : 1);
    if (is_settled) return;
    Entry* const entry = entries_.FindOrAdd(read->table, key, value.size());
    entries_.AddToOrder(entry);
    entries_.SetValue(entry, value);
    return;
  }
  ORRERY_MARK("slot warmed up");
  for (const DiskRead* read : reads) entries_.NoteComplete(read->table, slot_);
  phase_ = Phase::kEnded;
}

bool SlotLoad::IsSettled(Table table, std::string_view key) {
  const Entry* const entry = entries_.Find(table, key, HashEntry(table, key));
  return entry != nullptr && entry->is_settled();
}

}  // namespace orrery::storage::resident
