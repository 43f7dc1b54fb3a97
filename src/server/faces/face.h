#pragma once

#include <cstdint>
#include <string_view>

#include "orrery/commands/command.h"
#include "server/config/config.h"

namespace orrery::server {

/// What the cluster looks like to one connection (docs/faces.md). It never changes while the connection
/// lives.
enum class Face : uint8_t {
  kShared,      ///< `port` is the only port, so it serves cluster clients, too
  kSingle,      ///< `port`, while cluster clients have their own
  kStandalone,  ///< `port` with `cluster-enabled no`
  kCluster,     ///< `cluster-client-port`
};

/// The face of `port` and of the Unix socket.
inline Face MainFace(const Config& config) {
  if (!config.cluster_enabled) return Face::kStandalone;
  return config.cluster_client_port == 0 ? Face::kShared : Face::kSingle;
}

/// For INFO and HELLO.
inline std::string_view ModeName(Face face) {
  return face == Face::kStandalone ? "standalone" : "cluster";
}

inline bool SendsMoved(Face face) {
  return face == Face::kShared || face == Face::kCluster;
}

inline constexpr std::string_view kClusterDisabled = "ERR This instance has cluster support disabled";

/// Whether the command gets kClusterDisabled. Operators keep CLUSTER MEET, FORGET and RESET.
inline bool IsDisabled(Face face, const commands::CommandSpec& command) {
  return face == Face::kStandalone && command.group == "cluster" && (command.flags & commands::kAdmin) == 0;
}

}  // namespace orrery::server
