#include "orrery/types/key_census.h"

#include <algorithm>

namespace orrery::types {

void KeyTotals::Add(const KeyTotals& other) {
  slots += other.slots;
  databases.resize(std::max(databases.size(), other.databases.size()));
  for (size_t db = 0; db < other.databases.size(); ++db) {
    databases[db].keys += other.databases[db].keys;
    databases[db].expires += other.databases[db].expires;
  }
}

void KeyCensus::Share::Replace(size_t db, const KeyCounts& before, const KeyCounts& after) {
  if (db >= totals.databases.size()) totals.databases.resize(db + 1);
  totals.databases[db].keys += after.keys - before.keys;
  totals.databases[db].expires += after.expires - before.expires;
}

void KeyCensus::Set(SlotId slot, size_t db, const KeyCounts& counts) {
  const std::lock_guard lock(mutex_);
  auto& entries = slots_[slot];
  auto entry = std::ranges::find(entries, db, &Entry::db);
  if (entry == entries.end()) entry = entries.insert(entry, Entry{db, {}});
  for (Share& share : shares_) {
    if (share.slots[slot]) share.Replace(db, entry->counts, counts);
  }
  all_.keys += counts.keys - entry->counts.keys;
  all_.expires += counts.expires - entry->counts.expires;
  entry->counts = counts;
  if (counts.keys == 0) entries.erase(entry);
}

KeyCounts KeyCensus::InSlot(SlotId slot) const {
  KeyCounts sum;
  for (const Entry& entry : slots_[slot]) {
    sum.keys += entry.counts.keys;
    sum.expires += entry.counts.expires;
  }
  return sum;
}

void KeyCensus::Clear(SlotId slot) {
  while (!slots_[slot].empty()) Set(slot, slots_[slot].back().db, {});
}

void KeyCensus::SetShare(SlotShare share, const std::bitset<kSlotCount>& slots) {
  Share& current = shares_[static_cast<size_t>(share)];
  if (slots == current.slots) return;
  Share next{slots, {slots.count(), {}}};
  for (size_t slot = 0; slot < kSlotCount; ++slot) {
    if (!slots[slot]) continue;
    for (const Entry& entry : slots_[slot]) next.Replace(entry.db, {}, entry.counts);
  }
  const std::lock_guard lock(mutex_);
  current = std::move(next);
}

void KeyCensus::Visit(const std::function<void(SlotId, uint8_t, const KeyCounts&)>& visit) const {
  const std::lock_guard lock(mutex_);
  for (SlotId slot = 0; slot < kSlotCount; ++slot) {
    for (const Entry& entry : slots_[slot]) visit(slot, static_cast<uint8_t>(entry.db), entry.counts);
  }
}

KeyTotals KeyCensus::Totals(SlotShare share) const {
  const std::lock_guard lock(mutex_);
  return shares_[static_cast<size_t>(share)].totals;
}

}  // namespace orrery::types
