#pragma once

#include <atomic>

#include "orrery/replication/cluster_control.h"
#include "orrery/replication/eviction.h"
#include "server/config/config.h"
#include "server/ports/node_access.h"
#include "server/process/log.h"

namespace orrery::server {

/// Keeps an upgrade from deleting data. Releases before 0.3 accept `maxmemory` and its policy, and evict
/// nothing. So the gate is closed in a cluster that such a release has made, until an operator says
/// `eviction yes`. Used on the first loop, except for the const functions.
class EvictionGate {
 public:
  /// An earlier release has made this node's disk.
  void Close() { is_closed_ = true; }
  /// Closes the gate if a member runs an earlier release, or the catalog says that one did. Returns whether
  /// it was open until now.
  bool Look(const replication::ClusterView& view, const replication::Catalog& catalog);
  /// Notes a closed gate in the catalog, for nodes that join later. Call it regularly.
  void Share(replication::ClusterControl* control);
  /// Tells the log once how to open the gate, if it keeps a policy from evicting.
  void Explain(const Config& config, Log* log);

  replication::EvictionSettings SettingsOf(const Config& config) const;
  EvictionFacts Facts(const Config& config, const replication::NodeFill& fill) const;

 private:
  std::atomic<bool> is_closed_ = false;
  std::atomic<bool> do_all_members_evict_ = true;
  bool is_sharing_ = false;
  bool is_explained_ = false;
};

}  // namespace orrery::server
