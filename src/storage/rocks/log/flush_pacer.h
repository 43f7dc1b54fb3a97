#pragma once

#include <rocksdb/rate_limiter.h>

#include <cstdint>
#include <functional>
#include <mutex>
#include <utility>

namespace orrery::storage {

/// Spreads a flush over time while that costs nothing. At full speed, it takes a core from the loops for a
/// tenth of a second, and the nodes of a cluster flush at the same moment. A paced flush still writes several
/// times as fast as the log grows, so it ends long before the next one is due. Usable on any thread.
///
/// RocksDB's own limiter has a fixed rate, or adapts it over minutes. That would stall a burst of writes.
class FlushPacer final : public rocksdb::RateLimiter {
 public:
  /// logged_bytes: returns how much was appended to the logs so far.
  explicit FlushPacer(std::function<uint64_t()> logged_bytes) : logged_bytes_(std::move(logged_bytes)) {}

  /// How long a flush waits before it writes so many bytes. It does not wait while the log stands still.
  uint64_t PauseUs(uint64_t bytes, uint64_t now_us);

  using RateLimiter::Request;
  void Request(int64_t bytes, rocksdb::Env::IOPriority priority) override;

  // The rate is not set from outside, and nobody reads the totals.
  void SetBytesPerSecond(int64_t /*rate*/) override {}
  int64_t GetBytesPerSecond() const override { return INT32_MAX; }
  int64_t GetSingleBurstBytes() const override { return int64_t{1} << 20; }
  int64_t GetTotalBytesThrough(rocksdb::Env::IOPriority /*priority*/) const override { return 0; }
  int64_t GetTotalRequests(rocksdb::Env::IOPriority /*priority*/) const override { return 0; }

 private:
  const std::function<uint64_t()> logged_bytes_;
  std::mutex mutex_;  // guards the members below
  uint64_t window_start_us_ = 0;
  uint64_t logged_before_window_ = 0;
  uint64_t bytes_per_ms_ = 0;  ///< 0: no limit
  uint64_t next_write_us_ = 0;
};

}  // namespace orrery::storage
