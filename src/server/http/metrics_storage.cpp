#include "server/health/backup_record.h"
#include "server/http/metrics_page.h"

namespace orrery::server {
namespace {

struct StoreFigure {
  std::string_view field;  ///< of INFO rocksdb
  std::string_view name;
  std::string_view help;
  double per_unit = 1;
};

constexpr StoreFigure kStoreFigures[] = {
    {"row_cache_bytes", "orrery_row_cache_bytes", "Memory for rows."},
    {"row_cache_hits", "orrery_row_cache_hits_total", "Rows found in memory."},
    {"row_cache_misses", "orrery_row_cache_misses_total", "Rows looked up in RocksDB."},
    {"sst_bytes", "orrery_rocksdb_table_bytes", "The size of the table files."},
    {"wal_bytes", "orrery_rocksdb_log_bytes", "The size of the write-ahead log."},
    {"memtable_bytes", "orrery_rocksdb_memtable_bytes", "Memory for recent writes."},
    {"block_cache_bytes", "orrery_rocksdb_block_cache_bytes", "Memory for file blocks."},
    {"block_cache_hits", "orrery_rocksdb_block_cache_hits_total", "Blocks found in memory."},
    {"block_cache_misses", "orrery_rocksdb_block_cache_misses_total", "Blocks read from files."},
    {"commits", "orrery_rocksdb_commits_total", "Batches written."},
    {"wal_syncs", "orrery_rocksdb_syncs_total", "Syncs of the write-ahead log."},
    {"compactions_running", "orrery_rocksdb_compactions", "Compactions that run now."},
    {"compaction_pending_bytes", "orrery_rocksdb_compaction_pending_bytes", "What is left to compact."},
    {"write_stall_us", "orrery_rocksdb_stall_seconds_total", "Time that writes waited for compactions.", 1e6},
    {"background_errors", "orrery_rocksdb_background_errors_total", "Failed flushes and compactions."},
    {"scrub_damaged_files", "orrery_rocksdb_damaged_files_total",
     "Files that the regular check found damaged."},
};

void WriteKeyMetrics(const ServerState& server, const ActivityFacts& activity, Exposition* out) {
  const auto write = [&](std::string_view name, std::string_view help, types::SlotShare share, auto figure) {
    const types::KeyTotals totals = CountKeysOfNode(server, share);
    out->Begin(name, help);
    for (size_t db = 0; db < std::max<size_t>(totals.databases.size(), 1); ++db) {
      const types::KeyCounts counts =
          db < totals.databases.size() ? totals.databases[db] : types::KeyCounts{};
      if (db == 0 || counts.keys > 0) out->Sample({{"db", std::to_string(db)}}, counts.*figure);
    }
  };
  write("orrery_keys", "Keys that this node coordinates. The sum over all nodes counts each key once.",
        types::SlotShare::kCoordinated, &types::KeyCounts::keys);
  write("orrery_keys_expiring", "Those with an expiry time.", types::SlotShare::kCoordinated,
        &types::KeyCounts::expires);
  write("orrery_keys_stored", "Keys of which this node has a copy.", types::SlotShare::kStored,
        &types::KeyCounts::keys);
  out->Single("orrery_keys_expired_total", "Keys that have expired.", activity.keyspace.expired);
  out->Single("orrery_keys_evicted_total", "Keys that were evicted.", activity.evicted_keys);
  out->Single("orrery_keyspace_hits_total", "Lookups that found their key.", activity.keyspace.hits);
  out->Single("orrery_keyspace_misses_total", "Lookups that did not find their key.",
              activity.keyspace.misses);
}

// These are about the whole cluster, so all nodes report the same.
void WriteBackupMetrics(const BackupRecord& record, Exposition* out) {
  out->Single("orrery_backup_time_seconds",
              "When the last verified backup began, in Unix time; 0 without one.",
              record.latest.started_ms / 1000);
  out->Single("orrery_backup_keys", "The keys in that backup.", record.latest.keys);
  out->Single("orrery_backup_bytes", "Its size.", record.latest.bytes);
  out->Single("orrery_backup_failed", "1 if the last attempt at a backup has failed.", !record.error.empty());
}

}  // namespace

void WriteStorageMetrics(const ServerState& server, const NodeTotals& totals, Exposition* out) {
  const NodeAccess& node = server.workers.front()->node();
  WriteKeyMetrics(server, totals.activity, out);
  WriteBackupMetrics(ReadBackupRecord(*node.Health()->catalog), out);
  out->Single("orrery_backup_interval_seconds", "The setting backup-interval.",
              server.config->Get()->backup_interval_s);
  const DiskFacts disk = node.DiskSpace();
  out->Single("orrery_disk_size_bytes", "The size of the data's file system.", disk.total_bytes);
  out->Single("orrery_disk_free_bytes", "Its free space.", disk.free_bytes);
  out->Single("orrery_disk_reserve_bytes", "The free space below which data may not grow.",
              disk.reserve_bytes);
  out->Single("orrery_writes_held", "1 while writes wait for slow disks.", disk.holds_writes);
  out->Single("orrery_disk_failed", "1 if the disk refuses writes.", totals.facts.writes_stopped);
  std::map<std::string, uint64_t> numbers = node.StoreCounters();
  numbers.insert(totals.files.store.begin(), totals.files.store.end());  // keeps those that are there
  for (const StoreFigure& row : kStoreFigures) {
    const auto found = numbers.find(std::string(row.field));
    if (found != numbers.end())
      out->Single(row.name, row.help, static_cast<double>(found->second) / row.per_unit);
  }
}

}  // namespace orrery::server
