#pragma once

#include <cstddef>

#include "orrery/replication/cluster_control.h"
#include "orrery/replication/shard.h"
#include "orrery/runtime/peer_links.h"
#include "orrery/storage/disk_space.h"
#include "orrery/storage/resident_store.h"
#include "server/config/config.h"

namespace orrery::server {

/// Where a node comes from.
enum class NodeOrigin {
  kProcess,   ///< the process has just started: the configuration lists the seeds
  kReset,     ///< it was reset when it was alone: it does not dial seeds, and serves alone
  kTakenOut,  ///< it was reset after it had left a cluster: it serves nothing until CLUSTER MEET
};

// What the settings mean for the parts of a node. index, count: a loop, and the number of loops.

replication::ClusterOptions ClusterOptionsOf(const Config& config, NodeOrigin origin);
/// options: has those that no setting reaches.
replication::ShardOptions ShardOptionsOf(const Config& config, size_t index, size_t count,
                                         replication::ShardOptions options);
storage::ResidentLimits ResidentLimitsOf(const Config& config, size_t count,
                                         const std::optional<storage::DiskSpace>& disk);
/// How long a loop's journal may be. data_limit: see DataLimit::bytes_for_journals.
size_t JournalCapOf(uint64_t data_limit, size_t count);
runtime::LinkSecurity LinkSecurityOf(const Config& config);
runtime::PeerTransportOptions LinkOptionsOf(const Config& config, size_t index, size_t count,
                                            causality::Actor self);

}  // namespace orrery::server
