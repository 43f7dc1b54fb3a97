#pragma once

#include <rocksdb/db.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "orrery/storage/row_store.h"
#include "storage/batch/deleted_ranges.h"
#include "storage/rocks/damage/guarded_iterator.h"
#include "storage/rocks/rocks_instance.h"

namespace orrery::storage {

/// Iterates over committed entries.
///   - snapshot: if null, the cursor shows what is committed when it is created.
///   - deleted_ranges: the cursor skips these ranges, and adds new ones that it finds. If null, it passes all
///     deleted entries one by one. Must outlive the cursor.
///   - skips_max: see RowStore::ScanPart. Without deleted_ranges, the cursor fails after skips_max in a row.
///   - progress: may be null. Must outlive the cursor.
class RocksCursor final : public Cursor {
 public:
  /// REQUIRES: start >= prefix.
  RocksCursor(std::shared_ptr<RocksInstance> instance, Table table, std::string_view prefix,
              std::string_view start, const rocksdb::Snapshot* snapshot, DeletedRanges* deleted_ranges,
              ScanProgress* progress, uint64_t skips_max = kAllSkips);

  bool Valid() const override;
  void Next() override;
  std::string_view key() const override;
  std::string_view value() const override;
  Status status() const override;

 private:
  void Open(uint64_t skips_max);
  void Seek(std::string_view from);
  template <typename Move>
  bool TryMove(std::string_view from, const Move& move);
  bool TryStop(std::string_view from);
  bool ShouldSeek();
  bool HasMetGap() const;
  void NoteGap(std::string_view from);

  const std::shared_ptr<RocksInstance> instance_;
  const Table table_;
  DeletedRanges* const deleted_ranges_;
  ScanProgress* const progress_;
  const std::string prefix_;
  const std::string end_;
  const rocksdb::Slice end_slice_;  // RocksDB keeps its address
  const rocksdb::Snapshot* const snapshot_;
  const uint64_t skips_max_;
  uint64_t skips_ = 0;  // that it has counted
  GuardedIterator iterator_;
  /// Whether each step counts the deleted entries that it passes. This is not needed before the first long
  /// range: RocksDB itself reports that one, at no cost.
  bool counts_ = false;
  bool at_end_ = false;   // it has stopped, or a deleted range covers the rest
  std::string position_;  // the first possible key after the last one
};

/// A RocksDB snapshot of all committed entries.
class RocksSnapshot final : public Snapshot {
 public:
  explicit RocksSnapshot(std::shared_ptr<RocksInstance> instance);
  ~RocksSnapshot() override;

  Result<std::optional<std::string>> Get(Table table, std::string_view key) const override;
  std::unique_ptr<Cursor> Scan(Table table, std::string_view prefix, std::string_view from) const override;

 private:
  const std::shared_ptr<RocksInstance> instance_;
  const rocksdb::Snapshot* const snapshot_;
};

}  // namespace orrery::storage
