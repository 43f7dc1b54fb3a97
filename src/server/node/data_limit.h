#pragma once

#include <cstdint>
#include <functional>
#include <utility>

namespace orrery::server {

/// The amount of data for which a cache sizes its files and journals (Disk::SetDataLimit). Usually that is
/// maxmemory. But a lower maxmemory brings a flood of evictions and checkpoints while the files are still
/// large, and small steps would stall all writes. So the limit falls slowly. Used on the first loop.
class DataLimit {
 public:
  static constexpr uint64_t kHalvingUs = 15'000'000;
  /// Below this, smaller steps would save little space, and would slow down all writes.
  static constexpr uint64_t kBytesMin = uint64_t{16} << 20;

  /// measure_files: returns the size of the table files and the log. It may take a moment.
  explicit DataLimit(std::function<uint64_t()> measure_files) : measure_files_(std::move(measure_files)) {}

  /// maxmemory: 0 on a node that is no cache. data_bytes: the logical bytes that the node has counted.
  void Look(uint64_t maxmemory, uint64_t data_bytes, uint64_t now_us);

  /// 0: there is no limit.
  uint64_t bytes() const { return bytes_; }
  /// The same for the journals, but UINT64_MAX without a limit. It falls only after the flood. Shorter
  /// journals would write the very rows to their tables that are about to be evicted.
  uint64_t bytes_for_journals() const { return bytes_for_journals_; }

 private:
  const std::function<uint64_t()> measure_files_;
  uint64_t bytes_ = 0;
  uint64_t bytes_for_journals_ = UINT64_MAX;
  uint64_t peak_excess_ = 0;  ///< since the last halving
  uint64_t next_halving_us_ = 0;
};

}  // namespace orrery::server
