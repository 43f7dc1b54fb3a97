#pragma once

#include <cstdint>

#include "orrery/replication/eviction.h"
#include "replication/context/shard_context.h"
#include "replication/coordinator/router.h"
#include "replication/protocol/messages.h"

namespace orrery::replication {

/// Eviction, as a home sees it. Adds this loop's bytes to those of the node, and tells all coordinators how
/// full the node is. The first loop also decides which limit is in force. Owned by the Evictor; used on its
/// loop.
class FillMeter {
 public:
  FillMeter(ShardContext* context, NodeFill* node) : context_(*context), node_(*node) {}

  /// Starts or stops counting bytes.
  void Configure(const EvictionSettings& settings);
  /// Counts some of the rows whose bytes are not known.
  void CountOn();
  bool is_counting() const { return count_budget_ > 0; }
  void AfterCommit(const KeyTally& keys);
  void Tick();
  /// This loop may lack events of other nodes.
  void NoteBehind();

  FillMessage Measure() const;

 private:
  struct Share {
    uint64_t bytes = 0;
    uint64_t grown = 0;
    uint64_t counted = 0;
    uint64_t keys = 0;
    uint64_t evictable_keys = 0;
    uint64_t uncounted_slots = 0;
    bool operator==(const Share&) const = default;
  };

  bool is_first_loop() const { return context_.options.loop_index == 0; }
  bool AddShare(const KeyTally& keys);
  void UpdateLimit();
  void WatchProgress();
  void ReportIfOfInterest();
  void Report(FillMessage fill);

  ShardContext& context_;
  NodeFill& node_;
  Share added_;                ///< to the node's figures
  uint64_t count_budget_ = 0;  ///< the bytes that CountOn may still read in this tick

  // Only on the first loop.
  uint64_t bytes_max_ = 0;
  uint64_t bytes_when_behind_ = 0;   ///< 0 unless the node is behind
  uint64_t period_end_us_ = 0;       ///< 0 unless the node is far above its limit
  int64_t least_bytes_ = INT64_MAX;  ///< in this period, without NodeFill::counted
  int64_t least_bytes_before_ = INT64_MAX;
};

}  // namespace orrery::replication
