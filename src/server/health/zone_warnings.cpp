#include "server/health/zone_warnings.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "orrery/replication/zone_count.h"

namespace orrery::server {

std::vector<std::string> FindZoneWarnings(const replication::ClusterView& view,
                                          std::string_view coordinator_zone) {
  const std::vector<ring::RingMember>& members = view.ring->members();
  replication::ZoneCount all(view);
  std::map<std::string_view, size_t> sizes;  // of the zones with a name
  for (const ring::RingMember& member : members) {
    all.Add(member.id);
    if (!member.zone.empty()) ++sizes[member.zone];
  }
  const size_t zones = all.count();
  const size_t zones_per_slot = std::min(zones, view.Homes());
  std::vector<std::string> lines;
  if (!coordinator_zone.empty() && !sizes.contains(coordinator_zone))
    lines.push_back(
        fmt::format("coordinator-zone is {}, but no member with a share is there", coordinator_zone));
  if (view.write_zones > std::max<size_t>(zones_per_slot, 1)) {
    lines.push_back(fmt::format("all writes are refused: write-zones is {}, but a slot's copies are in {}",
                                view.write_zones, zones_per_slot));
    return lines;
  }
  if (zones < 2 || sizes.empty()) return lines;

  const size_t needed = std::max(view.R(), view.W());
  for (const auto& [zone, size] : sizes) {
    if (members.size() - size >= needed) continue;
    lines.push_back(
        fmt::format("the cluster cannot lose zone {}: the quorums need {} nodes, and {} would be left", zone,
                    needed, members.size() - size));
  }
  if (view.write_zones == zones)
    lines.push_back(fmt::format("writes stop if any zone is lost, because write-zones is {}", zones));
  // The ring spreads a slot's homes over as many zones as it can.
  const size_t homes_in_one_zone = view.Homes() + 1 - zones_per_slot;
  if (view.write_zones == 1 && view.W() <= homes_in_one_zone)
    lines.emplace_back("an acknowledged write may be in only one zone; see write-zones");
  return lines;
}

}  // namespace orrery::server
