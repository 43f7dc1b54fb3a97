#pragma once

#include <absl/container/btree_set.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/packed_strings.h"
#include "orrery/base/prefetch.h"
#include "orrery/base/slot.h"
#include "orrery/storage/row_key.h"
#include "storage/resident/entry.h"
#include "storage/resident/entry_table.h"
#include "storage/resident/ranked_entry.h"
#include "storage/resident/slot_bits.h"

namespace orrery::storage::resident {

/// The tables whose entries stay in memory. All their keys begin with a slot.
inline constexpr std::array kResidentTables = {Table::kRows, Table::kCounts, Table::kExpiry, Table::kIndex};

constexpr bool IsResident(Table table) {
  return std::ranges::contains(kResidentTables, table);
}

/// The entries of one table and slot, sorted by key, and what is known about the gaps between them. It has
/// every entry with a value. It has other entries only where they mark the end of a gap.
struct Order {
  using Wanted = WantedKey<uint32_t>;
  /// REQUIRES: all keys begin with the order's slot.
  using ByKey = ByRankAndKey<RankedEntry, uint32_t>;
  using Tree = absl::btree_set<RankedEntry, ByKey>;
  using Position = Tree::iterator;

  /// The first entry that is not less. Fast if that is the last position used, or one beside it.
  Position Seek(std::string_view key);
  /// Whether last_used is that position, perhaps after a step.
  bool StepTo(const Wanted& wanted);
  Gap& GapBefore(Position at) { return at == entries.begin() ? first_gap : (*std::prev(at))->gap; }

  Tree entries;
  Position last_used = entries.end();  ///< every change of `entries` must set it
  Gap first_gap = Gap::kUnknown;
  Table table = Table::kRows;
};

/// In a checkpoint, a long value counts as several entries.
inline size_t WeightOf(size_t value_bytes) {
  constexpr size_t kBytesPerEntry = 8192;
  return 1 + value_bytes / kBytesPerEntry;
}
inline size_t WeightOf(const Entry& entry) {
  return WeightOf(entry.state() == Entry::State::kPresent ? entry.value_size() : 0);
}

/// Selects dirty entries.
struct Due {
  std::optional<uint64_t> before_record = std::nullopt;
  std::optional<Table> table = std::nullopt;
  size_t count_max = SIZE_MAX;  ///< see WeightOf

  bool IsOldEnough(uint32_t dirty_since) const {
    return !before_record || static_cast<int32_t>(dirty_since - static_cast<uint32_t>(*before_record)) < 0;
  }
  bool Covers(Table other) const { return !table || table == other; }
};

/// All entries that one loop has in memory. It reads and writes no disk.
///
/// A dirty entry is in its slot's list, in the order of `dirty_since`. All other entries are in one list,
/// from which MakeRoom takes the oldest that was not used lately (CLOCK: Corbató, "A Paging Experiment with
/// the Multics System").
///
/// A new entry of a complete order may be *late*: it joins the order only when that is needed, or when the
/// entry becomes clean. This saves several cache misses, and short-lived keys never join.
class Entries {
 public:
  Entries() : orders_(kSlotCount), dirty_(kSlotCount), late_(kSlotCount) {}
  ~Entries();
  Entries(const Entries&) = delete;
  Entries& operator=(const Entries&) = delete;

  const EntryTable& table() const { return table_; }
  /// hash: HashEntry(table, key), here and below.
  Entry* Find(Table table, std::string_view key, uint64_t hash) {
    Entry* const entry = table_.Find(table, key, hash);
    return has_doomed() && entry != nullptr && RetireIfDoomed(entry) ? nullptr : entry;
  }
  Order& OrderOf(Table table, SlotId slot);
  /// True only if all gaps of the order are empty, so that a key without an entry does not exist.
  bool IsComplete(Table table, SlotId slot) const { return complete_[NumberOf(table)].Has(slot); }
  /// A value that memory does not keep counts as large.
  bool HasHadLargeEntry(SlotId slot) const { return had_large_.Has(slot); }
  /// Says that the disk has no keys of this table and slot. Ignored if the order has entries.
  void NoteEmpty(Table table, SlotId slot);
  /// Says that each key of this table and slot has an entry with its value. REQUIRES: no cursor is open.
  void NoteComplete(Table table, SlotId slot);
  /// The entry that was read last, or null. It is pinned, because a view outlives the calls of cursors.
  Entry* viewed() const { return viewed_; }
  void set_viewed(Entry* entry) { viewed_ = entry; }
  /// Changes whenever positions in an order become invalid.
  uint64_t version() const { return version_; }
  size_t bytes() const { return clean_bytes_ + dirty_bytes_; }
  size_t dirty_bytes() const { return dirty_bytes_; }
  /// How many entries MakeRoom has taken so far.
  uint64_t evictions() const { return evictions_; }

