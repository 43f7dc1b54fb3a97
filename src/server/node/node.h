#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "server/config/cluster_settings.h"
#include "server/node/data_limit.h"
#include "server/node/disk_limit.h"
#include "server/node/node_loop.h"
#include "server/node/node_reset.h"
#include "server/node/part_options.h"
#include "server/worker/server.h"

namespace orrery::server {

/// Why a node has ended.
enum class NodeEnd {
  kStopped,         ///< it was shut down, and everything is on disk
  kNewIncarnation,  ///< it needs a new incarnation: its disk works again, or a peer knows a later one
  kReset,           ///< CLUSTER RESET: a new node starts on the same disk, after it is wiped
};

/// One incarnation of a whole node: membership, shards, commands and clients. The program and the simulation
/// run this same class, each on its own Machine. Open it before the machine's loops run, and destroy it after
/// they have stopped. In between, use it on the first loop.
class Node {
 public:
  /// All of them must outlive the node.
  struct Parts {
    Machine* machine = nullptr;
    ConfigStore* config = nullptr;
    Log* log = nullptr;
    Instruments* instruments = nullptr;
  };

  /// Takes a new incarnation, loads the slots, and starts the timers. Fails if the disk does.
  static Result<std::unique_ptr<Node>> Open(const Parts& parts, NodeOrigin origin);
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  Server& server() { return *server_; }
  NodeShared& shared() { return shared_; }

  /// Ends the node without waiting for its clients. Does nothing if it is ending already.
  void StartNewIncarnation(const std::string& why);
  bool is_ending() const { return is_ending_; }
  /// After the node has stopped its machine: why, and where the next node on that machine comes from.
  NodeEnd end() const { return server_->is_shutting_down() ? NodeEnd::kStopped : end_; }
  NodeOrigin next_origin() const { return origin_; }

 private:
  Node(const Parts& parts, NodeOrigin origin);
  NodeLoop& first() { return *shared_.loops.front(); }

  // In the order of the start.
  Status Open();
  Result<replication::NodeState> TakeIncarnation();
  replication::ClusterHooks ControlHooks();
  void MakeControl(replication::NodeState state);
  NodeReset::Hooks ResetHooks();
  Status OpenLoops();
  void MakeServer();

  void Rejoin();
  void Heartbeat();
  void UpdateEvictionGate();
  void WatchDisk();
  bool LacksRoom() const;
  void LimitFiles(const Config& config);
  uint64_t MeasureFiles() const;
  void LimitToDisk(const Config& config);
  void OnDiskFailed(const std::string& why);
  void AwaitDisk();
  void PublishView(const replication::ClusterViewPtr& view);
  void PublishCatalog(const replication::CatalogPtr& catalog, const std::function<void(const Status&)>& done);
  void KeepLinks(const std::vector<membership::Member>& members);
  void SyncAndStop();

  DiskWatch disk_watch_;
  DiskLimit disk_limit_;
  DataLimit data_limit_{[this] { return MeasureFiles(); }};
  NodeShared shared_;
  SettingAdopter settings_;
  HealthWatch health_{&shared_};
  NodeReset reset_{&shared_, ResetHooks()};
  std::unique_ptr<replication::ClusterControl> control_;
  /// Tasks that wait for the first loop's next commit. A posted task could still run in the same turn.
  std::vector<std::function<void()>> after_commit_;
  std::unique_ptr<Server> server_;
  uint64_t heartbeat_us_ = 0;
  NodeOrigin origin_;
  NodeEnd end_ = NodeEnd::kStopped;
  bool is_ending_ = false;
  bool rejoins_ = false;
  bool empties_journals_ = false;  ///< after an orderly stop, so that the next start has nothing to recover
};

}  // namespace orrery::server
