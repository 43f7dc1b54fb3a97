#include "server/health/node_health.h"

#include <algorithm>

namespace orrery::server {

bool NodeHealth::HasDiskFailed() const {
  return view->HasDiskFailed(view->self);
}

const MemberWork* NodeHealth::WorkOf(NodeId node, uint64_t now_us) const {
  if (node == view->self) return &own;
  const auto peer = peers.find(node);
  if (peer == peers.end() || now_us > peer->second.received_us + kLifetimeUs) return nullptr;
  return &peer->second.report.work;
}

bool NodeHealth::AreDisksOverloaded() const {
  if (HasDiskFailed()) return false;  // its writers get an error at once
  size_t members = 0, behind = 0;
  for (const membership::Member& member : view->members) {
    if (!view->IsAlive(member.id) || !member.HasShare()) continue;
    ++members;
    const MemberWork* work = WorkOf(member.id, taken_us);
    if (work != nullptr && work->is_disk_behind) ++behind;
  }
  return behind > 0 && 2 * behind >= members;
}

bool NodeHealth::HaveOthersAllRows() const {
  return view->Homes() > 1 && std::ranges::all_of(view->members, [this](const membership::Member& member) {
           if (member.id == view->self || member.state == membership::MemberState::kRemoved) return true;
           const MemberWork* work = WorkOf(member.id, taken_us);
           return view->IsAlive(member.id) && work != nullptr && work->moves == 0 &&
                  work->view_hash == own.view_hash;
         });
}

bool IsServing(const replication::ClusterView& view) {
  if (view.ring->members().empty() || view.awaits_meeting) return false;
  const size_t alive = static_cast<size_t>(std::count_if(
      view.alive.begin(), view.alive.end(), [&](NodeId node) { return view.ring->Contains(node); }));
  return alive >= std::max(view.R(), view.W());
}

// A node that catches up is ready, because it passes commands on. So is one that answers OOM: all nodes do
// then, and clients must get in to delete something.
std::string_view WhyNotReady(const NodeHealth& health, uint64_t now_us) {
  const replication::ClusterView& view = *health.view;
  const membership::Member* self = view.Find(view.self);
  if (health.own.is_stopping) return "stopping";
  if (health.IsStalled(now_us)) return "stalled";
  if (health.HasDiskFailed()) return "disk_failed";
  if (view.is_removed) return "removed";
  if (view.is_draining || (self != nullptr && self->state == membership::MemberState::kLeaving))
    return "leaving";
  if (!view.is_compared) return "starting";
  if (view.awaits_meeting) return "no_cluster";
  return IsServing(view) ? "" : "no_quorum";
}

}  // namespace orrery::server
