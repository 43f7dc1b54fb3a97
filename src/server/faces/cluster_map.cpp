#include "server/faces/cluster_map.h"

#include <algorithm>

#include "server/health/client_address.h"

namespace orrery::server {

NodeId CoordinatorOf(const NodeAccess& node, SlotId slot) {
  return CoordinatorOf(node, *node.View(), slot);
}

NodeId CoordinatorOf(const NodeAccess& node, const replication::ClusterView& view, SlotId slot) {
  if (view.awaits_meeting) return {};
  const auto serves = [&](NodeId home) { return view.Serves(home); };
  const auto rank_of = [&](NodeId home) { return view.roles.RankOf(home); };
  if (const NodeId home = replication::FirstOfLowestRank(node.HomesOf(slot), serves, rank_of)) return home;
  for (NodeId fallback : node.FallbacksOf(slot)) {
    if (view.Serves(fallback)) return fallback;
  }
  return {};
}

std::map<NodeId, uint32_t> HomeCounts(const NodeAccess& node) {
  std::map<NodeId, uint32_t> counts;
  for (uint32_t slot = 0; slot < kSlotCount; ++slot) {
    for (NodeId home : node.HomesOf(static_cast<SlotId>(slot))) ++counts[home];
  }
  return counts;
}

std::vector<SlotRun> SlotRuns(const NodeAccess& node) {
  std::vector<SlotRun> runs;
  const auto view = node.View();
  for (uint32_t i = 0; i < kSlotCount; ++i) {
    const auto slot = static_cast<SlotId>(i);
    const NodeId coordinator = CoordinatorOf(node, *view, slot);
    if (!coordinator) continue;
    const bool joins =
        !runs.empty() && runs.back().slots.last + 1 == slot && runs.back().coordinator == coordinator;
    if (joins) {
      runs.back().slots.last = slot;
    } else {
      runs.push_back({{slot, slot}, coordinator});
    }
  }
  return runs;
}

std::map<NodeId, std::vector<ring::SlotRange>> CoordinatedSlots(const NodeAccess& node) {
  std::map<NodeId, std::vector<ring::SlotRange>> slots;
  const auto view = node.View();
  for (uint32_t i = 0; i < kSlotCount; ++i) {
    const auto slot = static_cast<SlotId>(i);
    const NodeId coordinator = CoordinatorOf(node, *view, slot);
    if (!coordinator) continue;
    std::vector<ring::SlotRange>& ranges = slots[coordinator];
    if (!ranges.empty() && ranges.back().last + 1 == slot) {
      ranges.back().last = slot;
    } else {
      ranges.push_back({slot, slot});
    }
  }
  return slots;
}

uint32_t CountSlots(const std::vector<ring::SlotRange>& ranges) {
  uint32_t count = 0;
  for (const ring::SlotRange& range : ranges) count += range.last - range.first + 1U;
  return count;
}

std::bitset<kSlotCount> OwnSlots(const NodeAccess& node) {
  std::bitset<kSlotCount> slots;
  const auto view = node.View();
  for (uint32_t slot = 0; slot < kSlotCount; ++slot)
    slots[slot] = CoordinatorOf(node, *view, static_cast<SlotId>(slot)) == view->self;
  return slots;
}

const std::bitset<kSlotCount>& OwnSlotsCache::Get(const NodeAccess& node) {
  if (view_ != node.View() || ownership_version_ != node.OwnershipVersion()) {
    view_ = node.View();
    ownership_version_ = node.OwnershipVersion();
    slots_ = OwnSlots(node);
  }
  return slots_;
}

std::vector<const membership::Member*> PresentMembers(const replication::ClusterView& view) {
  std::vector<const membership::Member*> present;
  for (const membership::Member& member : view.members) {
    if (member.state != membership::MemberState::kRemoved) present.push_back(&member);
  }
  std::sort(present.begin(), present.end(), [](const auto* a, const auto* b) { return a->id < b->id; });
  return present;
}

const membership::Member* FindMember(const replication::ClusterView& view, std::string_view text) {
  const auto id = NodeId::FromName(text);
  for (const membership::Member* member : PresentMembers(view)) {
    if ((id && member->id == *id) || ClientAddress(*member) == text) return member;
  }
  return nullptr;
}

}  // namespace orrery::server
