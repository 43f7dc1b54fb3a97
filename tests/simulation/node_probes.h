#pragma once

#include <cstdint>
#include <deque>
#include <map>

#include "server/node/instruments.h"
#include "simulation/client_gate.h"
#include "simulation/sim_executor.h"

namespace orrery::simulation {

class SimNode;

/// The instruments of one simulated process. They tell the checkers what the node does, and share the costly
/// ring computations among all nodes.
class NodeProbes final : public server::Instruments {
 public:
  explicit NodeProbes(SimNode* node);

  ClientGate& gate(size_t loop) { return gates_[loop]; }
  /// All commands of this connection belong to the call.
  void SetCallOf(uint64_t client_id, uint64_t call) { calls_[client_id] = call; }

 private:
  void AdjustCluster(replication::ClusterOptions* options, replication::ClusterHooks* hooks) override;
  void AdjustStore(storage::ResidentLimits* limits) override;
  void AdjustShard(size_t loop, replication::Shard::Parts* parts) override;
  void AdjustCommandPath(size_t loop, server::CommandPath* path) override;
  void AdjustServer(server::ServerOptions* options) override;

  SimNode& node_;
  std::deque<SimExecutor> executors_;
  std::deque<ClientGate> gates_;
  ClientGate::CallsByClient calls_;
};

}  // namespace orrery::simulation
