#include "storage/rocks/log/flush_pacer.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "storage/rocks/log/steady_time.h"

namespace orrery::storage {
namespace {

constexpr uint64_t kWindowUs = 20'000;
constexpr uint64_t kTimesAsFastAsLog = 4;
constexpr uint64_t kBytesPerMsMin = 20'000;

}  // namespace

uint64_t FlushPacer::PauseUs(uint64_t bytes, uint64_t now_us) {
  const std::lock_guard lock(mutex_);
  if (now_us >= window_start_us_ + kWindowUs) {
    const uint64_t logged = logged_bytes_() - logged_before_window_;
    const uint64_t rate = kTimesAsFastAsLog * logged * 1000 / (now_us - window_start_us_);
    bytes_per_ms_ = logged == 0 ? 0 : std::max(rate, kBytesPerMsMin);
    logged_before_window_ += logged;
    window_start_us_ = now_us;
  }
  if (bytes_per_ms_ == 0) return 0;
  const uint64_t start_us = std::max(next_write_us_, now_us);
  next_write_us_ = start_us + bytes * 1000 / bytes_per_ms_;
  return start_us - now_us;
}

// Compactions have a lower priority. While writes stall, both have a higher one.
void FlushPacer::Request(int64_t bytes, rocksdb::Env::IOPriority priority) {
  if (priority != rocksdb::Env::IO_HIGH) return;
  std::this_thread::sleep_for(std::chrono::microseconds(PauseUs(static_cast<uint64_t>(bytes), SteadyUs())));
}

}  // namespace orrery::storage
