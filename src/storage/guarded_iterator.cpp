#include "storage/guarded_iterator.h"

namespace orrery::storage {

GuardedIterator::GuardedIterator(rocksdb::DB* db, rocksdb::ColumnFamilyHandle* family,
                                 const rocksdb::ReadOptions& options, bool guarded)
    : iterator_(db->NewIterator(options, family)) {
  if (!guarded) return;
  rocksdb::ReadOptions of_guard = options;
  of_guard.ignore_range_deletions = true;
  guard_.reset(db->NewIterator(of_guard, family));
}

void GuardedIterator::Seek(const rocksdb::Slice& from) {
  iterator_->Seek(from);
  if (guard_ == nullptr) return;
  guard_->Seek(from);
  FollowWithGuard();
}

void GuardedIterator::Next() {
  if (guard_ == nullptr) return iterator_->Next();
  if (guard_->Valid() && guard_->key() == iterator_->key()) guard_->Next();  // unless IsNear has moved it
  iterator_->Next();
  FollowWithGuard();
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
  hidden_rows_ = 0;
  if (!iterator_->Valid() && !iterator_->status().ok()) return;
  while (guard_->Valid() && (!iterator_->Valid() || guard_->key().compare(iterator_->key()) < 0)) {
    guard_->Next();
    ++hidden_rows_;
  }
  guard_status_ = guard_->status();
}

}  // namespace orrery::storage
