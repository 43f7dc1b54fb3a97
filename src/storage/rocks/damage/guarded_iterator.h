#pragma once

#include <rocksdb/db.h>
#include <rocksdb/iterator.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "storage/rows/scan_progress.h"

namespace orrery::storage {

/// A RocksDB iterator with a reliable status: if rows cannot be read, the walk ends with an error. It never
/// skips them silently.
///
/// RocksDB 7.8 does not guarantee this. Its code for range deletions forgets errors in two places: where a
/// level goes on to its next file, even if there is no range deletion (facebook/rocksdb#11782), and where a
/// range deletion makes it seek again (facebook/rocksdb#11786). Both are fixed in 8.7.
///
/// An iterator that ignores range deletions runs none of this code, so that is the usual kind here. While the
/// database may have range deletions, such an iterator walks along as a guard and reads the same blocks. It
/// has to pass the rows that a range has deleted, until they are compacted away or known to be deleted.
class GuardedIterator {
 public:
  /// Returns the end of a range without visible rows that contains the key, or null if it knows none.
  using EndOfGap = std::function<const std::string*(const rocksdb::Slice& key)>;

  GuardedIterator() = default;
  /// The bounds in the options must outlive this object. guarded: whether the database may have range
  /// deletions. If this is wrongly false, deleted rows show. The last two arguments may be null.
  GuardedIterator(rocksdb::DB* db, rocksdb::ColumnFamilyHandle* family, const rocksdb::ReadOptions& options,
                  bool guarded, ScanProgress* progress = nullptr, EndOfGap end_of_gap = nullptr);

  void Seek(const rocksdb::Slice& from);
  void Next();
  bool Valid() const { return iterator_->Valid() && guard_status_.ok(); }
  rocksdb::Slice key() const { return iterator_->key(); }
  rocksdb::Slice value() const { return iterator_->value(); }
  rocksdb::Status status() const { return guard_status_.ok() ? iterator_->status() : guard_status_; }

  /// After it has given up because of ReadOptions::max_skippable_internal_keys: how far it has come, and the
  /// guard too. Empty if that is unknown. The iterator is of no further use.
  std::string KeyReached();

  bool is_guarded() const { return guard_ != nullptr; }
  /// The number of rows under range deletions that the last move has passed. RocksDB does not count them.
  uint64_t hidden_rows() const { return hidden_rows_; }
  /// Whether Next would reach `end` after passing at most `rows_max` hidden rows. If not, the caller must
  /// Seek. REQUIRES: is_guarded(), Valid(), and no row is visible between key() and `end`.
  bool IsNear(const rocksdb::Slice& end, uint64_t rows_max);

 private:
  void FollowWithGuard();

  std::unique_ptr<rocksdb::Iterator> iterator_;
  std::unique_ptr<rocksdb::Iterator> guard_;  // null if not needed
  rocksdb::Status guard_status_;
  uint64_t hidden_rows_ = 0;
  ScanProgress* progress_ = nullptr;
  EndOfGap end_of_gap_;
};

}  // namespace orrery::storage
