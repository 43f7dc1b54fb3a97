#include "orrery/storage/checked_cursor.h"

#include <string>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/storage/row_key.h"
#include "orrery/storage/stored_row.h"
#include "storage/rows/failed_reads.h"

namespace orrery::storage {
namespace {

class AddingCursor final : public Cursor {
 public:
  AddingCursor(std::unique_ptr<Cursor> rows, const ExpectedRows& expected)
      : rows_(std::move(rows)), expected_(expected) {}

  bool Valid() const override { return rows_->Valid(); }
  void Next() override {
    ++seen_.rows;
    if (expected_.digest) seen_.digest += RowHash(key().substr(kSlotPrefixBytes), value());
    rows_->Next();
  }
  std::string_view key() const override { return rows_->key(); }
  std::string_view value() const override { return rows_->value(); }
  Status status() const override {
    Status read = rows_->status();
    return read.ok() && !Valid() ? CheckWalk(seen_, expected_) : read;
  }

 private:
  const std::unique_ptr<Cursor> rows_;
  const ExpectedRows expected_;
  RowTotals seen_;
};

}  // namespace

Status CheckWalk(const RowTotals& seen, const ExpectedRows& expected) {
  const bool adds_up = seen.rows == expected.rows && seen.digest == expected.digest.value_or(seen.digest);
  if (adds_up || ORRERY_MUTATION("short-walks-believed")) return Status::Ok();
  ORRERY_MARK("walk does not add up");
  if (seen.rows == expected.rows)
    return Status::Corruption("a walk found rows that do not match their digest");
  return Status::Corruption("a walk found " + std::to_string(seen.rows) + " rows instead of " +
                            std::to_string(expected.rows));
}

std::unique_ptr<Cursor> CheckedCursor(std::unique_ptr<Cursor> rows, const ExpectedRows& expected) {
  return std::make_unique<AddingCursor>(std::move(rows), expected);
}

std::unique_ptr<Cursor> ScanRows(const RowStore& store, const RowObserver* observer, SlotId slot,
                                 std::string_view prefix, std::string_view start) {
  if (observer == nullptr) return store.Scan(Table::kRows, prefix, start);
  const auto expected =
      observer->RowsOfWalk(slot, prefix.substr(kSlotPrefixBytes), start.substr(prefix.size()), store);
  if (!expected.ok()) return std::make_unique<FailedCursor>(expected.status());
  auto rows = store.Scan(Table::kRows, prefix, start);
  return *expected ? CheckedCursor(std::move(rows), **expected) : std::move(rows);
}

}  // namespace orrery::storage
