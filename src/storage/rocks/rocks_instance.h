#pragma once

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/statistics.h>
#include <rocksdb/write_batch.h>

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "orrery/storage/rocks_database.h"
#include "storage/rocks/insert_hint.h"
#include "storage/rocks/log/flush_pacer.h"
#include "storage/rocks/log/log_files.h"
#include "storage/rocks/rocks_options.h"
#include "storage/rocks/rocks_status.h"
#include "storage/rocks/space/compaction_guard.h"
#include "storage/rocks/space/dead_bytes.h"
#include "storage/rocks/space/journal_cleaner.h"

namespace orrery::storage {

/// The column families of a database. The last one is RocksDB's default family, which is not used.
std::vector<rocksdb::ColumnFamilyDescriptor> MakeFamilies(const RocksOptions& options,
                                                          const std::shared_ptr<rocksdb::Cache>& block_cache);

/// One opening of the database, from DB::Open to DB::Close. All users share it, and the database is closed
/// when the last one releases it. Usable on any thread.
///
/// After the first failed write or sync, the instance has failed for good. DB::Resume in RocksDB 7.8 cannot
/// reliably repair it: the log's writer remembers its error, and Resume begins a new log only if a memtable
/// happens to have entries. Another write to the old log would abort the process in builds with assertions,
/// such as Debian's.
class RocksInstance {
 public:
  static Result<std::shared_ptr<RocksInstance>> Open(const RocksOptions& options,
                                                     const std::shared_ptr<rocksdb::Cache>& block_cache,
                                                     const std::shared_ptr<rocksdb::Statistics>& statistics);
  /// Syncs all commits and closes the database.
  ~RocksInstance();
  RocksInstance(const RocksInstance&) = delete;
  RocksInstance& operator=(const RocksInstance&) = delete;

  rocksdb::DB& db() { return *db_; }
  rocksdb::ColumnFamilyHandle* family(Table table) const { return families_[static_cast<size_t>(table)]; }

  /// Writes the whole batch atomically.
  Status Write(bool sync, rocksdb::WriteBatch* batch);
  /// See RowStore::IsBehind.
  bool AreFlushesBehind() const;
  /// Makes all commits so far durable. Waits for the disk.
  Status SyncWal();
  /// See RocksDatabase.
  bool IsDiskBehind();
  uint64_t sync_count() const { return logs_->sync_count(); }
  /// Fails with kFull while flushes wait.
  Status Flush();
  /// See RocksDatabase.
  Status Checkpoint(const std::string& path);

  /// As of the opening.
  const StepSizes& sizes() const { return sizes_; }
  /// Makes flushes and compactions work in these steps from now on. Waits for the disk. REQUIRES: flushes do
  /// not wait.
  void Resize(const StepSizes& sizes);
  DeadBytes& dead_bytes() { return dead_bytes_; }
  CompactionGuard& compaction_guard() { return *compaction_guard_; }

  /// Whether the disk had no room for a flush when the database was opened. All commits then stay in the log
  /// and in memory. This way, the database can still be read, and can take the deletions that make room.
  bool flushes_wait() const { return flushes_wait_; }
  /// Flushes if that fits on the disk now, and returns whether it did. REQUIRES: flushes_wait().
  bool TryResumeFlushes();

  /// Whether the database may have range deletions that are not compacted away yet. True after every opening,
  /// until RangeDeletionCleaner has checked.
  bool may_have_range_deletions() const { return none_among_first_ != range_deletions_begun_; }
  /// These two must enclose every write of range deletions. Write calls them.
  void BeginRangeDeletion() {
    insert_hint_->Pause();
    ++range_deletions_begun_;
  }
  void EndRangeDeletion() {
    ++range_deletions_written_;
    insert_hint_->Resume();
  }
  /// The number of such writes that have ended since the database was opened.
  uint64_t range_deletions_written() const { return range_deletions_written_; }
  /// Notes that none are left from before the opening, nor of the first `count` written since.
  void NoteNoneAmongFirst(uint64_t count) { none_among_first_ = count; }

  /// Call this with the status of every failed read. The first corruption runs the task of OnCorruption().
  void NoteRead(const rocksdb::Status& status) {
    if (IsDamagedRead(status) && !corruption_told_.exchange(true) && on_corruption_) on_corruption_();
  }
  /// Sets the task for the first corruption. Call this before any reads.
  void OnCorruption(std::function<void()> task) { on_corruption_ = std::move(task); }

  bool has_failed() const { return has_failed_.load(std::memory_order_acquire); }
  /// The error that Write and SyncWal return since the first failure; Ok before.
  Status failure() const;

 private:
  explicit RocksInstance(const RocksOptions& options);
  void DropEmptyJournal();
  uint64_t BytesToFlush();
  Status FailWith(Status cause);

  // Constant after Open.
  const StepSizes sizes_;
  const std::shared_ptr<CompactionGuard> compaction_guard_;
  const std::shared_ptr<InsertHint> insert_hint_ = std::make_shared<InsertHint>();
  const std::shared_ptr<JournalCleaner> journal_cleaner_ = std::make_shared<JournalCleaner>();
  const std::shared_ptr<FlushPacer> flush_pacer_ = std::make_shared<FlushPacer>();
  std::unique_ptr<LogFiles> logs_;
  std::unique_ptr<rocksdb::DB> db_;
  std::array<rocksdb::ColumnFamilyHandle*, kTableCount> families_{};
  std::vector<rocksdb::ColumnFamilyHandle*> all_families_;  // with RocksDB's unused default family

  std::atomic<uint64_t> range_deletions_begun_ = 0;
  std::atomic<uint64_t> range_deletions_written_ = 0;
  DeadBytes dead_bytes_;
  std::atomic<bool> flushes_wait_;
  std::atomic<uint64_t> none_among_first_ = UINT64_MAX;
  std::function<void()> on_corruption_;
  std::atomic<bool> corruption_told_ = false;
  std::atomic<bool> has_failed_ = false;
  mutable std::mutex failure_mutex_;  // guards failure_
  Status failure_;
};

}  // namespace orrery::storage
