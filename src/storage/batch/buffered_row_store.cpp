#include "storage/batch/buffered_row_store.h"

#include <algorithm>
#include <utility>

#include "orrery/base/check.h"
#include "orrery/base/marks.h"
#include "storage/batch/merged_cursor.h"

namespace orrery::storage {

Result<std::optional<std::string_view>> BufferedRowStore::View(Table table, std::string_view key) const {
  const uint64_t hash = HashRow(table, key);
  if (!pending_.empty()) {
    if (const PendingBatch::Change* change = pending_.Find(table, key, hash)) {
      if (change->deleted) return std::optional<std::string_view>();
      return std::optional<std::string_view>(change->value);
    }
    if (pending_.DeletedUntil(table, key) != nullptr) return std::optional<std::string_view>();
  }
  return ReadCommitted(table, key, hash);
}

void BufferedRowStore::Put(Table table, std::string_view key, std::string_view value) {
  if (!gaps_.empty()) gaps_.OnPut(table, key);
  pending_.Put(table, key, HashRow(table, key), value);
}

void BufferedRowStore::PutOwned(Table table, std::string_view key, std::string value) {
  if (!gaps_.empty()) gaps_.OnPut(table, key);
  pending_.PutOwned(table, key, HashRow(table, key), std::move(value));
}

void BufferedRowStore::Delete(Table table, std::string_view key) {
  pending_.Delete(table, key, HashRow(table, key));
}

void BufferedRowStore::DeleteOfSize(Table table, std::string_view key, size_t value_bytes) {
  pending_.Delete(table, key, HashRow(table, key), value_bytes);
}

void BufferedRowStore::DeletePrefix(Table table, std::string_view prefix, std::string_view end) {
  pending_.DeletePrefix(table, prefix, end);
}

void BufferedRowStore::RetractIfNeedless(Table table, std::string_view key) {
  const uint64_t hash = HashRow(table, key);
  const PendingBatch::Change* const change = pending_.Find(table, key, hash);
  if (change == nullptr || !change->deleted) return;
  if (change->note != 0 && !ORRERY_MUTATION("noted-deletions-retracted")) return;
  if (pending_.DeletedUntil(table, key) == nullptr && !ORRERY_MUTATION("needed-deletions-retracted")) {
    const auto committed = ReadCommitted(table, key, hash);
    if (!committed.ok() || *committed) return;
  }
  pending_.Retract(table, key, hash);
}

std::unique_ptr<Cursor> BufferedRowStore::ScanPart(Table table, std::string_view prefix,
                                                   std::string_view from, size_t skips_max) const {
  const std::string_view start = std::max(prefix, from);
  if (!pending_.Touches(table)) return ScanCommitted(table, prefix, start, skips_max);
  const auto scan_committed = [this, table, skips_max](std::string_view under, std::string_view at) {
    return ScanCommitted(table, under, at, skips_max);
  };
  return std::make_unique<MergedCursor>(scan_committed, pending_, &gaps_, table, prefix, start, skips_max);
}

Status BufferedRowStore::Commit(Durability durability) {
  if (failure_.ok()) {
    Status written = Write(pending_, durability);
    if (!written.ok()) Fail(written);
  }
  pending_.Clear();
  if (!gaps_.empty()) gaps_.Clear();
  return failure_;
}

void BufferedRowStore::Fail(const Status& cause) {
  if (failure_.ok()) failure_ = cause;
}

std::unique_ptr<Snapshot> BufferedRowStore::TakeSnapshot(std::span<const SlotId> /*slots*/) {
  ORRERY_CHECK(!HasPending());
  return SnapshotCommitted();
}

}  // namespace orrery::storage
