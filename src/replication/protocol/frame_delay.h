#pragma once

#include <algorithm>
#include <cstdint>

namespace orrery::replication {

/// Measures how late the frames of a peer arrive, compared with the fastest of its recent frames. It uses the
/// monotonic clocks of both nodes, which need not agree; wall clocks may be wrong and may jump. It thus
/// detects that a node was stopped or that a link stalled. One per peer and loop. Pure.
class FrameDelay {
 public:
  /// How late a frame is, in milliseconds. sent_ms is on the sender's clock, received_ms on ours. The first
  /// frame counts as punctual.
  uint64_t LateMs(uint64_t sent_ms, uint64_t received_ms) {
    const auto offset = static_cast<int64_t>(received_ms - sent_ms);
    if (frames_++ == 0) {
      before_ = latest_ = {offset, received_ms};
    } else if (received_ms - latest_.since_ms >= kWindowMs) {
      // Keep the last window, however old it is: frames after a pause are compared with those before it.
      before_ = latest_;
      latest_ = {offset, received_ms};
    } else {
      latest_.least = std::min(latest_.least, offset);
    }
    const Window& quickest = before_.least <= latest_.least ? before_ : latest_;
    const auto drift = static_cast<int64_t>((received_ms - quickest.since_ms) / kDriftPart);
    return static_cast<uint64_t>(std::max<int64_t>(0, offset - quickest.least - drift));
  }

 private:
  static constexpr uint64_t kWindowMs = 10'000;
  static constexpr uint64_t kDriftPart = 2000;  ///< tolerated drift of the clocks: one part in this many

  struct Window {
    int64_t least = 0;  ///< received - sent, of the fastest frame
    uint64_t since_ms = 0;
  };
  Window before_, latest_;
  uint64_t frames_ = 0;
};

}  // namespace orrery::replication
