#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "orrery/replication/cluster_control.h"
#include "orrery/replication/transfer_progress.h"
#include "server/node/disk_watch.h"
#include "server/node/eviction_gate.h"
#include "server/node/health_watch.h"
#include "server/node/instruments.h"
#include "server/node/loop_gauges.h"
#include "server/node/machine.h"

namespace orrery::server {

class NodeLoop;

/// State shared by all loops of a node. Set up before the loops run, and constant afterward except for the
/// atomics.
struct NodeShared {
  ConfigStore* config = nullptr;
  Log* log = nullptr;
  Machine* machine = nullptr;
  Instruments* instruments = nullptr;
  causality::Actor self;
  replication::PendingParts pending_parts;  ///< thread-safe
  replication::NodeFill fill;               ///< thread-safe
  EvictionGate eviction;                    ///< thread-safe
  std::vector<std::unique_ptr<NodeLoop>> loops;
  /// Lives on the first loop.
  replication::ClusterControl* control = nullptr;
  /// Lives on the first loop.
  DiskWatch* disk_watch = nullptr;
  /// Lives on the first loop.
  HealthWatch* health = nullptr;
  /// Totals over all loops. Used on the first loop.
  replication::TransferProgress taking{"taking"}, giving{"giving"};
  std::atomic<bool> has_data = false;
  /// Until this monotonic time, commits may be delayed by a large commit on any loop, or by the store's work
  /// after it.
  std::atomic<uint64_t> large_until_us = 0;
  /// When a long step of any loop was last seen to compute.
  std::atomic<uint64_t> computed_us = 0;
  /// For all loops together; see NodeAccess::LimitCaches.
  std::atomic<uint64_t> row_cache_limit = UINT64_MAX;
  /// See DataLimit::bytes_for_journals.
  std::atomic<uint64_t> data_limit = UINT64_MAX;
  /// Whether the current hang has been logged.
  std::atomic<bool> hang_is_told = false;
  /// Makes the node start a new incarnation. Thread-safe.
  std::function<void(const std::string& why)> new_incarnation;
  /// Reports that a commit has failed. Thread-safe.
  std::function<void(const std::string& why)> on_disk_failed;
  /// First loop: CLUSTER RESET, see NodeReset::Ask.
  std::function<void(std::function<void(const Status&)> done)> reset;

  runtime::EventLoop& first_loop() const { return machine->loop(0); }
  /// The sum of what the loops have last measured.
  LoopLoad Load() const;
  /// Posts the task to every open loop.
  void OnEachLoop(const std::function<void(NodeLoop&)>& task) const;
};

}  // namespace orrery::server
