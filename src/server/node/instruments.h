#pragma once

#include <cstddef>

#include "orrery/commands/cluster_access.h"
#include "orrery/replication/cluster_control.h"
#include "orrery/replication/shard.h"
#include "orrery/storage/resident_store.h"
#include "server/worker/server.h"

namespace orrery::server {

/// What the dispatcher of a loop sends its commands to.
struct CommandPath {
  replication::RequestRouter* router = nullptr;
  replication::Transactions* transactions = nullptr;
  commands::ClusterAccess* cluster = nullptr;
};

/// Lets a test watch a node from inside, and shrink limits that no setting reaches. While the node assembles
/// itself, it shows each group of parts to its instruments, which may put observers between them. This class
/// changes nothing. Outlives the node.
class Instruments {
 public:
  virtual ~Instruments() = default;

  virtual void AdjustCluster(replication::ClusterOptions* /*options*/, replication::ClusterHooks* /*hooks*/) {
  }
  virtual void AdjustStore(storage::ResidentLimits* /*limits*/) {}
  virtual void AdjustShard(size_t /*loop*/, replication::Shard::Parts* /*parts*/) {}
  virtual void AdjustCommandPath(size_t /*loop*/, CommandPath* /*path*/) {}
  virtual void AdjustServer(ServerOptions* /*options*/) {}

  /// The settings overwrite the options that they have.
  replication::ShardOptions shard_options;
  size_t long_step_bytes = replication::WorkMeter::kLongStepBytes;
  /// The figures of INFO cost a visit to every slot after each new view.
  bool keeps_facts = true;
};

}  // namespace orrery::server
