#pragma once

#include <algorithm>
#include <string_view>

#include "orrery/base/inlined_vector.h"
#include "orrery/replication/cluster_view.h"

namespace orrery::replication {

/// Counts the zones of some nodes. As in the ring, a node without a zone is a zone by itself. Valid as long
/// as the view.
class ZoneCount {
 public:
  explicit ZoneCount(const ClusterView& view) : view_(view) {}

  /// Returns whether the node brings a new zone. REQUIRES: it was not added before.
  bool Add(NodeId node) {
    const std::string_view zone = view_.ZoneOf(node);
    if (!zone.empty() && std::ranges::contains(zones_, zone)) return false;
    zones_.push_back(zone);
    return true;
  }
  size_t count() const { return zones_.size(); }
  bool is_enough_for_writes() const { return count() >= view_.write_zones; }

 private:
  const ClusterView& view_;
  absl::InlinedVector<std::string_view, 4> zones_;
};

}  // namespace orrery::replication
