#pragma once

#include <bitset>
#include <cstdint>

#include "replication/context/shard_context.h"

namespace orrery::replication {

/// Remembers the slots of this loop whose first home is this node, in service and ready. This node
/// coordinates them no matter who is in reach. Unlike the table of owners, this bitmap stays in the
/// processor's cache. Owned by the Router.
class FirstHomeSlots {
 public:
  explicit FirstHomeSlots(const ShardContext* context) : context_(*context) {}

  bool Contains(SlotId slot) {
    if (changes_ != context_.placements.changes()) {
      changes_ = context_.placements.changes();
      known_.reset();
    }
    if (!known_[slot]) known_[slot] = LookUp(slot);
    return known_[slot];
  }
  /// Call this when the node's standing may have changed.
  void Forget() { known_.reset(); }

 private:
  bool LookUp(SlotId slot) const {
    const auto homes = context_.Homes(slot);
    return !homes.empty() && homes.front() == context_.self.node && context_.InService(slot) &&
           context_.view->roles.StandingOf(context_.self.node) == Standing{};
  }

  const ShardContext& context_;
  std::bitset<kSlotCount> known_;
  uint64_t changes_ = 0;  ///< of the placements for which known_ is valid
};

}  // namespace orrery::replication
