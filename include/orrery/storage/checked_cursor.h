#pragma once

#include <memory>
#include <string_view>

#include "orrery/base/slot.h"
#include "orrery/base/status.h"
#include "orrery/storage/row_observer.h"
#include "orrery/storage/row_store.h"

namespace orrery::storage {

// The end of a walk proves nothing, because a store may skip rows without an error. So a walk over a whole
// collection or slot must add up to the totals that we keep ourselves (docs/internals/storage.md). These
// cover all stored rows, including expired and hidden ones.

/// Returns kCorruption unless a finished walk has seen the expected rows.
[[nodiscard]] Status CheckWalk(const RowTotals& seen, const ExpectedRows& expected);

/// Wraps a new cursor over Table::kRows. At the end of the walk, status() has the result of CheckWalk.
std::unique_ptr<Cursor> CheckedCursor(std::unique_ptr<Cursor> rows, const ExpectedRows& expected);

/// Like RowStore::Scan for Table::kRows, but checked if the observer knows what the walk must find.
/// `observer` may be null. REQUIRES: `prefix` begins with the slot, and `start` with `prefix`.
std::unique_ptr<Cursor> ScanRows(const RowStore& store, const RowObserver* observer, SlotId slot,
                                 std::string_view prefix, std::string_view start);

}  // namespace orrery::storage
