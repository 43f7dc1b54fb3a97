#pragma once

#include <rocksdb/memtablerep.h>

#include <atomic>
#include <cstddef>
#include <memory>
#include <mutex>
#include <string_view>
#include <utility>

namespace orrery::storage {

/// The buckets of a memtable. They may outlive it.
struct MemTableBuckets;

/// The buckets of a table's newest memtable, which is normally the one that RocksDB writes to. Usable
/// on any thread.
class LatestBuckets {
 public:
  void Set(std::shared_ptr<const MemTableBuckets> buckets) {
    const std::lock_guard lock(mutex_);
    buckets_ = std::move(buckets);
  }
  std::shared_ptr<const MemTableBuckets> Get() const {
    const std::lock_guard lock(mutex_);
    return buckets_;
  }

 private:
  mutable std::mutex mutex_;  // guards buckets_
  std::shared_ptr<const MemTableBuckets> buckets_;
};

/// The number of snapshots of a database. While there are any, memtables keep all versions of a key. Usable
/// on any thread.
class SnapshotCount {
 public:
  /// Call this before taking a snapshot.
  void Add() { count_.fetch_add(1, std::memory_order_acq_rel); }
  /// Call this after releasing a snapshot.
  void Remove() { count_.fetch_sub(1, std::memory_order_acq_rel); }
  bool none() const { return count_.load(std::memory_order_acquire) == 0; }

 private:
  std::atomic<size_t> count_{0};
};

/// These prefetch the memory that writing a key will touch, for callers that are about to write a batch. Call
/// PrefetchBucket for all keys first. Once their buckets have arrived, call PrefetchFirstEntry.
void PrefetchBucket(const MemTableBuckets& buckets, std::string_view key);
void PrefetchFirstEntry(const MemTableBuckets& buckets, std::string_view key);

/// Creates memtables for tables whose keys begin with a slot. They consist of sorted buckets instead of a
/// single skip list.
///
/// A row's key begins with the slot, the database and a hash (row_key.h). These are evenly distributed, so
/// the first bytes of a key select a bucket with only a few entries. The buckets are in the order of these
/// bytes, so a walk from bucket to bucket visits the keys in order. Inserting is as fast as in a hash table,
/// and walking as fast as in a list. With RocksDB's own skip list, each written row costs some twenty
/// comparisons and cache misses, which is most of the cost of a commit. Each bucket is a skip list, too,
/// because all rows of a large collection are in the same one.
///
/// The table must use the default, bytewise comparator.
/// One thread may write at a time (allow_concurrent_memtable_write = false). Any thread may read at any time.
/// If `latest` is given, it gets the buckets of each new memtable.
///
/// If `snapshots` is given, memtables drop old versions: when a new version of a key is written, the old one
/// is removed and its memory reused, unless there is a snapshot or a walk over the memtable. Rows that are
/// overwritten again and again then neither fill memtables nor are written to table files each time. This is
/// correct only under the following conditions, which hold if each slot has one thread (see RowStore):
///   - Reads and walks need correct results only for slots that no other thread writes to meanwhile. They may
///     miss keys of other slots.
///   - Keys that do not begin with a slot, such as those of journals, are read only by walks.
///   - Neither merge operators nor SingleDelete are used.
///   - flush_verify_memtable_count is false, because RocksDB finds fewer entries in a memtable than
///     it has written.
std::shared_ptr<rocksdb::MemTableRepFactory> NewSlotMemTableFactory(
    size_t write_buffer_bytes, std::shared_ptr<LatestBuckets> latest = nullptr,
    std::shared_ptr<const SnapshotCount> snapshots = nullptr);

}  // namespace orrery::storage
