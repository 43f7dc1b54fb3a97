#include "importer/progress.h"

#include <fmt/core.h>

#include <cstdio>

namespace orrery::importer {

std::string ProgressText(uint64_t done_bytes, uint64_t total_bytes, double seconds) {
  const double bytes_per_second = static_cast<double>(done_bytes) / seconds;
  const auto left_s = static_cast<uint64_t>(static_cast<double>(total_bytes - done_bytes) / bytes_per_second);
  return fmt::format("{}% of {:.1f} MB, {:.1f} MB/s, {}:{:02}:{:02} left", 100 * done_bytes / total_bytes,
                     static_cast<double>(total_bytes) / 1e6, bytes_per_second / 1e6, left_s / 3600,
                     left_s / 60 % 60, left_s % 60);
}

void ProgressPrinter::Update(uint64_t done_bytes) {
  const auto now = std::chrono::steady_clock::now();
  if (now - printed_ < std::chrono::seconds(3)) return;
  printed_ = now;
  const double seconds = std::chrono::duration<double>(now - started_).count();
  std::fprintf(stderr, "%s: %s\n", activity_.c_str(),
               ProgressText(done_bytes, total_bytes_, seconds).c_str());
}

}  // namespace orrery::importer
