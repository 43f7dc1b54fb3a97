#pragma once

#include <rocksdb/cache.h>
#include <rocksdb/statistics.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "orrery/storage/rocks_database.h"
#include "storage/rocks/damage/rocks_rescue.h"
#include "storage/rocks/damage/rocks_scrubber.h"
#include "storage/rocks/disk_readers.h"
#include "storage/rocks/rocks_instance.h"
#include "storage/rocks/space/range_deletion_cleaner.h"
#include "storage/rocks/space/space_reclaimer.h"
#include "storage/rocks/work_thread.h"

namespace orrery::storage {

/// A shard's counters for Properties(). Written by the shard's thread, read by any thread.
struct alignas(64) ShardCounters {
  std::atomic<uint64_t> commits = 0;
  std::atomic<uint64_t> failed_commits = 0;

  /// Cheaper than an atomic addition. REQUIRES: only one thread writes the counter.
  static void Add(std::atomic<uint64_t>* counter, uint64_t n = 1) {
    counter->store(counter->load(std::memory_order_relaxed) + n, std::memory_order_relaxed);
  }
};

/// The part that a RocksDatabase and its stores share: the instance and the background threads. Usable on any
/// thread.
class RocksEngine {
 public:
  static Result<std::unique_ptr<RocksEngine>> Open(const RocksOptions& options);

  const std::shared_ptr<RocksInstance>& instance() const { return instance_; }

  /// Syncs the instance on the syncer's thread.
  void SyncSoon(std::function<void(Status)> done) { syncer_->Request(std::move(done)); }

  DiskReaders& readers() { return *readers_; }
  const RocksRescue& rescue() const { return rescue_; }
  RocksScrubber& scrubber() { return *scrubber_; }
  SpaceReclaimer& reclaimer() { return *reclaimer_; }
  void SetShortOfRoom(bool is_short) { is_short_of_room_ = is_short; }
  void LimitBlockCache(size_t bytes);

  std::shared_ptr<ShardCounters> AddShard();
  std::map<std::string, uint64_t> Properties() const;
  void AddShardNumbers(std::map<std::string, uint64_t>* out) const;

 private:
  explicit RocksEngine(const RocksOptions& options);
  Result<std::shared_ptr<RocksInstance>> OpenInstance() const;
  Result<std::shared_ptr<RocksInstance>> OpenWithRescue();
  void StartCompactors();
  std::vector<TableFile> ListFiles() const;
  /// Like CheckTableFile, but returns Ok if a compaction has replaced the file meanwhile.
  Status CheckFile(const TableFile& file) const;
  bool IsLive(const TableFile& file) const;
  void OnDamagedFile(const TableFile& file, const Status& status);

  RocksOptions options_;  // constant after the constructor
  RocksRescue rescue_;
  const std::shared_ptr<rocksdb::Cache> block_cache_;
  const std::shared_ptr<rocksdb::Statistics> statistics_;

  std::shared_ptr<RocksInstance> instance_;  // constant after Open
  mutable std::mutex shards_mutex_;
  std::vector<std::shared_ptr<ShardCounters>> shards_;
  std::atomic<bool> is_short_of_room_ = false;

  // Last, because their threads use the members above.
  std::unique_ptr<WorkThread> syncer_;
  std::unique_ptr<RocksScrubber> scrubber_;
  std::unique_ptr<DiskReaders> readers_;
  std::unique_ptr<CompactionPauser> pauser_;  // outlives the next two, which may wait for it
  std::unique_ptr<RangeDeletionCleaner> cleaner_;
  std::unique_ptr<SpaceReclaimer> reclaimer_;
};

}  // namespace orrery::storage
