#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "orrery/storage/row_store.h"

namespace orrery::storage {

/// Ranges of keys that have no committed entries but many deleted ones. RocksDB keeps deleted entries until a
/// compaction, and every walk must pass them one by one. Here, the first walk notes the range, and later
/// walks skip it. The time for a walk over the rest of a queue, or of a set after many SPOPs, then depends
/// only on what is left, not on how much was deleted.
///
/// The owner reports its commits, so that the ranges stay exact. A put splits a range, and a deletion between
/// two ranges joins them. Only keys that begin with a slot are covered, and only if no other shard writes to
/// the slot. A range never extends beyond its slot. Ranges may be forgotten, because later walks find them
/// again. Used on one thread.
class DeletedRanges {
 public:
  /// At this number, all ranges are forgotten.
  static constexpr size_t kRangesMax = 32 * 1024;
  /// After this many splits, a range only shrinks. Otherwise, each row that is appended to a new stream or
  /// list would leave a useless range behind.
  static constexpr int kSplitsMax = 64;
  /// Passing this many deleted entries takes as long as a seek that skips them.
  static constexpr uint64_t kWorthNoting = 32;

  /// Whether this table's deleted ranges are tracked.
  static bool Covers(Table table) {
    return table == Table::kRows || table == Table::kExpiry || table == Table::kIndex;
  }

  /// Whether a walk over this prefix stays within one slot. Other walks may pass keys that other shards
  /// write.
  static bool IsOfOneSlot(std::string_view prefix) { return prefix.size() >= kSlotBytes; }

  /// Notes that there are no committed entries from `from` (included) to `to` (excluded; empty: the end of
  /// the table). Ends the range at the end of the slot of `from`. REQUIRES: Covers(table).
  void Note(Table table, std::string_view from, std::string_view to);
  /// The end of the range that contains the key, or nullptr if there is none. Valid until the next change.
  const std::string* EndOf(Table table, std::string_view key) const;

  /// The owner calls these two for every key that it has committed.
  void OnPut(Table table, std::string_view key);
  void OnDelete(Table table, std::string_view key);
  void Clear();

  bool empty() const { return count_ == 0; }
  size_t size() const { return count_; }

 private:
  static constexpr size_t kSlotBytes = 2;

  struct Range {
    std::string end;
    int splits = 0;            ///< of the ranges that this one comes from
    bool follows_put = false;  ///< whether it is the part after the key that split it
  };
  /// The ranges in one slot of a table, by their first key. They neither overlap nor touch.
  using Ranges = std::map<std::string, Range, std::less<>>;

  /// Returns nullptr if there are no ranges in the key's slot.
  const Ranges* Find(Table table, std::string_view key) const;
  Ranges* Find(Table table, std::string_view key) {
    return const_cast<Ranges*>(std::as_const(*this).Find(table, key));
  }

  std::unordered_map<uint32_t, Ranges> slots_;
  size_t count_ = 0;
};

}  // namespace orrery::storage
