#include "server/follow/follower.h"

#include <algorithm>

namespace orrery::server::follow {
namespace {

// A node that was paused or cut off gets the catalog within this time.
constexpr uint64_t kCatchUpUs = 2'000'000;
constexpr uint64_t kPausedUs = 1'000'000;
// Every report makes every node sync its disk.
constexpr uint64_t kReportUs = 1'000'000;
constexpr size_t kAllWindowsBytes = size_t{32} << 20;
constexpr size_t kWindowBytesMin = size_t{2} << 20;

std::map<NodeId, uint64_t> LivingMembers(const replication::ClusterView& view) {
  std::map<NodeId, uint64_t> living;
  for (const membership::Member& member : view.members) {
    if (view.IsAlive(member.id)) living[member.id] = member.incarnation;
  }
  return living;
}

// Both sides of a partition accept writes, but only one of them may follow.
bool MayLink(const replication::ClusterView& view) {
  const auto is_alive = [&](const membership::Member& member) { return view.IsAlive(member.id); };
  return view.is_compared && view.Supports(kFollowingLevel) && view.WhyNothingIsServed() == nullptr &&
         2 * std::ranges::count_if(view.members, is_alive) > std::ssize(view.members);
}

std::optional<Report> ClaimIfVacant(const replication::ClusterView& view, Report report) {
  const std::map<NodeId, uint64_t> living = LivingMembers(view);
  if (living.contains(report.node) || living.begin()->first != view.self) return std::nullopt;
  report.node = view.self;
  for (LinkStatus& link : report.links) {
    link.is_verified = false;
    if (link.state != LinkStatus::State::kHalted) link.state = LinkStatus::State::kConnecting;
  }
  return report;
}

}  // namespace

std::optional<Report> Follower::Tick(const replication::ClusterView& view, const Order& order,
                                     const Report& stored) {
  const uint64_t now_us = environment_.MonotonicUs();
  const bool may_link = MayLink(view);
  const bool was_paused = now_us > std::exchange(ticked_us_, now_us) + kPausedUs;
  if (!may_link || was_paused) informed_us_ = now_us + kCatchUpUs;
  const bool is_informed = now_us >= informed_us_;
  if (!may_link || !order.is_active() || order.id != order_id_ || stored.node != view.self) Stop();
  if (!discovery_) {
    if (!is_informed || !order.is_active()) return std::nullopt;
    if (stored.node != view.self) return ClaimIfVacant(view, stored);
    Start(order, stored);
  }
  if (order.version.time != order_time_) OnOrderRepeated(order);
  discovery_->Tick();
  MatchMasters(discovery_->masters());
  if (was_paused) incarnations_.clear();
  WatchMembers(view);
  for (const auto& [slots, link] : links_) link->Tick();
  return is_informed ? DueReport(stored) : std::nullopt;
}

void Follower::Stop() {
  if (discovery_) environment_.Note("This node has closed its links to the source");
  discovery_.reset();
  links_.clear();
}

void Follower::Start(const Order& order, const Report& stored) {
  environment_.Note("This node links the cluster to " + order.source.ToText());
  order_id_ = order.id;
  order_time_ = stored.order_time;
  std::vector<Address> masters;
  for (const LinkStatus& link : stored.links) {
    masters.push_back(link.source);
    AddLink(link, stored.links.size());
  }
  discovery_.emplace(&environment_, order.source, masters);
}

// The address may be new, and halted links get another try.
void Follower::OnOrderRepeated(const Order& order) {
  order_time_ = order.version.time;
  discovery_.emplace(&environment_, order.source, std::vector<Address>());
  for (const auto& [slots, link] : links_) link->Restart();
}

void Follower::AddLink(const LinkStatus& start, size_t link_count) {
  const size_t window_bytes = std::max(kWindowBytesMin, kAllWindowsBytes / link_count);
  links_[start.slots] = std::make_unique<Link>(&environment_, order_id_, start, window_bytes);
}

// A master that has gained or lost slots gets a new link, and thus a full sync. While a resharding goes on,
// each new link is replaced before it connects. Its sync number shows a cut-over that the keys are out of
// date.
void Follower::MatchMasters(const Masters& masters) {
  if (masters.empty()) return;
  uint64_t last_sync = 0;
  for (const auto& [slots, link] : links_) {
    if (!masters.contains(slots)) last_sync = std::max(last_sync, link->status().sync_number);
  }
  std::erase_if(links_, [&](const auto& entry) { return !masters.contains(entry.first); });
  for (const auto& [slots, master] : masters) {
    if (!links_.contains(slots)) {
      AddLink({.slots = slots, .sync_number = last_sync}, masters.size());
      if (last_sync != 0) links_[slots]->Defer();
    }
    links_[slots]->SetSource(master);
  }
}

void Follower::WatchMembers(const replication::ClusterView& view) {
  const std::map<NodeId, uint64_t> living = LivingMembers(view);
  if (std::exchange(incarnations_, living) == living) return;
  for (const auto& [slots, link] : links_) link->OnMembersChanged();
}

std::optional<Report> Follower::DueReport(const Report& stored) {
  Report report{order_id_, order_time_, stored.node, discovery_->error()};
  for (const auto& [slots, link] : links_) report.links.push_back(link->status());
  const auto summary = [](const LinkStatus& link) { return std::pair(link.state, link.is_verified); };
  const bool is_urgent = !std::ranges::equal(report.links, stored.links, {}, summary, summary);
  if (report == stored || (!is_urgent && ticked_us_ < reported_us_ + kReportUs)) return std::nullopt;
  reported_us_ = ticked_us_;
  return report;
}

}  // namespace orrery::server::follow
