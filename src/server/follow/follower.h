#pragma once

#include <map>
#include <memory>
#include <optional>

#include "orrery/replication/cluster_view.h"
#include "server/follow/discovery.h"
#include "server/follow/link.h"

namespace orrery::server::follow {

/// Decides whether this node is the linking node, and then keeps one link to each master of the source. One
/// per node. Deterministic. Two nodes may both link for a while; the slots' bookmarks make that safe.
class Follower {
 public:
  explicit Follower(Environment* environment) : environment_(*environment) {}

  /// Call it about ten times a second. `stored` is the catalog's report. Returns a report that should replace
  /// it, if one is due.
  std::optional<Report> Tick(const replication::ClusterView& view, const Order& order, const Report& stored);

 private:
  void Stop();
  void Start(const Order& order, const Report& stored);
  void OnOrderRepeated(const Order& order);
  void AddLink(const LinkStatus& start, size_t link_count);
  void MatchMasters(const Masters& masters);
  void WatchMembers(const replication::ClusterView& view);
  std::optional<Report> DueReport(const Report& stored);

  Environment& environment_;
  uint64_t ticked_us_ = 0;
  uint64_t informed_us_ = 0;  ///< until then, the catalog may be out of date
  uint64_t reported_us_ = 0;
  uint64_t order_id_ = 0;
  uint64_t order_time_ = 0;
  std::optional<Discovery> discovery_;  ///< set while this node links
  std::map<SlotRanges, std::unique_ptr<Link>> links_;
  std::map<NodeId, uint64_t> incarnations_;  ///< of the members that are alive
};

}  // namespace orrery::server::follow
