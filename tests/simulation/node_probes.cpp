#include "simulation/node_probes.h"

#include <utility>

#include "simulation/shared_rings.h"
#include "simulation/sim_node.h"

namespace orrery::simulation {

NodeProbes::NodeProbes(SimNode* node) : node_(*node) {
  shard_options = node->options().shard;
  shard_options.lone_backlog = true;  // the checkers read the events from the backlog
  long_step_bytes = node->options().long_step_bytes;
  keeps_facts = false;
}

void NodeProbes::AdjustCluster(replication::ClusterOptions* options, replication::ClusterHooks* hooks) {
  options->heeds_broken_links = node_.options().heeds_broken_links;
  hooks->on_view = [this, publish = std::move(hooks->on_view)](const replication::ClusterViewPtr& view) {
    publish(view);
    node_.host().OnView(node_.index(), *view);
  };
  hooks->build_ring = std::bind_front(&NodeHost::RingOf, &node_.host());
  hooks->choose_token_seed = SharedTokenSeed;
}

void NodeProbes::AdjustStore(storage::ResidentLimits* limits) {
  *limits = node_.options().store;
}

void NodeProbes::AdjustShard(size_t loop, replication::Shard::Parts* parts) {
  parts->timers = &node_.machine().loop(loop).counted_timers();
  parts->executor = &executors_.emplace_back(parts->executor, [this](Execution execution) {
    if (!node_.up()) return;  // a node that ends runs its paused commands, only to free their stacks
    execution.placements = node_.ShardOf(execution.slot).context().placements.PlacementCount(execution.slot);
    execution.node = node_.index();
    node_.host().OnExecution(node_.index(), execution);
  });
}

void NodeProbes::AdjustCommandPath(size_t loop, server::CommandPath* path) {
  gates_.emplace_back(node_.host().listener(), &calls_, &node_.machine().loop(loop).counted_timers())
      .StandIn(path);
}

void NodeProbes::AdjustServer(server::ServerOptions* options) {
  options->unread_bytes_max = uint64_t{1} << 30;  // instead of a share of this machine's memory
  for (size_t i = 0; i < gates_.size(); ++i) gates_[i].StandIn(&options->loops[i]);
}

}  // namespace orrery::simulation
