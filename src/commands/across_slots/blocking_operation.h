#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "commands/across_slots/pop_call.h"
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
  uint64_t Demand() const;
  void Take(SlotId slot, Args keys);
  void Move();
  void OnTried(std::string reply);
  bool KeepsWaitingAfter(std::string_view error) const;
  void BuildBlocked(replication::Request* request) const override;
  void OnReady(SlotId slot, const std::string& key) override;

  std::shared_ptr<const PopCall> call_;
  /// False if the timeout is invalid. The handler reports that, so errors come in the same order as in Redis.
  bool may_wait_ = true;
  bool is_atomic_ = false;  ///< for a move between slots; the setting may change while the client waits
  std::map<SlotId, ArgViews> keys_;  ///< each slot has them in the order of the arguments
};

}  // namespace orrery::commands
