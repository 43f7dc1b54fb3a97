#pragma once

#include <absl/container/btree_set.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/slot.h"
#include "storage/resident/entry.h"
#include "storage/resident/entry_table.h"
#include "storage/scan_progress.h"

namespace orrery::storage::resident {

/// Whether the table's entries stay in memory. All keys of these tables begin with a slot.
constexpr bool IsResident(Table table) {
  return table == Table::kRows || table == Table::kCounts || table == Table::kExpiry ||
         table == Table::kIndex;
}
/// REQUIRES: the key begins with a slot.
inline SlotId SlotOfKey(std::string_view key) {
  return static_cast<SlotId>(static_cast<uint8_t>(key[0]) << 8 | static_cast<uint8_t>(key[1]));
}

/// The entries of one table and slot, sorted by key, and what is known about the gaps between them. It has
/// every entry with a value. It has other entries only where they mark the end of a gap.
struct Order {
  struct ByKey {
    using is_transparent = void;
    bool operator()(const Entry* a, const Entry* b) const { return a->key() < b->key(); }
    bool operator()(const Entry* a, std::string_view b) const { return a->key() < b; }
    bool operator()(std::string_view a, const Entry* b) const { return a < b->key(); }
  };
  using Position = absl::btree_set<Entry*, ByKey>::iterator;

  Gap& GapBefore(Position at) { return at == entries.begin() ? first_gap : (*std::prev(at))->gap; }

  absl::btree_set<Entry*, ByKey> entries;
  Gap first_gap = Gap::kUnknown;
};

/// All entries that one loop has in memory. It reads and writes no disk.
///
/// A dirty entry is in its slot's list, in the order of `dirty_since`. All other entries are in one list,
/// from which MakeRoom takes the oldest that was not used lately (CLOCK: Corbató, "A Paging Experiment with
/// the Multics System").
class Entries {
 public:
  Entries() : slots_(kSlotCount) {}
  ~Entries();
  Entries(const Entries&) = delete;
  Entries& operator=(const Entries&) = delete;

  const EntryTable& table() const { return table_; }
  Order& OrderOf(Table table, SlotId slot);
  /// Changes whenever positions in an order become invalid.
  uint64_t version() const { return version_; }
  size_t bytes() const { return clean_bytes_ + dirty_bytes_; }
  size_t dirty_bytes() const { return dirty_bytes_; }

  /// Makes a clean entry that is in no order, in the state kUnknown. REQUIRES: the key has none.
  Entry* Add(Table table, std::string_view key, uint64_t hash, size_t value_bytes);
  /// Puts the entry into its order, if it is not there. Returns what was known of its gap.
  Gap AddToOrder(Entry* entry);
  /// The same, if the caller has found the entry that comes next. REQUIRES: !entry->is_ordered.
  Order::Position AddToOrder(Entry* entry, Order* order, Order::Position next);
  /// Takes an entry out of its order unless one of its two gaps is known and the other is not. Frees it if
  /// it is clean. Returns the position of the next entry. REQUIRES: its state is kAbsent or kPassed.
  Order::Position DropIfNeedless(Order* order, Order::Position at);

  /// REQUIRES: entry->is_ordered.
  void SetValue(Entry* entry, std::string_view value);
  void ClearValue(Entry* entry, Entry::State state);

  /// Returns whether it is the slot's first dirty entry of this record. REQUIRES: !entry->is_dirty.
  bool MarkDirty(Entry* entry, uint64_t record);
  void MarkClean(Entry* entry);
  /// Calls visit(Entry*) for the slot's dirty entries, oldest first, until it returns false. It may mark the
  /// entry as clean.
  template <typename Visit>
  void VisitDirty(SlotId slot, const Visit& visit) {
    if (slots_[slot] == nullptr) return;
    const Link* const head = &slots_[slot]->dirty;
    for (Link* at = head->next; at != head;) {
      auto* const entry = static_cast<Entry*>(at);
      at = at->next;
      if (!visit(entry)) return;
    }
  }

  /// Frees the entry, even if it is dirty.
  void Forget(Entry* entry);
  /// All keys that begin with the prefix and sort before `end` (empty: all). Returns nothing if there are
  /// more than keys_max, or if the disk may have others.
  std::optional<std::vector<std::string>> AllKeysOf(Table table, std::string_view prefix,
                                                    std::string_view end, size_t keys_max);
  /// Frees the entries whose keys begin with the prefix and sort before `end` (empty: all). The gaps around
  /// them become one, as if these keys had been deleted.
  void ForgetRange(Table table, std::string_view prefix, std::string_view end, ScanProgress* progress);
  /// Frees clean entries until they take at most this much memory, or only pinned ones are left.
  void MakeRoom(size_t clean_bytes_max);
  /// MakeRoom spares the entry to which *pin points at the time.
  void Pin(Entry* const* pin) { pins_.push_back(pin); }
  void Unpin(Entry* const* pin) { std::erase(pins_, pin); }
  /// Frees all entries, and forgets all about gaps.
  void Clear();

 private:
  struct OfSlot {
    Link dirty;
    uint64_t last_record = UINT64_MAX;  // of its newest dirty entry
    std::array<Order, 4> orders;
  };

  OfSlot& Of(SlotId slot);
  size_t& BytesOf(const Entry& entry) { return entry.is_dirty ? dirty_bytes_ : clean_bytes_; }
  Order::Position TakeOutOfOrder(Order* order, Order::Position at);
  void Free(Entry* entry);
  bool IsPinned(const Entry* entry) const;

  EntryTable table_;
  std::vector<std::unique_ptr<OfSlot>> slots_;
  Link clean_;
  size_t clean_bytes_ = 0;
  size_t dirty_bytes_ = 0;
  uint64_t version_ = 0;
  std::vector<Entry* const*> pins_;
};

}  // namespace orrery::storage::resident
