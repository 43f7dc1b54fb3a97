#include "orrery/replication/cluster_view.h"

#include <algorithm>

namespace orrery::replication {

std::string ForeignNode::Describe() const {
  return "TWO CLUSTERS: node " + id.ToHex() + " at " + host + ":" + std::to_string(client_port) +
         " belongs to another cluster with " + std::to_string(members) +
         (members == 1 ? " member" : " members");
}

const membership::Member* ClusterView::Find(NodeId node) const {
  const auto it =
      std::find_if(members.begin(), members.end(), [&](const auto& member) { return member.id == node; });
  return it == members.end() ? nullptr : &*it;
}

std::string_view ClusterView::ZoneOf(NodeId node) const {
  const membership::Member* member = Find(node);
  return member == nullptr ? std::string_view() : member->zone;
}

const char* ClusterView::WhyNothingIsServed() const {
  if (is_draining || !is_removal_known) return "this node is about to leave the cluster";
  if (is_removed) return "this node was removed from the cluster";
  // A node that has just started holds commands instead, because it will probably be admitted soon.
  if (!awaits_meeting || !is_compared) return nullptr;
  return why_not_founded.empty() ? kAwaitsMeetingText : why_not_founded.c_str();
}

bool ClusterView::FindLackOfRoom() const {
  if (WhyNothingIsServed() != nullptr) return false;  // clients get that reason instead
  size_t with_room = 0;
  bool is_any_crowded = false;
  for (const membership::Member& member : members) {
    if (!IsAlive(member.id) || !member.HasShare()) continue;
    const DiskState disk = HasRoom(member.id) ? DiskState::kOk : disks.at(member.id);
    if (disk == DiskState::kFull) return true;
    with_room += disk == DiskState::kOk ? 1 : 0;
    is_any_crowded = is_any_crowded || disk == DiskState::kCrowded;
  }
  return is_any_crowded && with_room < W();
}

size_t ClusterView::OthersFindDown(NodeId node) const {
  const auto it = found_down.find(node);
  return it == found_down.end() ? 0 : it->second.size() - it->second.count(self);
}

size_t ClusterView::Homes() const {
  return std::min<size_t>(replication_factor, ring->members().size());
}

size_t ClusterView::R(uint8_t requested) const {
  return std::clamp<size_t>(requested != 0 ? requested : read_quorum, 1, std::max<size_t>(Homes(), 1));
}

size_t ClusterView::W(uint8_t requested) const {
  return std::clamp<size_t>(requested != 0 ? requested : write_quorum, 1, std::max<size_t>(Homes(), 1));
}

}  // namespace orrery::replication
