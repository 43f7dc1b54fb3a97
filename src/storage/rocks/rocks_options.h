#pragma once

#include <rocksdb/cache.h>
#include <rocksdb/options.h>
#include <rocksdb/statistics.h>

#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include "orrery/storage/rocks_database.h"

namespace orrery::storage {

/// The prefix filters use this many bytes of a key: slot, database and hash (row_key.h). A walk over the rows
/// of one key skips all files that have none of them. Walks over shorter prefixes do not use the filters.
inline constexpr size_t kFilterPrefixBytes = 9;

/// Whether the table has prefix filters.
bool HasPrefixFilter(Table table);
std::string_view FamilyName(Table table);

/// The sizes of the steps in which a database works. On a small disk they shrink, so that the log, a flush
/// and a compaction fit into the WorkingRoom together.
struct StepSizes {
  /// Measures the disk of options.path.
  explicit StepSizes(const RocksOptions& options);

  /// The steps for at most this much live data, so that the log, dead data and the output of a compaction
  /// stay below twice that. 0: there is no limit.
  StepSizes ForDataOf(uint64_t data_bytes) const;

  uint64_t MemTableBytes(Table table) const;

  uint64_t write_buffer_bytes;  ///< all memtables together
  uint64_t flush_bytes = 0;     ///< the largest memtable
  uint64_t log_bytes = 0;
  uint64_t level_zero_bytes = UINT64_MAX;  ///< this many flushed bytes start a compaction, at the latest
  uint64_t file_bytes = uint64_t{32} << 20;
  uint64_t first_level_bytes = uint64_t{256} << 20;
  uint64_t compaction_bytes = uint64_t{800} << 20;
  uint64_t backlog_bytes = uint64_t{64} << 30;  ///< writes slow down while compactions are this far behind
  /// In bytes per second, at first. A commit of 1 MB would hold up its loop for 60 ms at RocksDB's own rate.
  uint64_t slowed_rate = uint64_t{64} << 20;
  bool compresses = true;
};

/// The options of a family that depend on the sizes, as DB::SetOptions takes them.
std::unordered_map<std::string, std::string> SizeOptions(const StepSizes& sizes, Table table);

rocksdb::DBOptions MakeDbOptions(const RocksOptions& options,
                                 std::shared_ptr<rocksdb::Statistics> statistics);
rocksdb::ColumnFamilyOptions MakeFamilyOptions(const RocksOptions& options, Table table,
                                               const std::shared_ptr<rocksdb::Cache>& block_cache);
/// For a table file outside of the database. It has its own cache.
rocksdb::Options OptionsOfLooseFile(const RocksOptions& options, Table table);

}  // namespace orrery::storage
