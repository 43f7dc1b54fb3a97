#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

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

/// Wraps a new cursor over Table::kRows. If rows are expected, status() has the result of CheckWalk at the
/// end of the walk.
class CheckedCursor final : public Cursor {
 public:
  CheckedCursor(std::unique_ptr<Cursor> rows, const std::optional<ExpectedRows>& expected)
      : rows_(std::move(rows)), expected_(expected) {}

  bool Valid() const override { return rows_ != nullptr && rows_->Valid(); }
  void Next() override;
  uint64_t VisitRun(std::string_view end, const Visitor& visit) override;
  std::string_view key() const override { return rows_->key(); }
  std::string_view value() const override { return rows_->value(); }
  Status status() const override;
  const std::optional<std::string>& stop() const override { return rows_ != nullptr ? rows_->stop() : stop_; }

  /// The walk can outlast a commit: close it, and go on with a new cursor at the same key. A closed
  /// cursor is at its end.
  void Close() { rows_.reset(); }
  void GoOnWith(std::unique_ptr<Cursor> rows) { rows_ = std::move(rows); }

 private:
  std::unique_ptr<Cursor> rows_;
  const std::optional<ExpectedRows> expected_;
  RowTotals seen_;
};

/// Like RowStore::ScanPart for Table::kRows, but checked if the observer knows what the walk must find.
/// `observer` may be null. REQUIRES: `prefix` begins with the slot, and `start` with `prefix`.
std::unique_ptr<CheckedCursor> ScanRows(const RowStore& store, const RowObserver* observer, SlotId slot,
                                        std::string_view prefix, std::string_view start,
                                        size_t skips_max = kAllSkips);

}  // namespace orrery::storage
