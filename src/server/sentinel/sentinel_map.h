#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/node_id.h"
#include "server/faces/endpoint.h"

namespace orrery::server {

/// A member that has the Sentinel face.
struct SentinelNode {
  NodeId id;
  std::string host;       ///< what clients dial
  std::string peer_host;  ///< what members dial; a client with this address is in the node's zone
  std::string zone;
  PortPair sentinel;
  PortPair master;
  bool is_up = true;  ///< in reach, and neither stopping nor leaving
  /// Its clients may miss messages and invalidations, so it is named only if no better node is up.
  bool is_half_linked = false;

  bool operator==(const SentinelNode&) const = default;
};

/// A name by which clients ask for the master.
struct MasterName {
  std::string name;
  uint64_t epoch = 0;  ///< raised by SENTINEL FAILOVER

  bool operator==(const MasterName&) const = default;
};

/// All that the answers depend on, of a client.
struct SentinelClient {
  std::string ip;
  bool uses_tls = false;

  /// address: "ip:port" or "[ip]:port".
  static SentinelClient At(std::string_view address, bool uses_tls);
};

struct SentinelMessage {
  std::string channel;
  std::string text;
};

/// Decides which node is a client's master, and what a change of the cluster means to that client
/// (docs/internals/features.md). Every node can be the master, so there is no election: equal maps give equal
/// answers on all nodes. A value; the pointers that it returns are valid as long as it stays the same.
struct SentinelMap {
  std::vector<SentinelNode> nodes;
  std::vector<MasterName> names;
  /// False while this node is starting or cut off. The other Sentinels know better then.
  bool is_informed = false;

  /// The names that clients are shown: none without nodes.
  std::span<const MasterName> shown_names() const {
    return std::span(names).first(nodes.empty() ? 0 : names.size());
  }
  /// Looks among those.
  const MasterName* FindName(std::string_view name) const;
  const SentinelNode* FindNode(NodeId id) const;
  size_t CountUp() const;

  /// Null if this Sentinel can name no master.
  const SentinelNode* MasterFor(const MasterName& name, const SentinelClient& client) const;
  /// The master, or else the node that would be it if all were up. Null only if there are no nodes.
  const SentinelNode* ShownMasterFor(const MasterName& name, const SentinelClient& client) const;
  /// The next epoch that gives the client another master, if there is one.
  std::optional<uint64_t> EpochOfFailover(const MasterName& name, const SentinelClient& client) const;
  /// What a client must be told that has followed `before`. self: the Sentinel that tells it.
  std::vector<SentinelMessage> MessagesSince(const SentinelMap& before, NodeId self,
                                             const SentinelClient& client) const;
  /// How many Sentinels are a majority.
  size_t quorum() const { return nodes.size() / 2 + 1; }

  bool operator==(const SentinelMap&) const = default;
};

}  // namespace orrery::server
