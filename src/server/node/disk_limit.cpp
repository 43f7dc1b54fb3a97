#include "server/node/disk_limit.h"

#include <algorithm>

namespace orrery::server {
namespace {

// A step lasts about as long as compactions need to pass over the files.
constexpr uint64_t kLimitStepUsMin = 1'000'000;
constexpr uint64_t kCompactedBytesPerUs = 100;

}  // namespace

void DiskLimit::Look(const DiskFacts& disk, DiskRoom* room, uint64_t data_bytes, uint64_t now_us) {
  const uint64_t spare = disk.free_bytes - std::min(disk.free_bytes, disk.reserve_bytes);
  const uint64_t used = disk.total_bytes - disk.free_bytes;
  if (now_us < next_step_us_ || disk.total_bytes == 0) return;
  // The files cannot be larger than all that is used, and it takes time to measure them.
  const uint64_t own = bytes_ == 0 && used < 3 * spare ? 0 : room->OwnBytes();
  // If other files fill the disk, eviction would empty the cache and not help.
  is_pressed_ = own > 3 * spare && 2 * own >= used;
  if (is_pressed_) {
    // Files that are three times as large as their data will shrink by themselves.
    bytes_ = std::max(data_bytes - data_bytes / 8, (own + spare) / 3);
  } else if (bytes_ != 0 && own < spare) {
    bytes_ = bytes_ > 2 * data_bytes ? 0 : bytes_ + bytes_ / 8;
  } else {
    return;
  }
  next_step_us_ = now_us + std::max(kLimitStepUsMin, own / kCompactedBytesPerUs);
}

}  // namespace orrery::server
