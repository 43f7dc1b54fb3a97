#include "orrery/storage/checked_cursor.h"

#include <string>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/storage/row_key.h"
#include "orrery/storage/stored_row.h"
#include "storage/rows/failed_reads.h"

namespace orrery::storage {

Status CheckWalk(const RowTotals& seen, const ExpectedRows& expected) {
  const bool adds_up = seen.rows == expected.rows && seen.digest == expected.digest.value_or(seen.digest);
  if (adds_up || ORRERY_MUTATION("short-walks-believed")) return Status::Ok();
  ORRERY_MARK("walk does not add up");
  if (seen.rows == expected.rows)
    return Status::Corruption("a walk found rows that do not match their digest");
  return Status::Corruption("a walk found " + std::to_string(seen.rows) + " rows instead of " +
                            std::to_string(expected.rows));
}

void CheckedCursor::Next() {
  ++seen_.rows;
  if (expected_ && expected_->digest) seen_.digest += RowHash(key().substr(kSlotPrefixBytes), value());
  rows_->Next();
}

uint64_t CheckedCursor::VisitRun(std::string_view end, const Visitor& visit) {
  const auto visit_and_hash = [this, &visit](std::string_view stored_key, std::string_view bytes) {
    if (!visit(stored_key, bytes)) return false;
    seen_.digest += RowHash(stored_key.substr(kSlotPrefixBytes), bytes);
    return true;
  };
  const uint64_t passed =
      expected_ && expected_->digest ? rows_->VisitRun(end, visit_and_hash) : rows_->VisitRun(end, visit);
  seen_.rows += passed;
  return passed;
}

Status CheckedCursor::status() const {
  Status read = rows_ != nullptr ? rows_->status() : Status::Ok();
  return expected_ && read.ok() && !Valid() && !stop() ? CheckWalk(seen_, *expected_) : read;
}

std::unique_ptr<CheckedCursor> ScanRows(const RowStore& store, const RowObserver* observer, SlotId slot,
                                        std::string_view prefix, std::string_view start, size_t skips_max) {
  if (observer == nullptr)
    return std::make_unique<CheckedCursor>(store.ScanPart(Table::kRows, prefix, start, skips_max),
                                           std::nullopt);
  const auto expected =
      observer->RowsOfWalk(slot, prefix.substr(kSlotPrefixBytes), start.substr(prefix.size()), store);
  if (!expected.ok())
    return std::make_unique<CheckedCursor>(std::make_unique<FailedCursor>(expected.status()), std::nullopt);
  return std::make_unique<CheckedCursor>(store.ScanPart(Table::kRows, prefix, start, skips_max), *expected);
}

}  // namespace orrery::storage
