#pragma once

#include <cstdint>
#include <map>
#include <tuple>
#include <utility>

#include "orrery/causality/slot_clock.h"
#include "orrery/storage/hint_store.h"

namespace orrery::replication {

/// Tracks, for each absent home, slot and actor, which events are safe without a gap: this node keeps them as
/// hints, or the home has them on disk. A fallback may acknowledge only these. Owned by HintService; used on
/// the shard's loop.
class HintRuns {
 public:
  explicit HintRuns(storage::HintStore* store) : store_(*store) {}

  /// The greatest n such that all events of the offered dot's actor in (from, n] are safe; `from` if the next
  /// one is not. The home's disk counts only for events before the offered one. The acknowledgement counts
  /// as a copy in our zone, and the home may be in another.
  uint64_t SafeThrough(NodeId home, SlotId slot, const causality::Dot& offered, uint64_t from) const;
  /// Call this before a hint is added.
  void WillAdd(NodeId home, SlotId slot, const causality::Dot& dot);
  /// The home has reported what it has on disk.
  void LearnSynced(NodeId home, SlotId slot, const causality::SlotClock& synced);
  /// What the home has reported; nullptr if nothing.
  const causality::SlotClock* Synced(NodeId home, SlotId slot) const;

 private:
  using Stream = std::tuple<NodeId, SlotId, causality::Actor>;
  uint64_t Walk(NodeId home, SlotId slot, const causality::Actor& actor, uint64_t from) const;

  storage::HintStore& store_;
  /// For streams with gaps: where the last run without a gap begins. Without an entry, the store is searched.
  std::map<Stream, uint64_t> last_run_;
  std::map<std::pair<NodeId, SlotId>, causality::SlotClock> synced_;
};

}  // namespace orrery::replication
