#include "storage/rocks/damage/guarded_iterator.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::storage {
namespace {

std::string LastKeyOf(rocksdb::Iterator* iterator) {
  std::string key;
  return iterator->GetProperty("rocksdb.iterator.internal-key", &key).ok() ? key : std::string();
}

}  // namespace

GuardedIterator::GuardedIterator(rocksdb::DB* db, rocksdb::ColumnFamilyHandle* family,
                                 const rocksdb::ReadOptions& options, bool guarded, ScanProgress* progress,
                                 EndOfGap end_of_gap)
    : progress_(progress), end_of_gap_(std::move(end_of_gap)) {
  rocksdb::ReadOptions reliable = options;
  reliable.ignore_range_deletions = true;
  iterator_.reset(db->NewIterator(guarded ? options : reliable, family));
  if (guarded) guard_.reset(db->NewIterator(reliable, family));
}

void GuardedIterator::Seek(const rocksdb::Slice& from) {
  iterator_->Seek(from);
  if (guard_ == nullptr) return;
  guard_->Seek(from);
  FollowWithGuard();
}

void GuardedIterator::Next() {
  if (progress_ != nullptr) progress_->CountRow();
  if (guard_ == nullptr) return iterator_->Next();
  if (guard_->Valid() && guard_->key() == iterator_->key()) guard_->Next();  // unless IsNear has moved it
  iterator_->Next();
  FollowWithGuard();
}

// The guard vouches only for the way that it has come without an error.
std::string GuardedIterator::KeyReached() {
  constexpr size_t kHiddenRowsMax = 4096;
  std::string reached = LastKeyOf(iterator_.get());
  if (guard_ == nullptr || ORRERY_MUTATION("stops-ignore-the-guard")) return reached;
  // If the iterator has found the end, only the guard has given up.
  if (!iterator_->Valid() && iterator_->status().ok()) return LastKeyOf(guard_.get());
  for (size_t rows = 0; rows < kHiddenRowsMax && guard_->Valid() && guard_->key().compare(reached) < 0;
       ++rows)
    guard_->Next();
  if (guard_->Valid()) return std::min(reached, guard_->key().ToString());
  if (guard_->status().IsIncomplete()) return std::min(reached, LastKeyOf(guard_.get()));
  return guard_->status().ok() ? reached : std::string();
}

bool GuardedIterator::IsNear(const rocksdb::Slice& end, uint64_t rows_max) {
  for (uint64_t steps = 0; guard_->Valid() && guard_->key().compare(end) < 0; ++steps) {
    if (steps > rows_max) return false;
    guard_->Next();
  }
  return guard_->status().ok();
}

// Moves the guard to the position of the iterator, or to the end if the iterator has found nothing more.
void GuardedIterator::FollowWithGuard() {
  constexpr uint64_t kRowsPerSeek = 32;
  hidden_rows_ = 0;
  while (iterator_->Valid() || iterator_->status().ok()) {
    if (!guard_->Valid() || (iterator_->Valid() && guard_->key().compare(iterator_->key()) >= 0)) {
      guard_status_ = guard_->status();
      return;
    }
    if (progress_ != nullptr) progress_->CountRow();
    const bool may_seek = ++hidden_rows_ % kRowsPerSeek == 0 && end_of_gap_;
    if (const std::string* const end = may_seek ? end_of_gap_(guard_->key()) : nullptr) {
      // The iterator must seek too. It may have forgotten an error in a block that the guard now skips.
      iterator_->Seek(*end);
      guard_->Seek(*end);
    } else {
      guard_->Next();
    }
  }
}

}  // namespace orrery::storage
