#pragma once

#include <cstdint>
#include <string>

#include "server/worker/worker.h"

namespace orrery::server {

/// A Sentinel remembers its master's replicas for good, and keeps sending them a transaction that changes
/// their role and kills their clients. Returns why this transaction must not run, or an empty string.
std::string RefuseSentinel(Worker& worker, CommandQueue& queue);

/// The lines that replace "role:master" in INFO, and the values of master_replid and master_repl_offset.
struct ReplicaInfo {
  std::string role_lines;
  std::string replication_id;
  uint64_t offset = 0;
};
/// REQUIRES: the cluster follows a source.
ReplicaInfo DescribeReplica(Worker& worker);

}  // namespace orrery::server
