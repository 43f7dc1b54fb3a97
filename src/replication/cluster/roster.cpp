#include "replication/cluster/roster.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {

using membership::Member;
using membership::MembershipMap;
using membership::MemberState;

ring::RingMember RingMemberOf(const Member& member) {
  return {member.id, member.weight, member.zone, member.token_seed};
}

std::vector<ring::RingMember> RingMembersOf(const MembershipMap& map) {
  std::vector<ring::RingMember> members;
  for (const auto& [id, member] : map.entries()) {
    if (member.state == MemberState::kUp) members.push_back(RingMemberOf(member));
  }
  return members;
}

Roster::Roster(const ControlContext* context, NodeState stored, storage::RowStore* store,
               runtime::Random* random)
    : context_(*context),
      stored_(std::move(stored)),
      store_(*store),
      detector_(context->options.failure_detector),
      gossip_(&stored_.members, stored_.id, random) {}

bool Roster::KnowsAnyOf(const MembershipMap& map) const {
  return std::any_of(map.entries().begin(), map.entries().end(),
                     [this](const auto& entry) { return Knows(entry.first); });
}

bool Roster::IsMember(NodeId node) const {
  const Member* member = members().Find(node);
  return member != nullptr && member->state != MemberState::kRemoved;
}

bool Roster::ClusterHasData() const {
  const auto present = members().Present();
  return context_.hooks.has_data() ||
         std::any_of(present.begin(), present.end(), [](const Member& m) { return m.has_data; });
}

bool Roster::CanDoWithout(NodeId node) const {
  const auto up = RingMembersOf(members());
  const auto has_share = [node](const ring::RingMember& m) { return m.id != node && m.weight > 0; };
  return std::count_if(up.begin(), up.end(), has_share) >= context_.options.replication_factor;
}

// ---- changing the map ----

bool Roster::Merge(const MembershipMap& map) {
  bool changed = false;
  for (const auto& [id, member] : map.entries()) changed |= Merge(member);
  return changed;
}

void Roster::UpdateOwnEntry(Member entry) {
  ++entry.version;
  Merge(entry);
}

void Roster::DescribeProcess(Member* entry) const {
  const ClusterOptions& options = context_.options;
  entry->id = self();
  entry->host = options.host;
  entry->client_port = options.client_port;
  entry->peer_port = options.peer_port;
  entry->weight = options.weight;
  entry->zone = options.zone;
  entry->incarnation = stored_.incarnation;
  entry->DeclareFeatures(kCurrentFeatureLevel);
}

void Roster::WriteOwnEntry() {
  Member entry = Knows(self()) ? own() : Member();
  DescribeProcess(&entry);
  entry.has_data = context_.hooks.has_data();
  if (entry.has_data && members().Founders() == nullptr) {
    // Our weight or zone may have changed since the data came. The others have placed it by the old ones.
    MembershipMap at_first_write = members();
    ++entry.version;
    if (!Knows(self()) || ORRERY_MUTATION("founded-with-a-later-share")) at_first_write.Merge(entry);
    entry.founders = RingMembersOf(at_first_write);
  }
  if (!Knows(self()) || entry != own()) UpdateOwnEntry(std::move(entry));
}

// ---- applying changes ----

void Roster::Apply() {
  SyncCriticalChanges();
  Save();
  UpdatePeers();
  UpdateRing();
  UpdateFounders();
  context_.publish_view();
}

void Roster::ApplyAndSpread() {
  Apply();
  Spread();
}

void Roster::Save() {
  stored_.awaits_meeting = context_.state.awaits_meeting();
  SaveNodeState(stored_, &store_);
}

