#include "storage/rocks/rocks_row_store.h"

#include <rocksdb/perf_level.h>

#include <algorithm>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "storage/rocks/rocks_cursor.h"
#include "storage/rocks/rocks_status.h"
#include "storage/rocks/space/rocks_compaction.h"

namespace orrery::storage {
namespace {

// If a deleted prefix has at most this many keys, each key is deleted separately. This takes a millisecond or
// two. Otherwise, the prefix becomes a range deletion, which slows down all walks (GuardedIterator) until it
// is compacted away.
constexpr size_t kSingleDeletionsMax = 1024;
// The same for the first keys of a prefix. Streams are trimmed all the time, by up to 10,000 entries.
constexpr size_t kSingleTrimmedKeysMax = 16 * 1024;
// Finding the keys also reads their values.
constexpr size_t kSingleDeletionsBytesMax = size_t{4} << 20;
constexpr size_t kLargeBatchBytes = size_t{1} << 20;
constexpr size_t kLargeReadBytes = 4096;
constexpr size_t kLargeReadsMax = 4096;

}  // namespace

/// Takes tasks from other threads to the store's loop. Their work may outlive both the store and the loop, so
/// the store closes its mailbox when it is destroyed.
class RocksRowStore::Mailbox {
 public:
  using Task = std::function<void()>;
  explicit Mailbox(std::function<void(Task)> post) : post_(std::move(post)) {}

  void Post(Task task) {
    const std::lock_guard lock(mutex_);
    if (post_) post_(std::move(task));
  }
  void Close() {
    const std::lock_guard lock(mutex_);
    post_ = nullptr;
  }

