#pragma once

#include <bitset>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "server/ports/node_access.h"

namespace orrery::server {

/// Adjacent slots that currently have the same coordinator.
struct SlotRun {
  ring::SlotRange slots;
  NodeId coordinator;
};

/// The current runs of the whole ring. Omits slots that have no coordinator.
std::vector<SlotRun> SlotRuns(const NodeAccess& node);
/// The slot's current coordinator: the first live home with the lowest rank, or else the first live fallback.
/// Returns an empty id if there is none.
NodeId CoordinatorOf(const NodeAccess& node, SlotId slot);
/// The same, for a caller that already has node.View().
NodeId CoordinatorOf(const NodeAccess& node, const replication::ClusterView& view, SlotId slot);
/// How many slots each node is a home of.
std::map<NodeId, uint32_t> HomeCounts(const NodeAccess& node);
/// The slots that each node coordinates now, in order.
std::map<NodeId, std::vector<ring::SlotRange>> CoordinatedSlots(const NodeAccess& node);
uint32_t CountSlots(const std::vector<ring::SlotRange>& ranges);

/// The slots that this node coordinates now.
std::bitset<kSlotCount> OwnSlots(const NodeAccess& node);

/// Keeps OwnSlots until the slot map changes, because every call of SCAN needs it. One per loop.
class OwnSlotsCache {
 public:
  const std::bitset<kSlotCount>& Get(const NodeAccess& node);

 private:
  replication::ClusterViewPtr view_;
  uint64_t ownership_version_ = 0;
  std::bitset<kSlotCount> slots_;
};

/// In Redis, config epochs order claims to slots. We report the version of the node's membership entry
/// instead.
inline uint64_t ConfigEpoch(const membership::Member& member) {
  return member.version;
}

/// All members except permanently removed ones, sorted by id.
std::vector<const membership::Member*> PresentMembers(const replication::ClusterView& view);
/// Finds a member by its id (40 or 16 hex digits) or its client address (host:port). Returns nullptr if there
/// is no such member.
const membership::Member* FindMember(const replication::ClusterView& view, std::string_view text);

}  // namespace orrery::server
