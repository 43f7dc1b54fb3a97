#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "commands/across_slots/blocking_plan.h"
#include "commands/across_slots/operation.h"
#include "orrery/commands/blocked_call.h"

namespace orrery::commands {

/// Runs a blocking command (https://redis.io/commands/blpop/). It first tries to pop from each key in order.
/// If all are empty, it waits at the coordinator of every slot until one reports a ready key, and then pops
/// from that key.
///
/// Waiting only reads, so it is safe to repeat after a change of coordinator, and every few seconds anyway.
/// The client gets its place in the queue at the start and keeps it throughout. The pop is an ordinary
/// command, and is never sent for a client that is known to have disconnected.
class BlockingOperation final : public Operation {
 public:
  using Operation::Operation;

  /// The connection uses `blocked` to interrupt the wait. It may be null.
  void Start(const CommandSpec& spec, Args args, std::shared_ptr<BlockedCall> blocked);

 private:
  /// The keys of one slot, in argument order.
  struct Part {
    SlotId slot = 0;
    std::vector<std::string> keys;
  };

  void TakePlace();
  void SplitKeys();
  void Try(std::vector<Part> parts);
  void TryNext();
  void Take(const Part& part);
  void Move(Args args);
  void OnTried(std::string reply);
  bool KeepsWaitingAfter(std::string_view error) const;
  void Wait();
  void Block(const Part& part);
  void OnWoken(uint64_t round, const replication::Response& response);
  void WaitLater();
  void Leave(SlotId except);
  void End(BlockedCall::End end);
  bool BeginWaiting();
  void StopTimers();
  std::string NullReply() const;
  std::shared_ptr<BlockingOperation> self() {
    return std::static_pointer_cast<BlockingOperation>(shared_from_this());
  }

  const CommandSpec* spec_ = nullptr;
  BlockingPlan plan_;
  std::vector<Part> parts_;   ///< all keys, ordered by each part's first key
  std::vector<Part> to_try_;  ///< parts left in this round, in reverse order
  std::string place_;
  std::shared_ptr<BlockedCall> blocked_;
  uint64_t round_ = 0;  ///< replies from earlier rounds are ignored
  bool has_waited_ = false;
  bool waiting_ = false;    ///< false while a pop is in flight
  bool timed_out_ = false;  ///< the timeout fired during a pop
  uint64_t timeout_timer_ = 0;
  uint64_t retry_timer_ = 0;
};

}  // namespace orrery::commands
