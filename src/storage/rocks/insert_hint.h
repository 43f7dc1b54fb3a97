#pragma once

#include <rocksdb/slice_transform.h>

#include <atomic>

namespace orrery::storage {

/// Makes a memtable begin its search for a key at the previous key that it got. A checkpoint writes ascending
/// keys, so a few comparisons then find the place instead of dozens. RocksDB keeps such a hint for each
/// "prefix", and here all keys have the same one.
///
/// Before version 9.2, RocksDB also uses the hint for range deletions, which corrupts the memtable
/// (facebook/rocksdb#12558). So the hint must pause while any range deletion is written, or replayed from the
/// log. It begins paused. Usable on any thread.
class InsertHint final : public rocksdb::SliceTransform {
 public:
  void Pause() { ++pauses_; }
  void Resume() { --pauses_; }

  const char* Name() const override { return "OrreryInsertHint"; }
  bool InDomain(const rocksdb::Slice& /*key*/) const override { return pauses_ == 0; }
  rocksdb::Slice Transform(const rocksdb::Slice& key) const override { return {key.data(), 0}; }

 private:
  std::atomic<int> pauses_ = 1;
};

}  // namespace orrery::storage
