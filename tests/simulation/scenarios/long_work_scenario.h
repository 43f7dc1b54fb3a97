#pragma once

#include <algorithm>
#include <functional>
#include <string>

#include "replication/replica/stored_event.h"
#include "simulation/scenarios/scenario.h"

namespace orrery::simulation {

/// The command with `count` numbered arguments after the key.
inline Command WithMembers(const std::string& name, const std::string& key, int count) {
  Command command = {name, key};
  for (int i = 0; i < count; ++i) command.push_back(std::to_string(i));
  return command;
}

/// Three nodes on which even a small command or event is long work.
class LongWorkScenario : public testing::Test, protected Scenario {
 protected:
  static Options WithTinySteps() {
    Options options = Sizes();
    options.nodes = 3;
    options.loops = 1;
    options.slots = 2;
    options.shard.slices = {.unsliced_max = 1, .slice = 1};
    options.shard.rows_between_breaks = 1;
    return options;
  }

  explicit LongWorkScenario(const Options& options = WithTinySteps()) : Scenario(options) {
    RunFor(kNoticedUs);
  }
  replication::Shard& ShardOf(size_t node) { return cluster().node(node).ShardOf(slot()); }
  const replication::SlotReplica& ReplicaOf(size_t node) { return ShardOf(node).slots().At(slot()); }
  void RunUntil(const std::function<bool()>& condition) {
    const uint64_t until_us = cluster().scheduler().now_us() + kNoticedUs;
    while (!condition()) ASSERT_TRUE(cluster().scheduler().now_us() < until_us && cluster().Step());
  }
  void Restart(size_t node) {
    cluster().CrashNode(node, SIZE_MAX, 1000);
    cluster().StartNode(node);
  }
  bool HasMarked(size_t node, SlotId id, char mark) {
    const storage::RowStore& store = *cluster().node(node).ShardOf(id).context().store;
    return store.Scan(storage::Table::kSlots, storage::SlotPrefix(id) + mark)->Valid();
  }
  bool HasMergeSlices(size_t node) { return HasMarked(node, slot(), 'm'); }
  bool HasEventPieces(size_t node, SlotId id) { return HasMarked(node, id, replication::StoredEvent::kMark); }
  void WatchRowsPerTurn(size_t node) {
    auto watch = [this, node, before = ReplicaOf(node).row_count()]() mutable {
      const uint64_t rows = ReplicaOf(node).row_count();
      most_rows_per_turn_ = std::max(most_rows_per_turn_, std::max(rows, before) - std::min(rows, before));
      before = rows;
    };
    cluster().node(node).machine().loop(0).OnTurnEnd(watch);
  }
  void MergeFromFirstHome() {
    ShardOf(home(2)).OnMessage(cluster().node(home(0)).id(), replication::BehindMessage{slot()});
  }

  const std::string set_ = Key('m');
  uint64_t most_rows_per_turn_ = 0;  ///< that the slot has gained or lost on a watched node
};

}  // namespace orrery::simulation
