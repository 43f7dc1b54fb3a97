#include "server/console/cluster_picture.h"

#include <cmath>

#include "server/console/json.h"
#include "server/faces/cluster_map.h"
#include "server/health/backup_record.h"
#include "server/health/client_address.h"
#include "server/health/succession.h"

namespace orrery::server {
namespace {

template <typename Map>
typename Map::mapped_type ValueOrDefault(const Map& map, NodeId node) {
  const auto found = map.find(node);
  return found == map.end() ? typename Map::mapped_type{} : found->second;
}

Json SummaryJson(const MemberSummary* summary, const Viewer& viewer) {
  if (summary == nullptr) return {};
  return Json::Object(
      {{"figures", summary->figures},
       {"slow_commands", viewer.may_see_slow_commands ? Json(summary->slow_commands) : Json()},
       {"hot_keys", viewer.may_see_hot_keys ? Json(summary->hot_keys) : Json()}});
}

Json MemberJson(const membership::Member& member, const NodeHealth& health, const MemberSummary& own,
                const Viewer& viewer) {
  const replication::ClusterView& view = *health.view;
  const PeerHealth peer = ValueOrDefault(health.peers, member.id);
  const bool is_fresh = viewer.now_us <= peer.summary_received_us + NodeHealth::kLifetimeUs;
  const MemberSummary* summary = member.id == view.self ? &own : is_fresh ? peer.summary.get() : nullptr;
  return Json::Object({
      {"id", member.id.ToHex()},
      {"address", ClientAddress(member)},
      {"name", AnnouncedName(member.id, *health.catalog)},
      {"zone", member.zone},
      {"weight", member.weight},
      {"slots", ValueOrDefault(health.home_counts, member.id)},
      {"is_alive", view.IsAlive(member.id)},
      {"is_leaving", member.state == membership::MemberState::kLeaving},
      {"down_for",
       Json::Array(ValueOrDefault(view.found_down, member.id), [](NodeId by) { return by.ToHex(); })},
      {"disk", NameOf(ValueOrDefault(view.disks, member.id))},
      {"feature_level", member.RunningLevel()},
      {"round_trip_us", peer.timing ? Json(peer.timing->round_trip_us) : Json()},
      {"clock_offset_us", peer.timing ? std::llround(peer.timing->clock_offset_us) : 0},
      {"summary", SummaryJson(summary, viewer)},
  });
}

Json EventJson(const ClusterEvent& event) {
  constexpr std::string_view kTones[] = {"plain", "good", "bad"};
  return Json::Object(
      {{"time_ms", event.unix_ms}, {"tone", kTones[static_cast<size_t>(event.tone)]}, {"text", event.text}});
}

Json BackupJson(const BackupRecord& record) {
  if (record.series == 0) return {};
  return Json::Object({{"time_ms", record.latest.started_ms},
                       {"node", record.latest.node.ToHex()},
                       {"path", record.latest.path},
                       {"keys", record.latest.keys},
                       {"bytes", record.latest.bytes},
                       {"error", record.error},
                       {"tried_by", record.node.ToHex()}});
}

}  // namespace

std::string PictureOfCluster(const NodeHealth& health, const MemberSummary& own, const Config& config,
                             const Viewer& viewer) {
  const replication::ClusterView& view = *health.view;
  const auto describe_member = [&](const auto& member) { return MemberJson(member, health, own, viewer); };
  const auto describe_foreigner = [](const replication::ForeignNode& node) { return node.Describe(); };
  const Json picture = Json::Object({
      {"time_ms", viewer.unix_ms},
      {"name", config.cluster_name},
      {"self", view.self.ToHex()},
      {"n", view.Homes()},
      {"r", view.R()},
      {"w", view.W()},
      {"not_ready", WhyNotReady(health, viewer.now_us)},
      {"why_not_founded", view.why_not_founded},
      {"is_out_of_room", view.is_out_of_room},
      {"may_see_slow_commands", viewer.may_see_slow_commands},
      {"may_see_hot_keys", viewer.may_see_hot_keys},
      {"foreign_nodes", Json::Array(view.foreign_nodes, describe_foreigner)},
      {"members", Json::Array(view.members, describe_member)},
      {"events", Json::Array(*health.events, EventJson)},
      {"backup", BackupJson(ReadBackupRecord(*health.catalog))},
  });
  return picture.text();
}

}  // namespace orrery::server
