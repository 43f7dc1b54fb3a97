#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "orrery/base/node_id.h"
#include "orrery/base/slot.h"

namespace orrery::replication {

/// The latest request that was given back with Outcome::kNotHere, for each peer and slot. The sender and the
/// receiver of requests each keep such a list, so that no later request overtakes it
/// (docs/internals/peer-protocol.md#requests). One per loop. Pure.
class GivenBack {
 public:
  void Note(NodeId peer, SlotId slot, uint64_t request_id, uint64_t now_us) {
    latest_[{peer, slot}] = {request_id, now_us};
  }
  bool Has(NodeId peer, SlotId slot) const { return !latest_.empty() && latest_.contains({peer, slot}); }
  /// Forgets the request if it is the latest one.
  void Settle(NodeId peer, SlotId slot, uint64_t request_id) {
    const auto found = latest_.find({peer, slot});
    if (found != latest_.end() && found->second.request_id == request_id) latest_.erase(found);
  }
  /// Forgets the latest request and returns its id, or 0 if there is none.
  uint64_t Take(NodeId peer, SlotId slot) {
    if (latest_.empty()) return 0;
    const auto taken = latest_.extract({peer, slot});
    return taken ? taken.mapped().request_id : 0;
  }
  void ForgetOlderThan(uint64_t age_us, uint64_t now_us) {
    std::erase_if(latest_, [&](const auto& entry) { return entry.second.noted_us + age_us < now_us; });
  }

 private:
  struct Latest {
    uint64_t request_id = 0;
    uint64_t noted_us = 0;
  };
  std::map<std::pair<NodeId, SlotId>, Latest> latest_;
};

}  // namespace orrery::replication
