#include "server/health/stop_safety.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "orrery/replication/zone_count.h"

namespace orrery::server {
namespace {

using membership::Member;

class StopCheck {
 public:
  StopCheck(const NodeHealth& health, StopScope scope, uint64_t now_us)
      : health_(health), view_(*health.view), now_us_(now_us), stopping_{view_.self} {
    const Member* self = view_.Find(view_.self);
    const bool has_zone = scope == StopScope::kZone && self != nullptr && !self->zone.empty();
    for (const Member& member : view_.members) {
      if (member.state == membership::MemberState::kRemoved) continue;
      members_.push_back(&member);
      if (has_zone && member.zone == self->zone) stopping_.insert(member.id);
    }
  }

  std::vector<StopObstacle> Run() && {
    if (view_.is_removed) {
      if (!view_.is_removal_known) Add("leaving", "no member knows yet that this node has left");
    } else if (view_.awaits_meeting || (health_.HasDiskFailed() && stopping_.size() == 1)) {
      // The others do without this node already.
    } else if (!view_.is_compared) {
      Add("starting", "this node has not heard from the cluster yet");
    } else if (health_.IsStalled(now_us_)) {
      Add("stalled", "this node is stuck, so it does not know the state of the cluster");
    } else {
      for (const Member* member : members_) CheckPresence(*member);
      for (const Member* member : members_) CheckWork(*member);
      CheckRemainder();
    }
    return std::move(found_);
  }

 private:
  void Add(std::string_view code, std::string text) { found_.push_back({code, std::move(text)}); }
  void Add(std::string_view code, const Member& member, std::string_view what) {
    Add(code, fmt::format("{}:{} {}", member.host, member.client_port, what));
  }

  // Nodes of the zone may have stopped already, so that they can go one after the other.
  void CheckPresence(const Member& member) {
    const bool stays = !stopping_.contains(member.id);
    const MemberWork* work = health_.WorkOf(member.id, now_us_);
    if (!view_.IsAlive(member.id)) {
      if (stays) Add("member_down", member, "is down");
    } else if (work == nullptr) {
      Add("no_report", member, "does not report its state: it is stuck, or runs an older version");
    } else if (work->is_stopping) {
      if (stays) Add("member_stopping", member, "is stopping");
    } else if (work->view_hash != health_.own.view_hash) {
      Add("views_differ", member, "knows or reaches other members than this node");
    }
  }

  void CheckWork(const Member& member) {
    const MemberWork* work = health_.WorkOf(member.id, now_us_);
    if (work == nullptr || !view_.IsAlive(member.id)) return;
    if (member.state == membership::MemberState::kLeaving) Add("leaving", member, "is leaving the cluster");
    if (work->moves > 0) Add("slots_moving", member, fmt::format("has {} moves left", work->moves));
    if (work->hints > 0) Add("hints_pending", member, fmt::format("has {} hints to deliver", work->hints));
    const bool returns = view_.roles.RankOf(member.id) == replication::Rank::kReturning;
    if (work->is_catching_up || returns)
      Add("catching_up", member, "is catching up, or helps another member to");
  }

  void CheckRemainder() {
    size_t stopping = 0, left = 0, left_with_room = 0;
    replication::ZoneCount zones_left(view_);
    for (const ring::RingMember& member : view_.ring->members()) {
      if (stopping_.contains(member.id)) {
        ++stopping;
      } else if (view_.IsAlive(member.id)) {
        ++left;
        zones_left.Add(member.id);
        left_with_room += view_.HasRoom(member.id) ? 1 : 0;
      }
    }
    const size_t needed = std::max(view_.R(), view_.W());
    // The ring gives each slot homes in two zones or more, if it has two zones and two copies.
    if (left < needed) {
      Add("quorum_lost", fmt::format("the quorums need {} nodes, and {} would be left", needed, left));
    } else if (!zones_left.is_enough_for_writes()) {
      Add("zones_lost",
          fmt::format("writes need {} zones, and {} would be left", view_.write_zones, zones_left.count()));
    } else if (stopping > 0 && view_.Homes() == 1) {
      Add("only_copy", "some slots have no other copy");
    } else if (left_with_room < view_.W() && !view_.is_out_of_room) {
      Add("disk_room", "too few of the other nodes have room on their disks");
    }
  }

  const NodeHealth& health_;
  const replication::ClusterView& view_;
  const uint64_t now_us_;
  std::set<NodeId> stopping_;
  std::vector<const Member*> members_;
  std::vector<StopObstacle> found_;
};

}  // namespace

std::vector<StopObstacle> FindStopObstacles(const NodeHealth& health, StopScope scope, uint64_t now_us) {
  return StopCheck(health, scope, now_us).Run();
}

}  // namespace orrery::server
