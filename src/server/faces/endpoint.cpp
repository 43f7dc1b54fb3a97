#include "server/faces/endpoint.h"

#include "orrery/base/codec.h"
#include "orrery/base/feature_level.h"

namespace orrery::server {
namespace {

std::string EndpointEntryName(NodeId member) {
  return "endpoint/" + member.ToHex();
}

uint16_t TlsPortForClusterClients(const Config& config) {
  if (!config.HasTlsPort()) return 0;
  if (config.announce_client_tls_port != 0) return config.announce_client_tls_port;
  if (config.cluster_client_tls_port != 0) return config.cluster_client_tls_port;
  if (config.announce_tls_port != 0) return config.announce_tls_port;
  // As in Redis, cluster-announce-port also serves a node that has only a TLS port.
  return config.port == 0 && config.announce_port != 0 ? config.announce_port : config.tls_port;
}

PortPair PortsForSentinelClients(const Config& config) {
  if (config.HasSentinelMasterPort()) return {config.sentinel_master_port, config.sentinel_master_tls_port};
  PortPair ports{config.port, config.tls_port};
  // As in Redis, cluster-announce-port also serves a node that has only a TLS port.
  uint16_t& main_port = ports.plain != 0 ? ports.plain : ports.tls;
  if (main_port != 0 && config.announce_port != 0) main_port = config.announce_port;
  if (ports.tls != 0 && config.announce_tls_port != 0) ports.tls = config.announce_tls_port;
  return ports;
}

Endpoint ConfiguredEndpoint(const Config& config) {
  Endpoint endpoint{config.announce_client_ip, config.announce_hostname};
  endpoint.tls_port = TlsPortForClusterClients(config);
  endpoint.has_only_tls = config.HasTlsPort() && config.port == 0 && config.cluster_client_port == 0;
  if (!endpoint.has_only_tls)
    endpoint.port =
        config.announce_client_port != 0 ? config.announce_client_port : config.cluster_client_port;
  endpoint.sentinel = {config.sentinel_port, config.sentinel_tls_port};
  if (config.HasSentinelPort()) endpoint.sentinel_master = PortsForSentinelClients(config);
  return endpoint;
}

std::string EncodeEndpoint(const Endpoint& endpoint) {
  std::string bytes;
  Encoder out(&bytes);
  out.PutBytes(endpoint.ip);
  out.PutBytes(endpoint.hostname);
  out.PutU16(endpoint.port);
  out.PutU16(endpoint.tls_port);
  out.PutU8(endpoint.has_only_tls ? 1 : 0);
  for (const PortPair& ports : {endpoint.sentinel, endpoint.sentinel_master}) {
    out.PutU16(ports.plain);
    out.PutU16(ports.tls);
  }
  return bytes;
}

/// Ignores trailing bytes, so that later versions can add fields.
Endpoint AnnouncedEndpoint(const NodeAccess& node, NodeId member) {
  const auto entry = node.Catalog()->Find(EndpointEntryName(member));
  if (entry == nullptr) return {};
  Decoder in(entry->value);
  Endpoint endpoint{std::string(in.GetBytes()), std::string(in.GetBytes()), in.GetU16()};
  if (in.remaining() > 0) {  // releases without TLS end here
    endpoint.tls_port = in.GetU16();
    endpoint.has_only_tls = in.GetU8() != 0;
  }
  if (in.remaining() > 0) {  // and those without the Sentinel face here
    endpoint.sentinel = {in.GetU16(), in.GetU16()};
    endpoint.sentinel_master = {in.GetU16(), in.GetU16()};
  }
  return in.ok() ? endpoint : Endpoint();
}

}  // namespace

std::string Endpoint::Host(EndpointType type) const {
  if (type == EndpointType::kUnknown) return "";
  return type == EndpointType::kHostname && !hostname.empty() ? hostname : ip;
}

Endpoint EndpointOf(const NodeAccess& node, const Config& config, const membership::Member& member) {
  Endpoint endpoint;
  if (member.id == node.View()->self) {
    endpoint = ConfiguredEndpoint(config);
  } else if (member.Supports(kCatalogLevel)) {  // a downgraded node cannot delete its entry
    endpoint = AnnouncedEndpoint(node, member.id);
  }
  // A downgraded node has left these in its entry.
  if (!member.Supports(kSentinelLevel) && member.id != node.View()->self)
    endpoint.sentinel = endpoint.sentinel_master = {};
  if (endpoint.ip.empty()) endpoint.ip = member.host;
  if (endpoint.port == 0 && !endpoint.has_only_tls) endpoint.port = member.client_port;
  return endpoint;
}

std::string MovedTo(const NodeAccess& node, const Config& config, SlotId slot,
                    const membership::Member& member, bool uses_tls) {
  const Endpoint endpoint = EndpointOf(node, config, member);
  return "MOVED " + std::to_string(slot) + " " + endpoint.Host(config.endpoint_type) + ":" +
         std::to_string(endpoint.PortFor(uses_tls));
}

void EndpointAnnouncer::Announce(NodeAccess& node, const Config& config) {
  const NodeId self = node.View()->self;
  const Endpoint wanted = ConfiguredEndpoint(config);
  if (is_changing_ || wanted == AnnouncedEndpoint(node, self)) return;
  is_changing_ = true;
  node.ChangeCatalog({replication::CatalogChange::Put(EndpointEntryName(self), EncodeEndpoint(wanted))},
                     [this](const Status&) { is_changing_ = false; });
}

}  // namespace orrery::server
