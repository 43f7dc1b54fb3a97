#include "storage/rocks/damage/guarded_iterator.h"

#include <utility>

namespace orrery::storage {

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

std::string GuardedIterator::KeyReached() const {
  std::string key;
  return iterator_->GetProperty("rocksdb.iterator.internal-key", &key).ok() ? key : std::string();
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
