#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <cstdint>
#include <functional>

#include "orrery/runtime/clock.h"
#include "orrery/runtime/timers.h"

namespace orrery::runtime {

/// Identifies a callback of OnTurnEnd().
using TurnEndId = uint64_t;

/// One event loop of a node: libuv's in production, a virtual one in the simulation.
///
/// A *turn* is what one wake-up of the loop processes: input, posted tasks, and timers that are due. A turn
/// ends before the loop sleeps again. At its end, the loop first runs the OnTurnEnd() callbacks, which commit
/// the changes of the turn as a group. It then sends everything that was written to connections.
///
/// Used on the loop's thread only, except for Post() and TryVisit().
class EventLoop : public Clock, public Timers {
 public:
  /// Microseconds since the Unix epoch. Only for what clients see, such as the command TIME.
  virtual uint64_t UnixTimeUs() const = 0;
  /// Like MonotonicUs, but it may repeat its answer until the loop calls its next handler, task, timer or
  /// callback. For a step that ends hundreds of commands.
  virtual uint64_t RecentUs() { return MonotonicUs(); }

  /// Runs the task on the loop, later. May be called on any thread. Tasks from the same thread run in order.
  /// Tasks that still wait when the loop is destroyed do not run.
  virtual void Post(std::function<void()> task) = 0;
  /// Calls `visit` on the calling thread if the loop sleeps between two turns, and keeps it asleep meanwhile.
  /// That is much faster than waking it. A loop that has had no visitors for a while refuses the first one.
  /// `visit` must be short. It may use the loop's data, but no timers or connections, and it starts no turn.
  virtual void TryVisit(absl::FunctionRef<void()> visit) = 0;

  /// Runs the callback at the end of every turn in which something happened. Callbacks run in the order in
  /// which they were registered.
  virtual TurnEndId OnTurnEnd(std::function<void()> callback) = 0;
  virtual void RemoveTurnEnd(TurnEndId id) = 0;
  /// Ends a turn as soon as it has read this many bytes from connections, before it reads from the next
  /// connection. Its results can then leave while the loop processes the rest. By default, turns have no
  /// limit.
  virtual void LimitTurn(size_t bytes) = 0;
  /// Counts other memory that the turn uses toward this limit.
  virtual void AddToTurn(size_t bytes) = 0;
};

}  // namespace orrery::runtime
