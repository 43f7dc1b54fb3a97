#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace orrery::server {

/// Counts samples in 8 buckets per power of two, so a percentile is at most one eighth too high. The range
/// covers about an hour in microseconds. Add costs one increment. Each loop has its own histograms, which can
/// be copied and summed.
class Histogram {
 public:
  void Add(uint64_t value) {
    if (counts_.empty()) counts_.resize(kBuckets);
    ++counts_[BucketOf(value)];
    ++count_;
  }
  void Merge(const Histogram& other);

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

  std::vector<uint64_t> counts_;  ///< empty until the first sample
  uint64_t count_ = 0;
};

}  // namespace orrery::server
