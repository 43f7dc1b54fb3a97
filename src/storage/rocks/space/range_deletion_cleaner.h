#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string_view>
#include <thread>

#include "orrery/storage/rocks_database.h"
#include "storage/rocks/damage/rocks_rescue.h"
#include "storage/rocks/rocks_instance.h"

namespace orrery::storage {

/// Finds range deletions in the database and compacts them away, so that walks need no guard
/// (GuardedIterator). This version of Orrery writes few range deletions. Earlier versions wrote one for every
/// deleted collection or slot with more than 256 rows. The cleaner has its own thread, which is idle while
/// there are no range deletions.
class RangeDeletionCleaner {
 public:
  struct Hooks {
    RocksInstance* instance;  ///< outlives this object
    /// Reads a whole table file and verifies it. This comes before every compaction, because the database
    /// would fail if the compaction read a damaged file.
    std::function<Status(const TableFile&)> check;
    std::function<void(std::string_view)> log;   ///< may be empty
    std::function<void()> after_pass = nullptr;  ///< may be empty
  };
  explicit RangeDeletionCleaner(Hooks hooks);
  /// Stops a running compaction.
  ~RangeDeletionCleaner();
  RangeDeletionCleaner(const RangeDeletionCleaner&) = delete;
  RangeDeletionCleaner& operator=(const RangeDeletionCleaner&) = delete;

 private:
  void Run();
  bool Clean(RocksInstance* instance);
  bool Compact(RocksInstance* instance, const TableFile& file);

  const Hooks hooks_;
  std::atomic<bool> stopping_ = false;
  std::mutex mutex_;  // for wake_
  std::condition_variable wake_;
  std::thread thread_;  // last, because it uses the members above
};

}  // namespace orrery::storage
