#include "server/faces/slot_map_replies.h"

#include <fmt/format.h>

#include <utility>

#include "server/faces/cluster_map.h"
#include "server/faces/endpoint.h"

namespace orrery::server {
namespace {

std::string NodeLine(const replication::ClusterView& view, const membership::Member& member,
                     const Endpoint& endpoint, uint64_t now_ms, bool uses_tls) {
  const bool is_self = member.id == view.self;
  const bool alive = view.Serves(member.id);
  const char* doubt = view.OthersFindDown(member.id) > 0 ? ",fail?" : "";
  return fmt::format("{} {}:{}@{}{}{} {}master{} - 0 {} {} {}", member.id.ToName(), endpoint.ip,
                     endpoint.PortFor(uses_tls), member.peer_port, endpoint.hostname.empty() ? "" : ",",
                     endpoint.hostname, is_self ? "myself," : "", alive ? doubt : ",fail",
                     is_self || !alive ? 0 : now_ms, ConfigEpoch(member),
                     alive ? "connected" : "disconnected");
}

void WriteNodeField(std::string_view name, std::string_view value, resp::ReplyWriter& reply) {
  reply.BulkString(name);
  reply.BulkString(value);
}

void WriteNodeField(std::string_view name, int64_t value, resp::ReplyWriter& reply) {
  reply.BulkString(name);
  reply.Integer(value);
}

void WriteSlotNode(const membership::Member& member, const Endpoint& endpoint, EndpointType type,
                   bool uses_tls, resp::ReplyWriter& reply) {
  reply.Array(4);
  type == EndpointType::kUnknown ? reply.Null() : reply.BulkString(endpoint.Host(type));
  reply.Integer(endpoint.PortFor(uses_tls));
  reply.BulkString(member.id.ToName());
  const bool adds_ip = type != EndpointType::kIp;
  const bool adds_hostname = type != EndpointType::kHostname && !endpoint.hostname.empty();
  reply.Map(size_t{adds_ip} + size_t{adds_hostname} + size_t{!member.zone.empty()});
  if (adds_ip) WriteNodeField("ip", endpoint.ip, reply);
  if (adds_hostname) WriteNodeField("hostname", endpoint.hostname, reply);
  if (!member.zone.empty()) WriteNodeField("availability-zone", member.zone, reply);
}

/// Lists only coordinators. The other homes coordinate slots of their own, and clients get confused if a node
/// is a replica here but a master elsewhere. Reads sent to replicas would be forwarded anyway.
std::string ClusterSlotsReply(const NodeAccess& node, const Config& config, resp::Protocol protocol,
                              bool uses_tls) {
  const auto view = node.View();
  std::map<NodeId, std::string> encoded;
  for (const membership::Member& member : view->members) {
    resp::ReplyWriter writer(&encoded[member.id], protocol);
    WriteSlotNode(member, EndpointOf(node, config, member), config.endpoint_type, uses_tls, writer);
  }
  std::vector<SlotRun> runs = SlotRuns(node);
  std::erase_if(runs, [&](const SlotRun& run) { return !encoded.contains(run.coordinator); });
  std::string bytes;
  resp::ReplyWriter reply(&bytes, protocol);
  reply.Array(runs.size());
  for (const SlotRun& run : runs) {
    reply.Array(3);
    reply.Integer(run.slots.first);
    reply.Integer(run.slots.last);
    reply.Raw(encoded[run.coordinator]);
  }
  return bytes;
}

void WriteShardNode(const NodeAccess& node, const Config& config, const membership::Member& member,
                    resp::ReplyWriter& reply) {
  const Endpoint endpoint = EndpointOf(node, config, member);
  const bool has_tls_port = endpoint.tls_port != 0;
  reply.Map(6 + size_t{!endpoint.has_only_tls} + size_t{has_tls_port} + size_t{!endpoint.hostname.empty()} +
            size_t{!member.zone.empty()});
  WriteNodeField("id", member.id.ToName(), reply);
  if (!endpoint.has_only_tls) WriteNodeField("port", endpoint.port, reply);
  if (has_tls_port) WriteNodeField("tls-port", endpoint.tls_port, reply);
  WriteNodeField("ip", endpoint.ip, reply);
  WriteNodeField("endpoint", endpoint.Host(config.endpoint_type), reply);
  if (!endpoint.hostname.empty()) WriteNodeField("hostname", endpoint.hostname, reply);
  WriteNodeField("role", "master", reply);
  WriteNodeField("replication-offset", int64_t{0}, reply);
  WriteNodeField("health", node.View()->Serves(member.id) ? "online" : "fail", reply);
  if (!member.zone.empty()) WriteNodeField("availability-zone", member.zone, reply);
}

}  // namespace

std::string ClusterNodesText(const NodeAccess& node, const Config& config, uint64_t now_ms, bool uses_tls) {
  const auto view = node.View();
  auto slots = CoordinatedSlots(node);
  std::string text;
  for (const membership::Member* member : PresentMembers(*view)) {
    text += NodeLine(*view, *member, EndpointOf(node, config, *member), now_ms, uses_tls);
    for (const ring::SlotRange& range : slots[member->id]) {
      text += range.first == range.last ? fmt::format(" {}", range.first)
                                        : fmt::format(" {}-{}", range.first, range.last);
    }
    text += '\n';
  }
  return text;
}

void WriteClusterShards(const NodeAccess& node, const Config& config, resp::ReplyWriter& reply) {
  const auto view = node.View();
  auto slots = CoordinatedSlots(node);
  const auto members = PresentMembers(*view);
  reply.Array(members.size());
  for (const membership::Member* member : members) {
    reply.Map(2);
    reply.BulkString("slots");
    const auto& ranges = slots[member->id];
    reply.Array(2 * ranges.size());
    for (const ring::SlotRange& range : ranges) {
      reply.Integer(range.first);
      reply.Integer(range.last);
    }
    reply.BulkString("nodes");
    reply.Array(1);
    WriteShardNode(node, config, *member, reply);
  }
}

const std::string& ClusterSlotsCache::Reply(const NodeAccess& node, const ConfigPtr& config,
                                            resp::Protocol protocol, bool uses_tls) {
  const Inputs inputs{node.View(), config, node.OwnershipVersion(), node.Catalog()->generation()};
  if (std::exchange(inputs_, inputs) != inputs) replies_.clear();
  std::string& reply = replies_[{protocol, uses_tls}];
  if (reply.empty()) reply = ClusterSlotsReply(node, *config, protocol, uses_tls);
  return reply;
}

}  // namespace orrery::server
