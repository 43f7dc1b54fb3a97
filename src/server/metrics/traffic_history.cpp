#include "server/metrics/traffic_history.h"

#include <algorithm>

namespace orrery::server {

bool TrafficHistory::IsDue(uint64_t unix_s) const {
  const std::lock_guard lock(mutex_);
  return unix_s != series_.end_unix_s;
}

void TrafficHistory::Add(uint64_t unix_s, uint64_t commands, const Histogram& latency) {
  const std::lock_guard lock(mutex_);
  if (commands < commands_) {  // CONFIG RESETSTAT
    commands_ = 0;
    latency_.Clear();
  }
  Histogram recent;
  recent.Merge(latency);
  recent.Subtract(latency_);
  // Otherwise this is the first call, or the clock has jumped.
  if (unix_s > series_.end_unix_s && unix_s <= series_.end_unix_s + kSeconds) {
    const uint64_t passed = unix_s - series_.end_unix_s;
    const Second each{(commands - commands_) / passed, recent.Percentile(50), recent.Percentile(99)};
    series_.seconds.insert(series_.seconds.end(), passed, each);
    while (series_.seconds.size() > kSeconds) series_.seconds.pop_front();
  }
  series_.end_unix_s = unix_s;
  commands_ = commands;
  latency_.Clear();
  latency_.Merge(latency);
}

TrafficHistory::Series TrafficHistory::Latest() const {
  const std::lock_guard lock(mutex_);
  return series_;
}

}  // namespace orrery::server
