#pragma once

#include <cstdint>
#include <map>

#include "orrery/base/node_id.h"
#include "orrery/base/slot.h"
#include "replication/slots/ownership_table.h"

namespace orrery::replication {

/// One counter for each other node: how often the slots whose first home is that node have changed here, not
/// counting events that the node itself made and sent. While its counter stays the same, the node lacks
/// nothing in these slots that it did not lack before. One number thus tells it that it is current in all of
/// them (docs/internals/replication.md, turn probes).
///
/// A change may be counted more than once, so counts can only be compared for equality. Owned by the Shard;
/// used on its loop.
class RemoteChanges {
 public:
  /// start: a random number, so that counts from different incarnations of this node do not match by
  /// accident.
  RemoteChanges(const OwnershipTable* placements, NodeId self, uint64_t start)
      : placements_(*placements), self_(self), start_(start | 1) {}

  /// The slot's clock, rows or service state is changing. by: the node that made and sent the event, or zero
  /// if the change has another cause.
  void Note(SlotId slot, NodeId by);
  /// Never 0. A change of any slot's homes changes every count, too.
  uint64_t CountOf(NodeId first_home) const;
  /// Whether `node` is the slot's first home, as far as this node knows. Its count then includes the slot.
  bool Covers(SlotId slot, NodeId node) const;

 private:
  const OwnershipTable& placements_;
  const NodeId self_;
  const uint64_t start_;
  std::map<NodeId, uint64_t> counts_;
};

}  // namespace orrery::replication
