#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "orrery/replication/shard.h"
#include "orrery/runtime/random.h"
#include "orrery/types/derived_index.h"
#include "simulation/client_gate.h"
#include "simulation/node_time.h"
#include "simulation/sim_executor.h"
#include "storage/memory_database.h"

namespace orrery::simulation {

class SimNode;

/// One loop of a running node: a real Shard, with its client gate and its mailbox for the node's other loops.
class SimLoop final : private replication::LoopMessenger {
 public:
  SimLoop(SimNode* node, size_t index, size_t count, uint64_t random_seed);
  ~SimLoop() override;

  /// Opens the shard with the current view of the node's control.
  [[nodiscard]] Status Open();

  size_t index() const { return index_; }
  replication::Shard& shard() { return *shard_; }
  ClientGate& gate() { return *gate_; }
  storage::RowStore& store() { return *store_; }
  runtime::SeededRandom& random() { return random_; }
  bool opened() const { return shard_ != nullptr; }

  /// Queues a task from another loop. It runs soon; tasks run in the order in which they were posted.
  void Post(std::function<void()> task);

  // The state of the current turn, managed by the node.
  bool turn_end_planned = false;
  bool in_turn = false;
  bool given_up = false;  ///< its disk has refused a commit, and the loop has closed its links

 private:
  class LoopTransport;

  // replication::LoopMessenger
  void PostRequest(size_t loop, replication::Request request, uint8_t hops,
                   replication::Callback done) override;
  void PostMessage(size_t loop, NodeId from, replication::Message message) override;

  SimNode& node_;
  const size_t index_;
  const size_t count_;
  runtime::SeededRandom random_;
  NodeTimers timers_;
  std::unique_ptr<LoopTransport> transport_;
  types::DerivedIndex observer_;
  scripting::Engine engine_;
  commands::ScriptHost script_host_{.engine = &engine_};
  SimExecutor executor_;
  std::unique_ptr<storage::RowStore> store_;
  std::unique_ptr<replication::Shard> shard_;
  std::unique_ptr<ClientGate> gate_;
  uint64_t last_post_us_ = 0;
};

}  // namespace orrery::simulation
