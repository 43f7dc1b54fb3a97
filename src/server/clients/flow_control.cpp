#include "server/clients/flow_control.h"

#include <algorithm>
#include <utility>

namespace orrery::server {
namespace {

/// The target for the total size of one client's pending replies. The larger they are, the fewer are allowed.
constexpr size_t kWindowBytes = size_t{4} << 20;
constexpr size_t kWindowMin = 4;
/// Each time the window fills up, the client waits for a round trip. So it must grow fast.
constexpr size_t kGrowthPerReply = 8;
/// client-output-buffer-limit ignores this much output. It matches the fixed buffer of every Redis
/// connection.
constexpr size_t kUncountedOutputBytes = size_t{16} << 10;

}  // namespace

void ReplyWindow::AdaptTo(size_t reply_bytes) {
  if (reply_bytes > typical_reply_bytes_) {
    typical_reply_bytes_ = reply_bytes;
  } else {
    typical_reply_bytes_ -= (typical_reply_bytes_ - reply_bytes) / 16;
  }
  const size_t allowed =
      std::clamp(kWindowBytes / std::max<size_t>(typical_reply_bytes_, 1), kWindowMin, kSizeMax);
  size_ = std::min(size_ + kGrowthPerReply, allowed);
}

void ReplyWindow::ForgetSizes() {
  size_ = kFirstSize;
  typical_reply_bytes_ = 0;
}

OutputThrottle::Advice OutputThrottle::Advise(size_t unread_bytes, uint64_t sent_bytes, bool has_memory) {
  if (sent_bytes != sent_before_) leaves_unread_ = false;
  if (!leaves_unread_ && !std::exchange(is_watched_, true)) {
    sent_before_ = sent_bytes;
    return Advice::kWatchReader;
  }
  if (!AllowsMore(has_memory)) return Advice::kWait;
  if (unread_bytes < unread_before_ + kStepBytes) return Advice::kGoOn;
  yields_ = true;
  return Advice::kYield;
}

void OutputThrottle::OnWatched(uint64_t sent_bytes) {
  is_watched_ = false;
  leaves_unread_ = sent_bytes == sent_before_;
}

bool OutputLimitWatch::IsExceeded(const OutputLimit& limit, size_t unread_bytes, uint64_t now_us) {
  const size_t bytes = unread_bytes > kUncountedOutputBytes ? unread_bytes : 0;
  if (limit.hard_bytes != 0 && bytes >= limit.hard_bytes) return true;
  if (limit.soft_bytes == 0 || bytes < limit.soft_bytes) {
    above_soft_since_us_ = 0;
    return false;
  }
  if (above_soft_since_us_ == 0) above_soft_since_us_ = now_us;
  return now_us - above_soft_since_us_ > uint64_t{limit.soft_seconds} * 1'000'000;
}

}  // namespace orrery::server
