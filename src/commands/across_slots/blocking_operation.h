#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "commands/across_slots/blocking_plan.h"
#include "commands/across_slots/waiting_operation.h"

namespace orrery::commands {

/// Runs a blocking command (https://redis.io/commands/blpop/). It first tries to pop from each key in order.
/// If all are empty, it waits at the coordinator of every slot until one reports a ready key, and then pops
/// from that key. The pop is an ordinary command, and is never sent for a client that is known to have
/// disconnected.
class BlockingOperation final : public WaitingOperation {
 public:
  using WaitingOperation::WaitingOperation;

  /// The connection uses `blocked` to interrupt the wait. It may be null.
  void Start(const CommandSpec& spec, Args args, std::shared_ptr<BlockedCall> blocked);

 private:
  /// The keys of one slot, in argument order.
  struct Part {
    SlotId slot = 0;
    std::vector<std::string> keys;
  };

  void SplitKeys();
  void Try(std::vector<Part> parts);
  void TryNext();
  void Take(const Part& part);
  void Move(Args args);
  void OnTried(std::string reply);
  bool KeepsWaitingAfter(std::string_view error) const;
  void BuildBlocked(replication::Request* request) const override;
  void OnReady(SlotId slot, const std::string& key) override { Try({{slot, {key}}}); }

  const CommandSpec* spec_ = nullptr;
  BlockingPlan plan_;
  std::vector<Part> parts_;   ///< all keys, ordered by each part's first key
  std::vector<Part> to_try_;  ///< parts left in this round, in reverse order
};

}  // namespace orrery::commands
