#include "server/node/data_limit.h"

#include <algorithm>
#include <bit>

namespace orrery::server {
namespace {

// The files of a cache that has had its limit for a while are smaller than this.
constexpr uint64_t kFileBytesPerByteMax = 4;

}  // namespace

void DataLimit::Look(uint64_t maxmemory, uint64_t data_bytes, uint64_t now_us) {
  if (maxmemory == 0) {
    bytes_ = 0;
    bytes_for_journals_ = UINT64_MAX;
    return;
  }
  const uint64_t target = std::max(maxmemory, kBytesMin);
  const bool begins = bytes_ == 0;
  const bool halves = now_us >= next_halving_us_;
  if (halves) bytes_ /= 2;
  // Only the files can tell how much data there is, because the node has not counted it yet.
  const uint64_t file_bytes = begins ? measure_files_() : 0;
  if (file_bytes / kFileBytesPerByteMax > target) bytes_ = 2 * file_bytes;
  const uint64_t excess = data_bytes - std::min(data_bytes, maxmemory);
  bytes_ = std::max({bytes_, target, 2 * std::bit_floor(excess)});
  if (begins || halves || bytes_ == target) next_halving_us_ = now_us + kHalvingUs;
  // An excess may also stay, because the policy finds no victims.
  const bool is_evicting = excess >= target && excess < peak_excess_ - peak_excess_ / 8;
  const bool is_flood_over = bytes_ == target || (halves && !begins && !is_evicting);
  peak_excess_ = halves ? excess : std::max(peak_excess_, excess);
  bytes_for_journals_ = is_flood_over ? bytes_ : std::max(bytes_for_journals_, bytes_);
}

}  // namespace orrery::server
