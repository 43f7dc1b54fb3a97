#pragma once

#include <optional>
#include <string>

#include "orrery/runtime/peer_versions.h"
#include "orrery/runtime/transport.h"

namespace orrery::server {

/// Lets a node pretend to be a later version, for rolling upgrade tests. Both options can be set only through
/// environment variables (CONTRIBUTING.md).

/// ORRERY_TEST_PEER_VERSIONS="lowest-highest": the peer protocol versions to advertise.
std::optional<runtime::PeerVersions> PretendedVersions();

/// ORRERY_TEST_UNKNOWN_MESSAGES=1: every frame ends with a message of an unknown type.
bool PretendsUnknownMessages();

class UnknownMessageTransport final : public runtime::Transport {
 public:
  explicit UnknownMessageTransport(runtime::Transport* transport) : transport_(*transport) {}
  void Send(NodeId peer, std::string frame) override;

 private:
  runtime::Transport& transport_;
};

}  // namespace orrery::server
