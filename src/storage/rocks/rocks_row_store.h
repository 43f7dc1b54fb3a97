#pragma once

#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <unordered_map>

#include "orrery/storage/rocks_database.h"
#include "storage/batch/buffered_row_store.h"
#include "storage/batch/deleted_ranges.h"
#include "storage/rocks/rocks_engine.h"
#include "storage/rows/scan_progress.h"

namespace orrery::storage {

/// The row store of one shard in a RocksDatabase. It adds known deleted ranges to the shared
/// database. Owned by the shard and used on its loop's thread.
class RocksRowStore final : public BufferedRowStore {
 public:
  RocksRowStore(RocksEngine* engine, RowStoreOptions options);
  ~RocksRowStore() override;

  void SyncSoon(std::function<void(Status)> done) override;
  void ReadSoon(std::vector<DiskRead>&& reads, ReadsDone done) override;
  void ForgetCachedRows() override;
  bool IsBehind() const override { return instance_->AreFlushesBehind(); }

 protected:
  Result<std::optional<std::string_view>> ReadCommitted(Table table, std::string_view key,
                                                        uint64_t hash) const override;
  std::unique_ptr<Cursor> ScanCommitted(Table table, std::string_view prefix, std::string_view start,
                                        size_t skips_max) const override;
  std::unique_ptr<Snapshot> SnapshotCommitted() const override;
  Status Write(const PendingBatch& batch, Durability durability) override;

 private:
  class Mailbox;

  void ForgetLastRead() const;

  void ClearGathered(size_t value_bytes);
  Status GatherDeletedPrefixes(const PendingBatch& batch);
  Status GatherDeletedPrefix(Table table, std::string_view prefix, std::string_view end);
  void GatherChanges(const PendingBatch& batch);
  uint64_t GuessValueBytes(const PendingBatch::Change& deletion);
  Status WriteGathered(Durability durability);
  void UpdateGaps(const PendingBatch& batch);
  Status FinishSync(uint64_t commits, const Status& outcome);

  RocksEngine* const engine_;
  const std::shared_ptr<Mailbox> mailbox_;  // null if syncs run on the caller's thread
  const std::shared_ptr<ShardCounters> counters_;
  const std::shared_ptr<RocksInstance> instance_;
  mutable DeletedRanges deleted_ranges_;
  mutable ScanProgress scan_progress_;
  mutable std::optional<rocksdb::PinnableSlice> last_read_{std::in_place};
  /// The sizes of large values that were read lately, by HashRow. They may be too large for a ResidentStore
  /// to know.
  mutable std::unordered_map<uint64_t, size_t> large_reads_;
  rocksdb::WriteBatch gathered_;
  DeadBytes::Batch gathered_dead_;
  bool gathered_large_ = false;  ///< gathered_ has memory for a batch with large values
  uint64_t commits_ = 0;
  uint64_t synced_commits_ = 0;
  /// Running syncs and reads hold weak references to this, to find out whether the store still exists.
  std::shared_ptr<RocksRowStore*> self_;
};

}  // namespace orrery::storage
