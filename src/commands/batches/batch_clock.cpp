#include "commands/batches/batch_clock.h"

#include <algorithm>

namespace orrery::commands {

void BatchClock::Start() {
  started_us_ = host_.wall_us();
  time_us_ = instant_ms_ * 1000 + (started_us_ / 1000 > instant_ms_ ? 999 : started_us_ % 1000);
}

uint64_t BatchClock::Read() {
  if (time_us_ == 0) Start();
  if (++reads_ > kStillReadsMax)
    return last_read_us_ = time_us_ + (std::max(host_.wall_us(), started_us_) - started_us_);
  if (reads_ > 1) return time_us_;
  // Scripts make unique names from the time, so two batches in the same millisecond get different times.
  ScriptHost::LastTime& last = host_.last_times[instant_ms_ % host_.last_times.size()];
  if (last.instant_ms == instant_ms_) time_us_ = std::max(time_us_, last.time_us + 1);
  time_us_ = last_read_us_ = std::max(time_us_, last_read_us_ + 1);
  last = {instant_ms_, time_us_};
  return time_us_;
}

}  // namespace orrery::commands