 private:
  std::mutex mutex_;
  std::function<void(Task)> post_;
};

RocksRowStore::RocksRowStore(RocksEngine* engine, RowStoreOptions options)
    : engine_(engine),
      mailbox_(options.post ? std::make_shared<Mailbox>(std::move(options.post)) : nullptr),
      counters_(engine->AddShard()),
      instance_(engine->instance()),
      scan_progress_(std::move(options.on_scan_progress)),
      self_(std::make_shared<RocksRowStore*>(this)) {}

RocksRowStore::~RocksRowStore() {
  if (mailbox_ != nullptr) mailbox_->Close();
  ForgetLastRead();
}

Result<std::optional<std::string_view>> RocksRowStore::ReadCommitted(Table table, std::string_view key,
                                                                     uint64_t hash) const {
  ForgetLastRead();
  const rocksdb::Status read =
      instance_->db().Get(rocksdb::ReadOptions(), instance_->family(table), ToSlice(key), &*last_read_);
  if (!read.ok() && !read.IsNotFound()) {
    instance_->NoteRead(read);
    return FromRead(read, "read");
  }
  std::optional<std::string_view> value;
  if (read.ok()) value = ToView(*last_read_);
  if (value && value->size() >= kLargeReadBytes) {
    if (large_reads_.size() >= kLargeReadsMax) large_reads_.clear();
    large_reads_[hash] = value->size();
  }
  return value;
}

// Reset() would keep the memory of a large value.
void RocksRowStore::ForgetLastRead() const {
  last_read_->size() >= kLargeBatchBytes ? void(last_read_.emplace()) : last_read_->Reset();
}

std::unique_ptr<Cursor> RocksRowStore::ScanCommitted(Table table, std::string_view prefix,
                                                     std::string_view start, size_t skips_max) const {
  return std::make_unique<RocksCursor>(instance_, table, prefix, start, nullptr, &deleted_ranges_,
                                       &scan_progress_, skips_max);
}

std::unique_ptr<Snapshot> RocksRowStore::SnapshotCommitted() const {
  return std::make_unique<RocksSnapshot>(instance_);
}

Status RocksRowStore::Write(const PendingBatch& batch, Durability durability) {
  ForgetLastRead();  // the next read may be far off
  if (instance_->has_failed()) return instance_->failure();
  if (batch.empty() && durability == Durability::kMemory) return Status::Ok();
  ClearGathered(batch.value_bytes());
  gathered_dead_.Clear();
  Status outcome = GatherDeletedPrefixes(batch);
  if (outcome.ok()) {
    GatherChanges(batch);
    outcome = WriteGathered(durability);
  }
  if (!outcome.ok()) {
    ShardCounters::Add(&counters_->failed_commits);
    ForgetCachedRows();  // it is unknown how much of the batch was written
    return outcome;
  }
  ShardCounters::Add(&counters_->commits);
  instance_->dead_bytes().Add(gathered_dead_);
  UpdateGaps(batch);
  if (gathered_large_) ClearGathered(0);
  return Status::Ok();
}

// For a batch with large values, allocates all the memory at once, and does not keep it afterwards.
void RocksRowStore::ClearGathered(size_t value_bytes) {
  const bool was_large = gathered_large_;
  gathered_large_ = value_bytes >= kLargeBatchBytes;
  if (!gathered_large_ && !was_large) return gathered_.Clear();
  gathered_ = rocksdb::WriteBatch(gathered_large_ ? value_bytes + kLargeBatchBytes / 16 : 0);
}

Status RocksRowStore::GatherDeletedPrefixes(const PendingBatch& batch) {
  for (size_t i = 0; i < kTableCount; ++i) {
    const auto table = static_cast<Table>(i);
    for (const auto& [prefix, end] : batch.deleted_prefixes(table)) {
      Status gathered = GatherDeletedPrefix(table, prefix, end);
      if (!gathered.ok()) return gathered;
    }
  }
  return Status::Ok();
}

Status RocksRowStore::GatherDeletedPrefix(Table table, std::string_view prefix, std::string_view end) {
  rocksdb::ColumnFamilyHandle* const family = instance_->family(table);
  const size_t keys_max = end.starts_with(prefix) ? kSingleTrimmedKeysMax : kSingleDeletionsMax;
  // The journals of slots are deleted at every start. A range deletion would make walks slow from
  // the beginning.
  const bool has_no_limit = end.empty() || table == Table::kSlots;
  gathered_.SetSavePoint();
  // A cursor without stops would pass all deleted keys that follow the range.
  constexpr uint64_t kSkipsAtOnce = 4096;
  std::optional<RocksCursor> cursor;
  const auto open = [&](const std::string& from) {
    cursor.emplace(instance_, table, prefix, from, nullptr, &deleted_ranges_, &scan_progress_, kSkipsAtOnce);
  };
  const auto has_more = [&] {
    while (cursor->stop() && (end.empty() || *cursor->stop() < end)) open(std::string(*cursor->stop()));
    return cursor->Valid() && (end.empty() || cursor->key() < end);
  };
  open(std::string(prefix));
  // Overlapping range deletions are slow in RocksDB, so each trim of a stream begins after the last one.
  const std::string begin(has_more() ? cursor->key() : prefix);
  for (size_t keys = 0, bytes = 0; has_more(); cursor->Next(), ++keys) {
    if (!has_no_limit && (keys == keys_max || bytes > kSingleDeletionsBytesMax)) break;
    bytes += cursor->value().size();
    gathered_.Delete(family, ToSlice(cursor->key())).PermitUncheckedError();  // has no size limit
    gathered_dead_.Add(table, cursor->key(), cursor->value().size());
  }
  Status walked = cursor->status();
  if ((walked.ok() && !has_more()) || end.empty()) {
    gathered_.PopSavePoint().PermitUncheckedError();
    return walked;
  }
  // There are too many keys, or some cannot be read. A slot with unreadable rows must still be deletable, and
  // a range deletion reads nothing.
  gathered_.RollbackToSavePoint().PermitUncheckedError();
  uint64_t in_memory = 0;  // any part of the memtables may be in the range
  instance_->db().GetIntProperty(family, rocksdb::DB::Properties::kCurSizeAllMemTables, &in_memory);
  gathered_dead_.Add(table, begin, StoredBytes(instance_.get(), table, begin, end) + in_memory);
  return FromRocks(gathered_.DeleteRange(family, ToSlice(begin), ToSlice(end)), "delete a range");
}

void RocksRowStore::GatherChanges(const PendingBatch& batch) {
  batch.ForEachChange([&](const PendingBatch::Change& change) {
    rocksdb::ColumnFamilyHandle* const family = instance_->family(change.table);
    // Adding to a batch without a size limit cannot fail.
    if (change.deleted) {
      gathered_.Delete(family, ToSlice(change.key)).PermitUncheckedError();
      gathered_dead_.Add(change.table, change.key, GuessValueBytes(change));
    } else {
      gathered_.Put(family, ToSlice(change.key), ToSlice(change.value)).PermitUncheckedError();
    }
  });
}

// Rows are read before they are deleted, so their size is usually known. Derived entries are tiny.
uint64_t RocksRowStore::GuessValueBytes(const PendingBatch::Change& deletion) {
  constexpr uint64_t kUsualBytes = 256;
  if (deletion.deleted_bytes > 0) return deletion.deleted_bytes;
  if (deletion.table != Table::kRows) return deletion.table == Table::kHints ? kUsualBytes : 0;
  const auto large = large_reads_.extract(deletion.hash);
  return large ? large.mapped() : kUsualBytes;
}

Status RocksRowStore::WriteGathered(Durability durability) {
  const bool sync = durability == Durability::kDisk;
  if (gathered_.Count() == 0) {
    if (!sync || commits_ == synced_commits_) return Status::Ok();
    Status synced = instance_->SyncWal();
    if (synced.ok()) synced_commits_ = commits_;
    return synced;
  }
  rocksdb::SetPerfLevel(rocksdb::PerfLevel::kDisable);  // counters are on by default
  Status written = instance_->Write(sync, &gathered_);
  if (!written.ok()) return written;
  ++commits_;
  if (sync) synced_commits_ = commits_;  // a sync of the log includes all earlier commits
  return Status::Ok();
}

// A deleted prefix has no committed entries, whether its keys were deleted one by one or as a range.
void RocksRowStore::UpdateGaps(const PendingBatch& batch) {
  for (const Table table : {Table::kRows, Table::kExpiry, Table::kIndex}) {
    for (const auto& [prefix, end] : batch.deleted_prefixes(table)) deleted_ranges_.Note(table, prefix, end);
  }
  if (deleted_ranges_.empty()) return;
  batch.ForEachChange([&](const PendingBatch::Change& change) {
    if (!DeletedRanges::Covers(change.table)) return;
    change.deleted ? deleted_ranges_.OnDelete(change.table, change.key)
                   : deleted_ranges_.OnPut(change.table, change.key);
  });
}

void RocksRowStore::ForgetCachedRows() {
  ForgetLastRead();
  deleted_ranges_.Clear();
}

void RocksRowStore::ReadSoon(std::vector<DiskRead>&& reads, ReadsDone done) {
  if (mailbox_ == nullptr || engine_->readers().AreCheap(reads)) return done(std::move(reads));
  engine_->readers().Request(
      std::move(reads), [mailbox = mailbox_, self = std::weak_ptr(self_), done = std::move(done)](
                            std::vector<DiskRead> results, std::shared_ptr<ReadRoom::Claim> claim) mutable {
        mailbox->Post(
            [self, done = std::move(done), results = std::move(results), claim = std::move(claim)]() mutable {
              if (!self.expired()) done(std::move(results));
            });
      });
}

void RocksRowStore::SyncSoon(std::function<void(Status)> done) {
  if (!failure().ok() || commits_ == synced_commits_) return done(failure());
  const uint64_t commits = commits_;
  if (mailbox_ == nullptr) return done(FinishSync(commits, instance_->SyncWal()));
  engine_->SyncSoon([mailbox = mailbox_, self = std::weak_ptr(self_), commits,
                     done = std::move(done)](const Status& outcome) {
    mailbox->Post([self, commits, done, outcome] {
      if (const auto store = self.lock()) done((*store)->FinishSync(commits, outcome));
    });
  });
}

Status RocksRowStore::FinishSync(uint64_t commits, const Status& outcome) {
  if (outcome.ok() && failure().ok()) {
    synced_commits_ = std::max(synced_commits_, commits);
    return Status::Ok();
  }
  if (failure().ok()) Fail(outcome);
  return failure();
}

}  // namespace orrery::storage
