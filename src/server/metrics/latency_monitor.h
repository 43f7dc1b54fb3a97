#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace orrery::server {

struct LatencySample {
  uint64_t time_s = 0;
  uint64_t latency_ms = 0;
};

/// The last 160 samples of one kind of event. Like Redis, keeps only the worst sample of each second.
struct LatencySeries {
  static constexpr size_t kSamplesMax = 160;

  std::vector<LatencySample> samples;  ///< oldest first
  uint64_t max_ms = 0;

  void Add(uint64_t time_s, uint64_t latency_ms);
};

/// Latency spikes of the node by kind of event: "command", "fast-command", "loop-turn", "checkpoint". Callers
/// check latency-monitor-threshold themselves and report only spikes, so the lock is rarely taken.
/// Thread-safe.
class LatencyMonitor {
 public:
  void Add(std::string_view event, uint64_t time_s, uint64_t latency_ms);
  std::map<std::string, LatencySeries> All() const;
  /// Empty if there is none of that kind.
  LatencySeries Of(std::string_view event) const;
  /// Resets the named events, or all if none is named. Returns how many were reset.
  size_t Reset(const std::vector<std::string>& events);

 private:
  mutable std::mutex mutex_;
  std::map<std::string, LatencySeries, std::less<>> series_;
};

/// The report of LATENCY DOCTOR.
std::string LatencyReport(const std::map<std::string, LatencySeries>& all, uint64_t threshold_ms);
/// The output of LATENCY GRAPH: one column per sample, oldest first, with its age below.
std::string LatencyGraph(std::string_view event, const LatencySeries& series, uint64_t now_s);

}  // namespace orrery::server
