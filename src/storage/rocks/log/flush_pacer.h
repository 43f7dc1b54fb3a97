#pragma once

#include <rocksdb/rate_limiter.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>

namespace orrery::storage {

/// Spreads a flush over time while that costs nothing. At full speed, it takes a core from the loops for a
/// tenth of a second, and the nodes of a cluster flush at the same moment. A paced flush still writes several
/// times as fast as the log grows, so it ends long before the next one is due. Usable on any thread.
///
/// RocksDB's own limiter has a fixed rate, or adapts it over minutes. That would stall a burst of writes.
class FlushPacer final : public rocksdb::RateLimiter {
 public:
  struct Demand {
    uint64_t logged_bytes = 0;  ///< in all logs so far
    bool is_urgent = false;     ///< memtables pile up
  };
  /// A caller has one while it waits for a flush. Meanwhile, all flushes go at full speed.
  class Waiter {
   public:
    explicit Waiter(FlushPacer* pacer) : pacer_(*pacer) { ++pacer_.waiters_; }
    ~Waiter() { --pacer_.waiters_; }
    Waiter(const Waiter&) = delete;
    Waiter& operator=(const Waiter&) = delete;

   private:
    FlushPacer& pacer_;
  };

  /// Flushes are paced only between these calls. `look` runs on the threads of flushes.
  void Start(std::function<Demand()> look);
  void Stop() { Start(nullptr); }

  /// How long a flush waits before it writes these bytes. It does not wait while the log stands still.
  uint64_t PauseUs(uint64_t bytes, uint64_t now_us);

  using RateLimiter::Request;
  void Request(int64_t bytes, rocksdb::Env::IOPriority priority) override;

  // Orrery neither sets the rate nor reads the totals.
  void SetBytesPerSecond(int64_t /*rate*/) override {}
  int64_t GetBytesPerSecond() const override { return INT32_MAX; }
  int64_t GetSingleBurstBytes() const override { return int64_t{1} << 20; }
  int64_t GetTotalBytesThrough(rocksdb::Env::IOPriority /*priority*/) const override { return 0; }
  int64_t GetTotalRequests(rocksdb::Env::IOPriority /*priority*/) const override { return 0; }

 private:
  void BeginWindow(uint64_t now_us);

  std::atomic<int> waiters_ = 0;
  std::mutex mutex_;  // guards the members below
  std::function<Demand()> look_;
  uint64_t window_start_us_ = 0;
  uint64_t logged_before_window_ = 0;
  uint64_t bytes_per_ms_ = 0;
  bool is_pacing_ = false;
  uint64_t next_write_us_ = 0;
};

}  // namespace orrery::storage
