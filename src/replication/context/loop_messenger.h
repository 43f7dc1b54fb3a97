#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>

#include "orrery/replication/pending_request.h"
#include "replication/protocol/messages.h"

namespace orrery::replication {

class Guesser;

/// Sends work to the other loops of this node. The server implements it with one mailbox per loop.
class LoopMessenger {
 public:
  virtual ~LoopMessenger() = default;
  /// Hands a request to the loop that owns its slot, by the end of this turn.
  virtual void PostRequest(size_t loop, PendingPtr pending) = 0;
  /// Hands a peer's message to the loop that it concerns. Messages of one peer to one loop keep their order.
  virtual void PostMessage(size_t loop, NodeId from, Message message) = 0;
  /// Calls `visit` with the Guesser of a loop, if that loop sleeps (see EventLoop::TryVisit).
  virtual void TryVisit(size_t loop, absl::FunctionRef<void(Guesser*)> visit) = 0;
};

}  // namespace orrery::replication
