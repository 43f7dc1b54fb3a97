#pragma once

#include <array>
#include <mutex>

#include "orrery/types/key_census.h"
#include "server/ports/node_access.h"

namespace orrery::server {

class NodeLoop;

/// What INFO and RING show about one loop. The loop writes its figures here before its replies leave, so
/// other threads can read them without waiting for it. Unless noted, call the functions on the loop.
class FactBoard {
 public:
  explicit FactBoard(NodeLoop* loop) : loop_(*loop) {}

  types::KeyCensus& census() { return census_; }
  /// Fills the census. Call this before the shard changes any row.
  void LoadKeyCounts();

  /// Renews the figures that are cheap. Call this at the end of every turn, and before replies go to
  /// another loop.
  void Publish();
  /// Renews all figures. Visits every slot.
  void Measure();
  /// The same for the next of kParts parts of the slots.
  void MeasurePart();
  static constexpr size_t kParts = 10;
  void OnCoordinatorsChanged() { are_shares_stale_ = true; }
  void OnLinksChanged() { are_links_stale_ = true; }
  void ResetActivity();

  /// Any thread.
  LoopFacts facts() const;
  ActivityFacts activity() const;

 private:
  struct SlotCounts {
    uint64_t held = 0;
    uint64_t in_service = 0;
    uint64_t rows = 0;
  };

  void CountNextPart();
  void MeasureLinks();
  void UpdateShares();
  ActivityFacts ActivitySinceStart() const;
  ActivityFacts ActivitySinceReset() const;

  NodeLoop& loop_;
  types::KeyCensus census_;
  ActivityFacts at_reset_;
  std::array<SlotCounts, kParts> parts_;
  size_t next_part_ = 0;
  bool are_links_stale_ = false;
  // What the shares of the census are based on.
  bool are_shares_stale_ = true;
  uint64_t ownership_version_ = 0;
  uint64_t shares_updated_us_ = 0;

  mutable std::mutex mutex_;  ///< guards the two members below
  LoopFacts facts_;
  ActivityFacts activity_;
};

SlotFacts GatherSlotFacts(NodeLoop* loop, SlotId slot);

}  // namespace orrery::server
