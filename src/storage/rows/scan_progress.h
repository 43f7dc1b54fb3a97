#pragma once

#include <cstdint>
#include <functional>
#include <utility>

namespace orrery::storage {

/// Counts the rows that one shard reads or writes (RowStoreOptions::on_scan_progress). Used on one thread
/// at a time.
class ScanProgress {
 public:
  static constexpr uint64_t kRowsPerReport = 16 * 1024;

  explicit ScanProgress(std::function<void()> report) : report_(std::move(report)) {}

  void CountRow() {
    if (++rows_ % kRowsPerReport == 0 && report_) report_();
  }
  uint64_t rows() const { return rows_; }

 private:
  std::function<void()> report_;
  uint64_t rows_ = 0;
};

}  // namespace orrery::storage
