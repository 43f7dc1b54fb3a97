#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string_view>
#include <thread>

#include "orrery/storage/compaction_requests.h"
#include "storage/rocks/rocks_instance.h"
#include "storage/rocks/space/compaction_pauser.h"
#include "storage/rocks/space/dead_bytes.h"
#include "storage/rocks/space/rocks_compaction.h"

namespace orrery::storage {

/// Gives the space of deleted entries back to the disk. RocksDB compacts only when new writes push, so an
/// idle database would keep that space for good. The reclaimer compacts the zones (DeadBytes) in which enough
/// was deleted, and does nothing where nothing was. It also resumes flushes that had no room. It has its
/// own thread.
class SpaceReclaimer {
 public:
  struct Hooks {
    RocksInstance* instance;   ///< outlives this object
    CompactionPauser* pauser;  ///< so does this
    ManualCompactor::Check check;
    std::function<bool()> is_short_of_room;
    std::function<void(std::string_view)> log;  ///< may be empty
  };
  /// Looks at the database once per interval.
  SpaceReclaimer(Hooks hooks, std::chrono::milliseconds interval);
  /// Stops a running compaction.
  ~SpaceReclaimer();
  SpaceReclaimer(const SpaceReclaimer&) = delete;
  SpaceReclaimer& operator=(const SpaceReclaimer&) = delete;

  /// Makes the thread compact all tables, whatever was deleted. Returns false if the last request is not
  /// finished.
  bool RequestFullCompaction();
  CompactionRequests requests() const;
  /// See RocksDatabase::SetDataLimit.
  void SetDataLimit(uint64_t bytes);

 private:
  using Clock = std::chrono::steady_clock;
  /// When a compaction is worth its cost.
  struct Threshold {
    uint64_t stored_per_dead;  ///< in a zone
    uint64_t dead_bytes_min;   ///< in all such zones of a table
  };
  /// A compaction has failed. It is tried again at this time, or when this many bytes are dead.
  struct Retry {
    Clock::time_point at;
    uint64_t dead_bytes = 0;
  };

  void Run();
  void ServeRequest();
  bool CompactAll(RocksInstance* instance);
  void Look(RocksInstance* instance);
  void FitDataLimit(RocksInstance* instance);
  /// entries: how many the database has taken since the last look.
  Threshold ChooseThreshold(Table table, uint64_t entries) const;
  void Reclaim(RocksInstance* instance, Table table, Threshold threshold);
  void Log(std::string_view line) const;

  const Hooks hooks_;
  const std::chrono::milliseconds interval_;
  // Used by the thread only.
  bool has_counted_files_ = false;
  uint64_t last_sequence_ = 0;
  uint64_t fitted_data_limit_ = 0;
  std::map<Table, Retry> retries_;

  std::atomic<bool> stopping_ = false;
  std::atomic<uint64_t> data_limit_ = 0;
  mutable std::mutex mutex_;  // for wake_ and the next three
  bool has_new_limit_ = false;
  std::optional<Clock::time_point> requested_at_;
  CompactionRequests requests_;
  std::condition_variable wake_;
  std::thread thread_;  // last, because it uses the members above
};

}  // namespace orrery::storage
