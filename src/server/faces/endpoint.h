#pragma once

#include <cstdint>
#include <string>

#include "server/ports/node_access.h"

namespace orrery::server {

/// Where cluster clients reach a member.
struct Endpoint {
  std::string ip;
  std::string hostname;  ///< may be empty
  uint16_t port = 0;

  /// The host that clients should dial. Empty for EndpointType::kUnknown.
  std::string Host(EndpointType type) const;
  bool operator==(const Endpoint&) const = default;
};

/// What the member has announced. Its membership entry supplies the rest.
Endpoint EndpointOf(const NodeAccess& node, const Config& config, const membership::Member& member);

/// "MOVED slot host:port".
std::string MovedTo(const NodeAccess& node, const Config& config, SlotId slot,
                    const membership::Member& member);

/// Keeps this node's endpoint in the catalog, because the first release could not read it in gossip. A node
/// with default settings has no entry. Used on one loop.
class EndpointAnnouncer {
 public:
  /// Changes the catalog if it differs from the settings. Call it regularly, because a change can fail.
  void Announce(NodeAccess& node, const Config& config);

 private:
  bool is_changing_ = false;
};

}  // namespace orrery::server