void Roster::SyncCriticalChanges() {
  // A node that forgot about the cluster's data would admit a newcomer without moving any slots to it.
  if (ClusterHasData() && !std::exchange(knew_of_data_, true)) context_.hooks.sync_turn();
  // A removed node would come back if the only member that knew of the removal forgot it.
  const auto present = members().Present();
  const size_t removals = members().size() - present.size();
  if (removals > std::exchange(removals_, removals)) context_.hooks.sync_turn();
  // A node that forgot an upgrade would refuse new features for as long as that member is away.
  size_t missing_levels = 0;
  feature_level_ = kCurrentFeatureLevel;
  for (const Member& member : present) {
    const uint32_t level = std::min(member.RunningLevel(), kCurrentFeatureLevel);
    feature_level_ = std::min(feature_level_, level);
    missing_levels += kCurrentFeatureLevel - level;
  }
  if (missing_levels != std::exchange(missing_levels_, missing_levels)) context_.hooks.sync_turn();
}

void Roster::UpdatePeers() {
  std::vector<Member> peers = members().Present();
  std::erase_if(peers, [this](const Member& member) { return member.id == self(); });
  const std::set<NodeId> before = std::exchange(peers_, {});
  for (const Member& peer : peers) {
    peers_.insert(peer.id);
    // A new member is alive if we already have a link to it. A known member stays down until we hear from it.
    if (!before.contains(peer.id) && linked_.contains(peer.id) && !detector_.IsAlive(peer.id)) {
      detector_.OnConnected(peer.id, context_.NowUs());
    }
  }
  context_.hooks.set_peers(peers);
}

void Roster::UpdateRing() {
  std::vector<ring::RingMember> up = RingMembersOf(members());
  if (ring_ && up == ring_members_) return;
  ring_members_ = std::move(up);
  ring_ = context_.hooks.build_ring(ring_members_, context_.options.replication_factor);
  if (!ORRERY_MUTATION("members-not-synced")) context_.hooks.sync_turn();
}

void Roster::UpdateFounders() {
  const auto* founders = members().Founders();
  if (founders == nullptr) {
    founders_ = nullptr;
    founder_members_.clear();
    return;
  }
  if (founders_ && *founders == founder_members_) return;
  founder_members_ = *founders;
  founders_ = founder_members_ == ring_members_
                  ? ring_
                  : context_.hooks.build_ring(founder_members_, context_.options.replication_factor);
  context_.hooks.sync_turn();
}

void Roster::InvalidateRings() {
  ring_members_.clear();
  founder_members_.clear();
}

void Roster::Describe(ClusterView* view) const {
  view->self = self();
  view->members = members().Present();
  view->alive.insert(self());
  for (const auto& [id, member] : members().entries()) {
    if (member.state == MemberState::kRemoved) {
      view->removed.insert(id);
    } else if (IsAlive(id)) {
      view->alive.insert(id);
    }
  }
  view->disks = disks_;
  view->ring = ring_;
  view->founders = founders_;
  view->is_removed = is_removed();
  view->feature_level = feature_level_;
}

std::set<NodeId> Roster::DownMembers() const {
  std::set<NodeId> down;
  for (const auto& [id, member] : members().entries()) {
    if (id != self() && member.state != MemberState::kRemoved && !IsAlive(id)) down.insert(id);
  }
  return down;
}

// ---- disks ----

DiskState Roster::DiskOf(NodeId node) const {
  const auto found = disks_.find(node);
  return found == disks_.end() ? DiskState::kOk : found->second;
}

bool Roster::SetDisk(NodeId node, DiskState state) {
  if (DiskOf(node) == state) return false;
  disks_.erase(node);
  if (state != DiskState::kOk) disks_[node] = state;
  return true;
}

// ---- links ----

std::vector<NodeId> Roster::LinkedMembers() const {
  std::vector<NodeId> peers;
  for (NodeId node : linked_) {
    if (IsMember(node)) peers.push_back(node);
  }
  return peers;
}

void Roster::RemoveLink(NodeId peer) {
  linked_.erase(peer);
  disks_.erase(peer);
  detector_.OnDisconnected(peer);
  gossip_.ForgetOpinionOf(peer);
}

void Roster::SendGossip(const std::vector<membership::Gossip::Message>& messages) const {
  for (const auto& message : messages) context_.Send(message.to, ControlKind::kGossip, message.bytes);
}

}  // namespace orrery::replication
