#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace orrery::importer {

/// For example "25% of 80.0 MB, 2.0 MB/s, 0:00:30 left". REQUIRES: 0 < done_bytes <= total_bytes, seconds >
/// 0.
std::string ProgressText(uint64_t done_bytes, uint64_t total_bytes, double seconds);

/// Prints the progress of one pass over the files to standard error, every few seconds.
class ProgressPrinter {
 public:
  ProgressPrinter(std::string_view activity, uint64_t total_bytes)
      : activity_(activity), total_bytes_(total_bytes) {}

  void Update(uint64_t done_bytes);

 private:
  std::string activity_;
  uint64_t total_bytes_;
  std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
  std::chrono::steady_clock::time_point printed_ = started_;
};

}  // namespace orrery::importer
