#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "replication/cluster/cluster_options.h"

namespace orrery::replication {

/// A host and a peer port.
using PeerEndpoint = std::pair<std::string, uint16_t>;

/// What a node has learned about its seeds: the addresses behind their names, and which node answered at each
/// address. Part of ClusterControl.
class SeedBook {
 public:
  using Filter = std::function<bool(NodeId)>;

  /// The options must outlive this object.
  SeedBook(const ClusterOptions* options, NodeId self);

  /// The seeds' hosts that need a lookup.
  std::set<std::string> Names() const;
  /// Replaces the numeric addresses of the name.
  void OnResolved(const std::string& name, std::set<std::string> hosts) { hosts_[name] = std::move(hosts); }
  /// This node has dialled the address, and `node` has answered. That may be this node itself.
  void OnReached(NodeId node, const PeerEndpoint& address) { nodes_[address] = node; }
  /// The node that last answered at the address, which need not be a seed. Without one, the id is empty.
  NodeId NodeAt(const PeerEndpoint& address) const;

  /// The nodes that have answered at an address of a seed.
  std::set<NodeId> Nodes() const;
  /// Whether there may be more seeds than the known addresses show. A name for a group of nodes
  /// gets their addresses one by one, so the first of them finds only itself there.
  bool IsOpenEnded() const;

  // A seed's address is open unless it belongs to this node, or to one for which `is_done` holds.

  std::set<PeerEndpoint> OpenAddresses(const Filter& is_done) const;
  /// The open addresses as operators write them, and the names that have no address yet.
  std::set<std::string> Missing(const Filter& is_done) const;

 private:
  /// The IPv4 addresses of a seed, and its IPv6 addresses.
  using Families = std::pair<std::vector<std::string>, std::vector<std::string>>;

  bool IsOwnAddress(const Seed& seed) const;
  bool NamesOneMachine(const Seed& seed) const;
  Families FamiliesOf(const Seed& seed) const;
  Families OpenHosts(const Seed& seed, const Filter& is_done) const;

  const ClusterOptions& options_;
  const NodeId self_;
  std::map<std::string, std::set<std::string>> hosts_;  ///< by the host of a seed
  std::map<PeerEndpoint, NodeId> nodes_;
};

}  // namespace orrery::replication
