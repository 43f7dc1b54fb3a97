#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <string_view>

#include "orrery/base/status.h"
#include "orrery/storage/lost_range.h"
#include "storage/rocks/damage/rocks_rescue.h"
#include "storage/rocks/rocks_instance.h"

namespace orrery::storage {

/// The compactions that we start ourselves. Each call waits until its work is done, and returns whether it
/// has succeeded.
class ManualCompactor {
 public:
  /// Reads a whole table file and verifies it. This comes before every compaction, because the database would
  /// fail if the compaction read a damaged file.
  using Check = std::function<Status(const TableFile&)>;

  /// The arguments must outlive this object. Any thread may set `stopping` to end the work early.
  ManualCompactor(RocksInstance* instance, const Check* check, std::atomic<bool>* stopping)
      : instance_(*instance), check_(*check), stopping_(*stopping) {}

  /// Compacts the range down to the last level, which drops its deleted entries unless a snapshot needs them.
  bool Compact(const LostRange& range);
  /// Moves oversized files of level 0 to empty levels, one by one, and cuts them into files of the usual
  /// size. RocksDB would compact them all at once, which needs as much room as they take together. Such files
  /// come from earlier releases, which did not adapt to small disks.
  bool SpreadLevelZero(Table table);

 private:
  bool AreSound(const std::function<bool(const TableFile&)>& is_input) const;

  RocksInstance& instance_;
  const Check& check_;
  std::atomic<bool>& stopping_;
};

/// Does what RocksDB otherwise does only at the end of a job: deletes obsolete files, and makes stalled
/// writes check whether they may go on. While a checkpoint is being made, that happens only at its end.
void RouseDatabase(rocksdb::DB* db);

/// About how many bytes the table files have for the keys from `first` (included) to `end` (excluded).
uint64_t StoredBytes(RocksInstance* instance, Table table, std::string_view first, std::string_view end);

}  // namespace orrery::storage
