#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "orrery/base/status.h"
#include "orrery/replication/reset_rule.h"
#include "server/node/node_loop.h"

namespace orrery::server {

/// Runs CLUSTER RESET: checks that it is allowed, leaves the cluster if necessary, records the reset on disk,
/// replies, and ends the node. Used on the first loop.
class NodeReset {
 public:
  using Done = std::function<void(const Status&)>;
  struct Hooks {
    /// Whether the process is shutting down.
    std::function<bool()> is_shutting_down;
    /// Closes the client connections and ends the node. By then, the mark is on disk and all callers have
    /// their answer. was_taken_out: the node was in a cluster whose clients may still use its address.
    std::function<void(bool was_taken_out)> end;
  };

  /// `shared` and its control outlive this.
  NodeReset(NodeShared* shared, Hooks hooks) : shared_(*shared), hooks_(std::move(hooks)) {}

  /// Calls done on this loop: with Ok when the reset is on disk, or with kInvalid and the reason for a
  /// refusal. May take as long as RING LEAVE. A second caller waits for the reset in progress.
  void Ask(Done done);

 private:
  struct Look;

  void TakeALook();
  void Step(const Look& look);
  bool IsRemovalKnown();
  void BeQuiet();
  void ServeAgain();
  void Leave();
  void Again();
  void GiveUp(const Status& why);
  void EndIncarnation();
  void Answer(const Status& status);

  NodeShared& shared_;
  const Hooks hooks_;
  std::vector<Done> waiting_;
  uint64_t quiet_since_us_ = 0;    ///< when we began to refuse requests; 0 if we accept them
  uint64_t unheard_since_us_ = 0;  ///< when we began to wait for a member to confirm our removal
  bool is_over_ = false;
};

}  // namespace orrery::server
