#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <future>
#include <map>
#include <mutex>
#include <set>
#include <string_view>
#include <thread>
#include <vector>

#include "storage/rocks/rocks_instance.h"

namespace orrery::storage {

/// How long to wait before the next try of a compaction that had no room.
inline constexpr std::chrono::seconds kWaitWithoutRoom{60};

/// Turns a table's automatic compactions off for a while if one had no room (CompactionGuard). RocksDB would
/// repeat it every second, and would stall all writes, deletions included, when the files pile up. It does
/// neither while its compactions are off.
///
/// Nothing else ends such a stall, and flushes and manual compactions wait for its end. So this has a thread
/// of its own, which never waits for a write.
class CompactionPauser {
 public:
  using Log = std::function<void(std::string_view)>;

  /// The instance must outlive this object. log may be empty.
  CompactionPauser(RocksInstance* instance, Log log, std::chrono::milliseconds interval);
  ~CompactionPauser();
  CompactionPauser(const CompactionPauser&) = delete;
  CompactionPauser& operator=(const CompactionPauser&) = delete;

  /// The tables that were paused since the last call. Any thread.
  std::set<Table> TakeNewlyPaused();

 private:
  using Clock = std::chrono::steady_clock;

  void Run(std::chrono::milliseconds interval);
  void Look();
  void SetAutoCompactions(Table table, bool on);

  RocksInstance& instance_;
  const Log log_;
  // Used by the thread only.
  std::map<Table, Clock::time_point> paused_until_;
  std::vector<std::future<void>> calls_;  // of SetOptions

  std::mutex mutex_;  // for wake_ and the next two
  bool stopping_ = false;
  std::set<Table> newly_paused_;
  std::condition_variable wake_;
  std::thread thread_;  // last, because it uses the members above
};

}  // namespace orrery::storage
