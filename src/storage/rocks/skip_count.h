#pragma once

#include <rocksdb/perf_context.h>
#include <rocksdb/perf_level.h>

#include <cstdint>

namespace orrery::storage {

/// Counts the deleted entries that RocksDB has skipped on this thread since the object was created.
class SkipCount {
 public:
  SkipCount() {
    rocksdb::SetPerfLevel(rocksdb::PerfLevel::kEnableCount);
    before_ = Now();
  }
  ~SkipCount() { rocksdb::SetPerfLevel(rocksdb::PerfLevel::kDisable); }
  SkipCount(const SkipCount&) = delete;
  SkipCount& operator=(const SkipCount&) = delete;

  uint64_t Get() const { return Now() - before_; }

 private:
  static uint64_t Now() { return rocksdb::get_perf_context()->internal_delete_skipped_count; }

  uint64_t before_ = 0;
};

}  // namespace orrery::storage
