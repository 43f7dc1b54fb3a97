#include "server/health/cluster_history.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "server/health/client_address.h"
#include "server/health/succession.h"

namespace orrery::server {
namespace {

using Tone = ClusterEvent::Tone;

/// A shorter pause does not end a move.
constexpr uint64_t kMovePauseUs = 2'000'000;

replication::DiskState DiskStateIn(const replication::ClusterView& view, NodeId node) {
  const auto found = view.disks.find(node);
  return found == view.disks.end() ? replication::DiskState::kOk : found->second;
}

}  // namespace

void ClusterHistory::Observe(const NodeHealth& health, uint64_t unix_ms) {
  if (!health.view->is_compared) return;
  unix_ms_ = unix_ms;
  if (view_ == nullptr) {
    Add(Tone::kPlain, "This node started");
    backups_ = ReadBackupRecord(*health.catalog);
  } else if (view_ != health.view) {
    CompareMembers(*health.view);
  }
  view_ = health.view;
  CompareMoves(health);
  if (std::exchange(catalog_, health.catalog) != health.catalog) CompareBackups(ReadBackupRecord(*catalog_));
}

void ClusterHistory::CompareMembers(const replication::ClusterView& view) {
  for (const membership::Member& member : view.members) {
    const membership::Member* before = view_->Find(member.id);
    before == nullptr ? Add(Tone::kGood, member, "joined the cluster") : CompareMember(*before, member, view);
  }
  for (const membership::Member& member : view_->members) {
    if (view.Find(member.id) != nullptr) continue;
    const bool was_leaving = member.state == membership::MemberState::kLeaving;
    Add(Tone::kPlain, member, was_leaving ? "left the cluster" : "was removed");
  }
}

void ClusterHistory::CompareMember(const membership::Member& before, const membership::Member& now,
                                   const replication::ClusterView& view) {
  if (before.incarnation != now.incarnation) Add(Tone::kPlain, now, "started again");
  if (const bool is_alive = view.IsAlive(now.id); is_alive != view_->IsAlive(now.id))
    is_alive ? Add(Tone::kGood, now, "is in reach") : Add(Tone::kBad, now, "went out of reach");
  if (before.state != now.state && now.state == membership::MemberState::kLeaving)
    Add(Tone::kPlain, now, "began to leave");
  if (before.weight != now.weight) Add(Tone::kPlain, now, fmt::format("got the weight {}", now.weight));
  if (before.zone != now.zone) Add(Tone::kPlain, now, fmt::format("moved to the zone '{}'", now.zone));
  // Nothing is known about the disk of a member without a link.
  const replication::DiskState disk = DiskStateIn(view, now.id);
  const bool is_ok = disk == replication::DiskState::kOk;
  if (disk != DiskStateIn(*view_, now.id) && (!is_ok || view.IsAlive(now.id)))
    Add(is_ok ? Tone::kGood : Tone::kBad, now, fmt::format("reports its disk as {}", NameOf(disk)));
}

void ClusterHistory::CompareMoves(const NodeHealth& health) {
  const auto has_moves = [](const auto& peer) { return peer.second.report.work.moves > 0; };
  if (health.own.moves > 0 || std::ranges::any_of(health.peers, has_moves)) {
    if (std::exchange(moved_us_, health.taken_us) == 0) Add(Tone::kPlain, "Slots began to move");
  } else if (moved_us_ != 0 && health.taken_us > moved_us_ + kMovePauseUs) {
    moved_us_ = 0;
    Add(Tone::kGood, "Slots stopped moving");
  }
}

void ClusterHistory::CompareBackups(const BackupRecord& record) {
  if (std::exchange(backups_, record) == record || record.is_running) return;
  record.error.empty() ? Add(Tone::kGood, fmt::format("Backed up {} keys", record.latest.keys))
                       : Add(Tone::kBad, "A backup failed: " + record.error);
}

void ClusterHistory::Add(Tone tone, const membership::Member& member, std::string_view what) {
  const std::string name = AnnouncedName(member.id, *catalog_);
  Add(tone, fmt::format("{} {}", name.empty() ? ClientAddress(member) : name, what));
}

void ClusterHistory::Add(Tone tone, std::string text) {
  auto events = std::make_shared<ClusterEvents>(*events_);
  if (events->size() == kEventsMax) events->pop_back();
  events->push_front({unix_ms_, tone, std::move(text)});
  events_ = std::move(events);
}

}  // namespace orrery::server
