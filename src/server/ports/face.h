#pragma once

#include <cstdint>
#include <string_view>

#include "orrery/messaging/interest_table.h"
#include "server/config/config.h"

namespace orrery::server {

/// What the cluster looks like to one connection (docs/use/clients.md). It never changes while the connection
/// lives.
enum class Face : uint8_t {
  kShared,          ///< `port` is the only port, so it serves cluster clients, too
  kSingle,          ///< `port`, while cluster clients have their own
  kStandalone,      ///< `port` with `cluster-enabled no`, or if the Sentinels name it
  kCluster,         ///< `cluster-client-port` and `cluster-client-tls-port`
  kSentinelMaster,  ///< `sentinel-master-port` and `sentinel-master-tls-port`
  kSentinel,        ///< `sentinel-port` and `sentinel-tls-port`
};

/// Where the code that all faces share must tell them apart.
struct FaceTraits {
  std::string_view mode;  ///< for INFO and HELLO
  bool sends_moved = false;
  bool has_data = true;          ///< it has a role, and INFO describes the node's data
  bool has_users = true;         ///< clients log in as the cluster's users
  bool uses_bus = true;          ///< subscribers get the messages that clients publish
  bool sees_all_clients = true;  ///< false: CLIENT LIST and CLIENT KILL reach only clients of this face
};

/// In the order of Face.
inline constexpr FaceTraits kFaceTraits[] = {
    {.mode = "cluster", .sends_moved = true},
    {.mode = "cluster"},
    {.mode = "standalone"},
    {.mode = "cluster", .sends_moved = true},
    {.mode = "standalone"},
    {.mode = "sentinel", .has_data = false, .has_users = false, .uses_bus = false, .sees_all_clients = false},
};

inline const FaceTraits& TraitsOf(Face face) {
  return kFaceTraits[static_cast<size_t>(face)];
}

inline bool IsStandalone(Face face) {
  return TraitsOf(face).mode == "standalone";
}

/// The face of `port`, of `tls-port` and of the Unix socket.
inline Face MainFace(const Config& config) {
  const bool is_named_by_sentinels = config.HasSentinelPort() && !config.HasSentinelMasterPort();
  if (!config.cluster_enabled || is_named_by_sentinels) return Face::kStandalone;
  return config.HasClusterPort() ? Face::kSingle : Face::kShared;
}

/// Whose subscribers PUBSUB and INFO count. Cluster clients add up the answers of all nodes.
inline messaging::Scope SubscribersSeenBy(Face face) {
  return face == Face::kCluster ? messaging::Scope::kNode : messaging::Scope::kCluster;
}

/// Whose subscribers the reply to PUBLISH or SPUBLISH counts. In Redis Cluster, the node that takes SPUBLISH
/// has all subscribers of the channel.
inline messaging::Scope ReceiversSeenBy(Face face, messaging::TopicKind kind) {
  return kind == messaging::TopicKind::kShardChannel ? messaging::Scope::kCluster : SubscribersSeenBy(face);
}

inline constexpr std::string_view kClusterDisabled = "ERR This instance has cluster support disabled";

}  // namespace orrery::server
