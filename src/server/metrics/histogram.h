#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "server/metrics/figure.h"

namespace orrery::server {

/// Counts samples in 8 buckets per power of two, so a percentile is at most one eighth too high. The range
/// covers about an hour in microseconds. Add costs one increment. One thread changes a histogram, and any
/// thread may merge it into its own.
class Histogram {
 public:
  void Add(uint64_t value) {
    const size_t bucket = BucketOf(value);
    if (bucket >= used_) Use(bucket + 1);
    ++counts_[bucket];
    ++count_;
  }
  void Merge(const Histogram& other);
  /// Removes the samples of an earlier copy.
  void Subtract(const Histogram& earlier);
  void Clear();

  uint64_t count() const { return count_; }
  /// The smallest bucket bound that `percent` of the samples do not exceed; 0 without samples.
  uint64_t Percentile(double percent) const;
  /// For LATENCY HISTOGRAM: pairs of (power of two, samples at or below it), wherever the count changes.
  std::vector<std::pair<uint64_t, uint64_t>> CumulativePowers() const;

 private:
  static constexpr int kStepBits = 3;
  static constexpr size_t kBuckets = 32 << kStepBits;

  static size_t BucketOf(uint64_t value);
  /// The greatest value of the bucket.
  static uint64_t BoundOf(size_t bucket);

  void Use(size_t buckets);

  std::vector<Counter> counts_;   ///< allocated once, before used_ leaves 0
  std::atomic<size_t> used_ = 0;  ///< the later buckets are empty
  Counter count_;
};

}  // namespace orrery::server