  /// Makes a clean entry that is in no order, in the state kUnknown. REQUIRES: the key has none.
  Entry* Add(Table table, std::string_view key, uint64_t hash, size_t value_bytes);
  Entry* FindOrAdd(Table table, std::string_view key, uint64_t hash, size_t value_bytes) {
    Entry* const known = Find(table, key, hash);
    return known != nullptr ? known : Add(table, key, hash, value_bytes);
  }
  Entry* FindOrAdd(Table table, std::string_view key, size_t value_bytes) {
    return FindOrAdd(table, key, HashEntry(table, key), value_bytes);
  }
  /// Puts the entry into its order, if it is not there. Returns what was known of its gap.
  Gap AddToOrder(Entry* entry);
  /// The same, if the caller has found the entry that comes next. REQUIRES: !entry->is_ordered.
  Order::Position AddToOrder(Entry* entry, Order* order, Order::Position next);
  /// Whether NoteLate may take the place of AddToOrder. Not while a cursor is open.
  bool MayBeLate(const Entry& entry) const {
    return !entry.is_ordered && !entry.is_dirty && pins_.size() == 1 &&
           IsComplete(entry.table(), LeadingSlot(entry.key()));
  }
  /// REQUIRES: the entry has just become dirty.
  void NoteLate(const Entry& entry);
  /// Takes an entry out of its order unless one of its two gaps is known and the other is not. Frees it if
  /// it is clean. Returns the position of the next entry. REQUIRES: its state is kAbsent or kPassed.
  Order::Position DropIfNeedless(Order* order, Order::Position at);
  /// The same for an entry that is ordered. Late entries stay late.
  void DropIfNeedless(const Entry& entry);

  /// REQUIRES: the entry is ordered or late.
  void SetValue(Entry* entry, std::string_view value);
  void ClearValue(Entry* entry, Entry::State state);

  /// REQUIRES: !entry->is_dirty.
  void MarkDirty(Entry* entry, uint64_t record);
  void MarkClean(Entry* entry);
  const SlotBits& dirty_slots() const { return dirty_slots_; }
  /// Replaces *found with the slot's entries that are due, sorted by table and key. Returns the weight of the
  /// entries that it has looked at, at most due.count_max.
  size_t CollectDirty(SlotId slot, const Due& due, std::vector<Entry*>* found);
  /// For a slot that is likely to get a new key.
  void PrefetchDirtyList(SlotId slot) const {
    PrefetchBytes(&dirty_[slot], sizeof(Link));
    PrefetchBytes(&late_[slot], 1);
  }
  void PrefetchFindOrder(SlotId slot) const { PrefetchBytes(&orders_[slot], 1); }
  /// Prefetches what a put or deletion changes besides the key's entry. Call this once that has arrived.
  void PrefetchForChanging(Table table, std::string_view key, uint64_t hash) const;
  /// For a sweep that has come to this slot: prefetches the oldest dirty entries of the next ones.
  void PrefetchDirtyAfter(size_t slot) const;

  /// Frees the entry, even if it is dirty.
  void Forget(Entry* entry);
  /// All keys that begin with the prefix and sort before `end` (empty: all). Returns nothing if there are
  /// more than keys_max, or if the disk may have others.
  std::optional<PackedStrings> AllKeysOf(Table table, std::string_view prefix, std::string_view end,
                                         size_t keys_max);
  /// Forgets the entries whose keys begin with the prefix and sort before `end` (empty: all). The gaps around
  /// them become one, as if these keys had been deleted. If there are more than freed_max, they are *doomed*:
  /// they cannot be found, but keep their memory until FreeDoomed or MakeRoom.
  void ForgetRange(Table table, std::string_view prefix, std::string_view end, size_t freed_max);
  bool has_doomed() const { return !doomed_.empty(); }
  void FreeDoomed(size_t count_max);
  /// Frees doomed and clean entries until all take at most this much memory, or no more can be freed.
  void MakeRoom(size_t bytes_max);
  /// MakeRoom spares the entry to which *pin points at the time.
  void Pin(Entry* const* pin) { pins_.push_back(pin); }
  void Unpin(Entry* const* pin) { std::erase(pins_, pin); }
  /// Frees all entries, and forgets all about gaps.
  void Clear();

 private:
  static constexpr size_t kOrders = kResidentTables.size();

  using Orders = std::array<Order, kOrders>;

  static size_t NumberOf(Table table) {
    return table == Table::kRows ? 0 : 1 + static_cast<size_t>(table) - static_cast<size_t>(Table::kCounts);
  }
  Order& OrderWithoutLateEntries(Table table, SlotId slot);
  void OrderLateEntries(SlotId slot);
  void OrderIfLate(Entry* entry);
  size_t& BytesOf(const Entry& entry) { return entry.is_dirty ? dirty_bytes_ : clean_bytes_; }
  Order::Position TakeOutOfOrder(Order* order, Order::Position at);
  void DoomWithTree(Order* order, Order::Position first, Order::Position last);
  void RefillDoomed();
  void Retire(Entry* entry);
  void PrefetchNextOfQueue(const Order& order, Order::Position gone, bool is_at_front) const;
  void PrefetchForRetiring(const Entry& entry) const;
  bool RetireIfDoomed(Entry* entry);
  void Free(Entry* entry);
  bool IsPinned(const Entry* entry) const;

  EntryTable table_;
  // By slot.
  std::vector<std::unique_ptr<Orders>> orders_;
  std::vector<Link> dirty_;
  std::vector<uint8_t> late_;  // so many entries at the end of the dirty list may be late

  SlotBits dirty_slots_;
  std::array<SlotBits, kOrders> complete_;
  Entry* viewed_ = nullptr;
  // A doomed entry is in no order. Until it is retired, it is still in the table and in a list, and its
  // is_ordered is true.
  std::deque<Entry*> doomed_;
  std::vector<Order::Tree> doomed_trees_;  // more of them; empty if doomed_ is
  SlotBits may_have_doomed_;
  SlotBits had_large_;
  Link clean_;
  size_t clean_bytes_ = 0;
  size_t dirty_bytes_ = 0;
  uint64_t version_ = 0;
  uint64_t evictions_ = 0;
  std::vector<Entry* const*> pins_{&viewed_};
};

}  // namespace orrery::storage::resident
