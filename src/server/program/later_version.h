#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "orrery/runtime/peer_versions.h"
#include "server/node/instruments.h"

namespace orrery::server {

/// Lets a node pretend to be a later version, for rolling upgrade tests. Both options can be set only through
/// environment variables (CONTRIBUTING.md).

/// ORRERY_TEST_PEER_VERSIONS="lowest-highest": the peer protocol versions to advertise.
std::optional<runtime::PeerVersions> PretendedVersions();

/// ORRERY_TEST_UNKNOWN_MESSAGES=1: every frame ends with a message of an unknown type.
class LaterVersion final : public Instruments {
 public:
  void AdjustShard(size_t loop, replication::Shard::Parts* parts) override;

 private:
  std::vector<std::unique_ptr<runtime::Transport>> transports_;
};

}  // namespace orrery::server
