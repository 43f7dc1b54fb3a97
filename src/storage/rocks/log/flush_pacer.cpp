#include "storage/rocks/log/flush_pacer.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "storage/rocks/log/steady_time.h"

namespace orrery::storage {
namespace {

constexpr uint64_t kWindowUs = 20'000;
constexpr uint64_t kForgetsAfterUs = 1'000'000;
constexpr uint64_t kTimesAsFastAsLog = 4;
constexpr uint64_t kBytesPerMsMin = 20'000;

}  // namespace

void FlushPacer::Start(std::function<Demand()> look) {
  const std::lock_guard lock(mutex_);
  look_ = std::move(look);
}

// The rate falls slowly, so that the gaps between large writes do not count as a light load.
void FlushPacer::BeginWindow(uint64_t now_us) {
  const Demand demand = look_();
  const uint64_t logged = demand.logged_bytes - std::exchange(logged_before_window_, demand.logged_bytes);
  const uint64_t window_us = now_us - std::exchange(window_start_us_, now_us);
  const uint64_t fading = window_us < kForgetsAfterUs ? bytes_per_ms_ - bytes_per_ms_ / 16 : 0;
  bytes_per_ms_ = std::max({kTimesAsFastAsLog * logged * 1000 / window_us, fading, kBytesPerMsMin});
  is_pacing_ = logged > 0 && !demand.is_urgent;
}

uint64_t FlushPacer::PauseUs(uint64_t bytes, uint64_t now_us) {
  const std::lock_guard lock(mutex_);
  if (!look_) return 0;
  if (now_us >= window_start_us_ + kWindowUs) BeginWindow(now_us);
  if (!is_pacing_ || waiters_ > 0) return 0;
  const uint64_t start_us = std::max(next_write_us_, now_us);
  next_write_us_ = start_us + bytes * 1000 / bytes_per_ms_;
  return start_us - now_us;
}

// Only flushes have this priority.
void FlushPacer::Request(int64_t bytes, rocksdb::Env::IOPriority priority) {
  if (priority != rocksdb::Env::IO_HIGH) return;
  std::this_thread::sleep_for(std::chrono::microseconds(PauseUs(static_cast<uint64_t>(bytes), SteadyUs())));
}

}  // namespace orrery::storage
