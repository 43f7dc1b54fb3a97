#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

namespace orrery::storage {

/// Tells from the syncs of the log, and from late flushes, whether more is written than the disk can take.
/// The kernel hides that for a long time, until a flush has to wait for all of it. Pure: the caller supplies
/// the monotonic time.
class SyncPace {
 public:
  /// Less is never too much, because some disks take long for any sync.
  static constexpr uint64_t kBytesMin = uint64_t{4} << 20;
  static constexpr uint64_t kBehindUs = 2'000'000;
  /// A disk that takes longer for a sync is not slow. It hangs, and writers should not wait for it.
  static constexpr uint64_t kHangingUs = 60'000'000;

  void OnBegun(uint64_t unsynced_bytes, uint64_t now_us) {
    begun_us_ = now_us;
    syncing_bytes_ = unsynced_bytes;
  }
  /// A quick or small sync does not show how much more the disk could take. REQUIRES: one has begun.
  void OnEnded(uint64_t now_us) {
    const uint64_t took_us = now_us - begun_us_.value_or(now_us);
    const uint64_t doubled = 2 * std::min(bytes_max_, UINT64_MAX / 2);
    const bool shows_rate = took_us >= kBehindUs / 2 && syncing_bytes_ >= kBytesMin;
    bytes_max_ = shows_rate ? std::max(syncing_bytes_ * kBehindUs / took_us, kBytesMin) : doubled;
    begun_us_.reset();
    ended_us_ = now_us;
  }

  /// Whether the disk needs more than kBehindUs for these bytes. Soon false if no sync follows.
  bool IsBehind(uint64_t unsynced_bytes, uint64_t now_us) const {
    constexpr uint64_t kNextSyncUs = 500'000;
    if (now_us > (begun_us_ ? *begun_us_ + kHangingUs : ended_us_ + kNextSyncUs)) return false;
    const bool is_overdue = begun_us_ && now_us > *begun_us_ + kBehindUs;
    return unsynced_bytes > (is_overdue ? kBytesMin : bytes_max_);
  }

  void OnFlushesKeptUp(uint64_t now_us) { flushes_kept_up_us_ = now_us; }
  /// A good disk is soon done with the memtables of a burst.
  bool AreFlushesLate(uint64_t now_us) const {
    constexpr uint64_t kBurstUs = 600'000;
    const uint64_t late_us = now_us - flushes_kept_up_us_.value_or(now_us);
    return late_us > kBurstUs && late_us < kHangingUs;
  }

 private:
  std::optional<uint64_t> flushes_kept_up_us_;
  std::optional<uint64_t> begun_us_;  ///< of the sync that is running
  uint64_t syncing_bytes_ = 0;
  uint64_t ended_us_ = 0;
  uint64_t bytes_max_ = UINT64_MAX;
};

}  // namespace orrery::storage
