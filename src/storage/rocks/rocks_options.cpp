#include "storage/rocks/rocks_options.h"

#include <rocksdb/convenience.h>
#include <rocksdb/env.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/slice_transform.h>
#include <rocksdb/table.h>
#include <rocksdb/utilities/table_properties_collectors.h>
#include <rocksdb/write_buffer_manager.h>

#include <algorithm>
#include <vector>

#include "orrery/base/check.h"
#include "orrery/storage/disk_space.h"
#include "storage/rocks/large_entries.h"
#include "storage/rocks/rocks_logger.h"
#include "storage/rocks/space/journal_cleaner.h"

namespace orrery::storage {
namespace {

constexpr size_t kMegabyte = size_t{1} << 20;

bool IsQueueLike(Table table) {
  return table == Table::kHints || table == Table::kExpiry || table == Table::kIndex;
}

// Zstandard would make the files smaller, but takes a quarter of the time of a read that misses the caches.
std::string CompressionOf(const StepSizes& sizes, Table table) {
  const std::vector<rocksdb::CompressionType> supported = rocksdb::GetSupportedCompressions();
  // The journal's records are hardly ever read, and soon deleted.
  if (sizes.compresses && table != Table::kJournal) {
    if (std::ranges::contains(supported, rocksdb::kLZ4Compression)) return "kLZ4Compression";
    if (std::ranges::contains(supported, rocksdb::kSnappyCompression)) return "kSnappyCompression";
  }
  return "kNoCompression";
}

rocksdb::BlockBasedTableOptions MakeBlockOptions(const std::shared_ptr<rocksdb::Cache>& block_cache) {
  rocksdb::BlockBasedTableOptions block;
  block.block_cache = block_cache;
  block.format_version = 5;
  block.checksum = rocksdb::kXXH3;
  // Rows are small, so blocks are small, too. Each has a hash index, so that reading one row needs no search.
  block.block_size = 4096;
  block.data_block_index_type = rocksdb::BlockBasedTableOptions::kDataBlockBinaryAndHash;
  block.flush_block_policy_factory = NewBlockPerLargeEntry();
  block.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  block.whole_key_filtering = true;
  block.optimize_filters_for_memory = true;
  // Indexes and filters are partitioned and use the block cache, so memory does not grow with the
  // number of rows.
  block.cache_index_and_filter_blocks = true;
  block.cache_index_and_filter_blocks_with_high_priority = true;
  block.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  block.partition_filters = true;
  block.metadata_cache_options.top_level_index_pinning = rocksdb::PinningTier::kAll;
  block.metadata_cache_options.partition_pinning = rocksdb::PinningTier::kFlushedAndSimilar;
  return block;
}

}  // namespace

bool HasPrefixFilter(Table table) {
  return table == Table::kRows || table == Table::kCounts || table == Table::kIndex;
}

std::string_view FamilyName(Table table) {
  switch (table) {
    case Table::kRows:
      return "rows";
    case Table::kSlots:
      return "slots";
    case Table::kHints:
      return "hints";
    case Table::kNode:
      return "node";
    case Table::kCounts:
      return "counts";
    case Table::kExpiry:
      return "expiry";
    case Table::kIndex:
      return "index";
    case Table::kJournal:
      return "journal";
  }
  ORRERY_CHECK(false);
  return {};
}

StepSizes::StepSizes(const RocksOptions& options) : write_buffer_bytes(options.write_buffer_bytes) {
  // Every few flushes rewrite the first level, so it must not be much larger than they are.
  first_level_bytes = std::clamp(2 * write_buffer_bytes, uint64_t{16} * kMegabyte, first_level_bytes);
  if (const std::optional<DiskSpace> disk = MeasureDisk(options.path)) {
    const uint64_t room = std::max<uint64_t>(WorkingRoom(disk->total, write_buffer_bytes), 8 * kMegabyte);
    write_buffer_bytes = std::min(write_buffer_bytes, room / 8);
    file_bytes = std::min(file_bytes, room / 32);
    first_level_bytes = std::min(first_level_bytes, room / 4);
    compaction_bytes = std::min(compaction_bytes, room / 2);
  }
  flush_bytes = write_buffer_bytes / 2;
  log_bytes = 2 * write_buffer_bytes;
}

// The log gets most of the room: the larger a flush is, the less often compactions rewrite the data.
// tests/bench/eviction measures the result.
StepSizes StepSizes::ForDataOf(uint64_t data_bytes) const {
  if (data_bytes == 0) return *this;
  const auto percent = [&](uint64_t share) {
    return std::max<uint64_t>(data_bytes / 100 * share, kMegabyte);
  };
  StepSizes sizes = *this;
  sizes.log_bytes = std::min(log_bytes, percent(52));
  sizes.flush_bytes = std::min(flush_bytes, percent(32));
  sizes.level_zero_bytes = percent(32);
  sizes.file_bytes = std::min(file_bytes, percent(6));
  sizes.first_level_bytes = std::min(first_level_bytes, percent(12));
  sizes.compaction_bytes = std::min(compaction_bytes, percent(36));
  sizes.backlog_bytes = std::min(backlog_bytes, percent(160));
  sizes.slowed_rate = std::clamp<uint64_t>(percent(16), 16 * kMegabyte, slowed_rate);
  // A small cache would save little space, and rewrites its files all the time.
  sizes.compresses = sizes.log_bytes == log_bytes;
  return sizes;
}

uint64_t StepSizes::MemTableBytes(Table table) const {
  const uint64_t share = table == Table::kRows ? 2 : table == Table::kJournal ? 4 : 8;
  return std::max<uint64_t>(std::min(write_buffer_bytes / share, flush_bytes), kMegabyte);
}

std::unordered_map<std::string, std::string> SizeOptions(const StepSizes& sizes, Table table) {
  using std::to_string;
  const uint64_t memtable_bytes = sizes.MemTableBytes(table);
  const uint64_t flushes = std::max<uint64_t>(sizes.level_zero_bytes / memtable_bytes, 1);
  // The journal's records are soon deleted. The later a compaction comes, the fewer it copies.
  const uint64_t compacted_files = std::min<uint64_t>(flushes, table == Table::kJournal ? 8 : 4);
  // A stalled write stalls a whole loop, including its heartbeats. It is better to let reads become slower
  // first, as far as the room allows.
  const uint64_t slowing_files = std::min<uint64_t>(flushes * (table == Table::kRows ? 2 : 4), 24);
  // Only the number of files counts for the journal. RocksDB adds two average records to a file's size for
  // each deletion, and records differ a thousandfold.
  const uint64_t first_level_bytes = table == Table::kJournal ? uint64_t{1} << 40 : sizes.first_level_bytes;
  return {{"write_buffer_size", to_string(memtable_bytes)},
          {"arena_block_size", to_string(std::min<uint64_t>(memtable_bytes / 8, kMegabyte))},
          {"target_file_size_base", to_string(sizes.file_bytes)},
          {"max_bytes_for_level_base", to_string(first_level_bytes)},
          {"max_compaction_bytes", to_string(sizes.compaction_bytes)},
          {"soft_pending_compaction_bytes_limit", to_string(sizes.backlog_bytes)},
          {"level0_file_num_compaction_trigger", to_string(compacted_files)},
          {"level0_slowdown_writes_trigger", to_string(slowing_files)},
          {"level0_stop_writes_trigger", to_string(2 * slowing_files - 1)},
          {"compression", CompressionOf(sizes, table)}};
}

rocksdb::DBOptions MakeDbOptions(const RocksOptions& options,
                                 std::shared_ptr<rocksdb::Statistics> statistics) {
  const StepSizes sizes(options);
  rocksdb::DBOptions db;
  db.create_if_missing = true;
  db.create_missing_column_families = true;
  db.statistics = std::move(statistics);

  // After a power failure, the log may have holes after its last sync, because pages reach the disk in any
  // order. Replay stops at the first hole; everything that was synced comes before it. Refusing to open would
  // be wrong, because appendfsync everysec accepts this loss. Skipping a hole would apply events without
  // their predecessors.
  db.wal_recovery_mode = rocksdb::WALRecoveryMode::kPointInTimeRecovery;
  // Overwriting the same rows again and again does not fill a memtable, but makes the log grow, which the
  // next start must read. At this size, memtables are flushed and the log is truncated.
  db.max_total_wal_size = sizes.log_bytes;
  db.delayed_write_rate = sizes.slowed_rate;
  db.wal_bytes_per_sync = kMegabyte;  // leaves little to write for the sync once a second
  db.bytes_per_sync = kMegabyte;
  db.compaction_readahead_size = kMegabyte / 4;  // otherwise each block takes a system call
  // For larger writes, the kernel takes large runs of pages. A virtual machine has often given those back to
  // its host, and a flush then takes twice as long.
  db.writable_file_max_buffer_size = kMegabyte / 16;
  db.max_manifest_file_size = 16 * kMegabyte;  // by default, it may outgrow a small cache
  db.write_buffer_manager = std::make_shared<rocksdb::WriteBufferManager>(sizes.write_buffer_bytes);
  db.allow_fallocate = false;  // each new log and table file would take its full size at once

  // Measured with tests/bench/storage_bench: with one batch per turn, a second write queue does not help.
  db.enable_pipelined_write = false;
  db.avoid_unnecessary_blocking_io = true;  // a loop that releases a cursor must not delete files
  db.max_background_jobs = options.background_jobs;
  db.max_open_files = options.max_open_files;
  // By default, RocksDB's cache of open files has 64 parts. Each would have room for only a few files.
  if (options.max_open_files < 1024) db.table_cache_numshardbits = 2;

  db.info_log_level = rocksdb::InfoLogLevel::WARN_LEVEL;
  db.info_log = MakeRocksLogger(options.log);
  db.stats_dump_period_sec = 0;
  db.stats_persist_period_sec = 0;
  return db;
}

rocksdb::ColumnFamilyOptions MakeFamilyOptions(const RocksOptions& options, Table table,
                                               const std::shared_ptr<rocksdb::Cache>& block_cache) {
  rocksdb::ColumnFamilyOptions family;
  const rocksdb::Status sized =
      rocksdb::GetColumnFamilyOptionsFromMap(rocksdb::ConfigOptions(), rocksdb::ColumnFamilyOptions(),
                                             SizeOptions(StepSizes(options), table), &family);
  ORRERY_CHECK(sized.ok());
  family.table_factory.reset(rocksdb::NewBlockBasedTableFactory(MakeBlockOptions(block_cache)));
  family.level_compaction_dynamic_level_bytes = true;
  family.max_write_buffer_number = 4;
  family.table_properties_collector_factories.push_back(NewGapsBeforeLargeEntries());

  if (HasPrefixFilter(table)) {
    family.prefix_extractor.reset(rocksdb::NewFixedPrefixTransform(kFilterPrefixBytes));
  }
  if (table != Table::kJournal && table != Table::kSlots && table != Table::kExpiry) {
    family.memtable_whole_key_filtering = true;
    family.memtable_prefix_bloom_size_ratio = 0.02;
  }
  // In these tables, entries are often deleted in the order in which they were written. Files with many
  // deletions are compacted early, so that walks need not step over them all.
  if (IsQueueLike(table)) {
    family.table_properties_collector_factories.push_back(
        rocksdb::NewCompactOnDeletionCollectorFactory(/*sliding_window_size=*/8192, /*deletion_trigger=*/4096,
                                                      /*deletion_ratio=*/0.5));
  }
  if (table == Table::kJournal) JournalCleaner::Prepare(&family);
  return family;
}

rocksdb::Options OptionsOfLooseFile(const RocksOptions& options, Table table) {
  rocksdb::Options loose(rocksdb::DBOptions(),
                         MakeFamilyOptions(options, table, rocksdb::NewLRUCache(size_t{1} << 20)));
  if (options.env != nullptr) loose.env = options.env;
  return loose;
}

}  // namespace orrery::storage
