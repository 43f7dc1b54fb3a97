#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "orrery/base/slot.h"
#include "orrery/base/status.h"
#include "orrery/causality/event.h"
#include "orrery/causality/row.h"
#include "orrery/storage/row_store.h"

namespace orrery::storage {

/// A row as it is in the store, with its part of the slot's digest. A row that does not exist is empty and
/// has the hash 0.
struct StoredRow {
  void Clear() {
    row.cells.clear();
    hash = 0;
  }
  /// Frees the cells. The replica must then read the row again.
  void Drop() {
    if (!row.empty()) dropped_bytes = std::max<size_t>(std::exchange(row, {}).PayloadBytes(), 1);
  }

  causality::Row row;
  uint64_t hash = 0;
  size_t dropped_bytes = 0;  ///< not 0 after Drop, if the row exists
};

/// A row before and after an event.
struct RowUpdate {
  StoredRow before;
  causality::Row after;
};

/// Counts each row with the larger of its two states.
inline size_t PayloadBytesOf(std::span<const RowUpdate> rows) {
  size_t bytes = 0;
  for (const RowUpdate& row : rows)
    bytes += std::max({row.before.row.PayloadBytes(), row.before.dropped_bytes, row.after.PayloadBytes()});
  return bytes;
}

/// Takes the changes of a large event a batch at a time, so that they need not all be in memory.
class ChangeSink {
 public:
  explicit ChangeSink(size_t batch_size) : batch_size_(batch_size) {}
  virtual ~ChangeSink() = default;

  size_t batch_size() const { return batch_size_; }
  /// rows: one for each change. May take breaks.
  virtual void Take(std::span<const causality::RowChange> changes, std::span<const RowUpdate> rows) = 0;

 private:
  size_t batch_size_;
};

/// Whether the memory of a change is small enough to be kept for the next command.
inline bool IsWorthReusing(const std::string& row_key, const causality::Row& before,
                           const causality::Row& after) {
  constexpr size_t kBytesMax = 1024;
  const auto is_small = [](const causality::Row& row) {
    const auto is_short = [](const causality::Cell& cell) { return cell.payload.capacity() <= kBytesMax; };
    return row.cells.capacity() <= 4 && std::ranges::all_of(row.cells, is_short);
  };
  return row_key.capacity() <= kBytesMax && is_small(before) && is_small(after);
}

/// The same for the changes of an event, with one update for each.
inline bool AreWorthReusing(const std::vector<causality::RowChange>& changes,
                            const std::vector<RowUpdate>& updates) {
  constexpr size_t kRowsMax = 4;
  const auto is_small = [](const causality::RowChange& change, const RowUpdate& update) {
    return IsWorthReusing(change.row_key, update.before.row, update.after);
  };
  return updates.capacity() <= kRowsMax && std::ranges::equal(changes, updates, is_small);
}

/// A row's part of the slot's digest. The digest is the sum over all rows, so a change takes one subtraction
/// and one addition, and the order of changes does not matter.
uint64_t RowHash(std::string_view row_key, std::string_view bytes);

/// row_key: without the slot. Fails with kCorruption if the bytes are not a row.
[[nodiscard]] Status DecodeStoredRow(std::string_view row_key, std::string_view bytes, StoredRow* stored);
/// Reads a row, including pending changes. Reuses the memory of *stored.
[[nodiscard]] Status ReadStoredRow(const RowStore& store, SlotId slot, std::string_view row_key,
                                   StoredRow* stored);

}  // namespace orrery::storage
