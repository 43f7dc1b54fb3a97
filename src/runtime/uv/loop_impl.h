#pragma once

#include <uv.h>

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "orrery/runtime/uv/loop.h"
#include "runtime/task_queue.h"
#include "runtime/timer_heap.h"
#include "runtime/uv/chunk_pool.h"
#include "runtime/uv/visitor_door.h"

namespace orrery::runtime {

/// An object with output to send at the end of a turn.
class Flushable {
 public:
  virtual ~Flushable() = default;
  virtual void Flush() = 0;
  /// For how many further turns the output may wait, as long as the loop has more work.
  virtual int TurnsToWait() const { return 0; }

 private:
  friend struct UvLoop::Impl;
  int turns_waited_ = 0;
  static constexpr size_t kNotListed = SIZE_MAX;
  size_t flush_index_ = kNotListed;
};

/// The parts of a loop that the sources in runtime/uv share. Used on the loop's thread only, except for
/// tasks, door, stop and wake_fd.
struct UvLoop::Impl {
  explicit Impl(UvLoop& loop);
  ~Impl();

  /// Records that something has happened, so that the callbacks of OnTurnEnd() run at the end of this turn.
  void NoteActivity() {
    active = true;
    recent_us = 0;
  }
  /// Calls target.Flush() once, at the end of this turn. It may be a later turn, if TurnsToWait() allows.
  void FlushLater(Flushable& target);
  void ForgetFlush(Flushable& target);

  /// Makes the loop call RunTasks soon. May be called on any thread.
  void Wake();
  /// The same, with a system call even on the loop's own thread.
  void Interrupt() const;
  void SleepWithOpenDoor();
  void ScheduleOwnTasks();
  void RunTasks();
  void RunDueTimers();
  void EndTurn();
  /// Called after reading from a connection. Ends the turn if it has read enough bytes.
  void EndLongTurn();
  void RunTurnEndCallbacks();
  void FlushAll(bool may_wait);
  void LookAgainIfWaiting();
  void ArmTimer();
  void DropWaiting();

  UvLoop& owner;
  uv_loop_t uv{};
  const int wake_fd;
  uv_poll_t wake{};      ///< watches wake_fd
  uv_idle_t own_wake{};  ///< replaces `wake` on the loop's own thread, which saves two system calls
  uv_timer_t timer{};
  uv_prepare_t before_poll{};
  uv_idle_t look_again{};  ///< while this is active, the loop does not sleep
  std::optional<uv_poll_t> terminate;
  std::function<void()> on_terminate;

  TaskQueue tasks;
  bool has_own_tasks = false;  ///< the loop's own thread has posted some in this turn
  VisitorDoor door;
  std::atomic<bool> stop{false};
  TimerHeap timers;
  uint64_t recent_us = 0;  ///< for RecentUs; 0 if it must read the clock
  uint64_t armed_ms = 0;   ///< the deadline for which `timer` is set, or 0

  struct TurnEnd {
    TurnEnd(TurnEndId i, std::function<void()> c) : id(i), callback(std::move(c)) {}
    TurnEndId id;
    std::function<void()> callback;
    bool removed = false;
  };
  std::vector<std::shared_ptr<TurnEnd>> turn_ends;
  TurnEndId last_turn_end = 0;
  std::vector<Flushable*> to_flush;
  bool active = false;
  size_t read_bytes = 0;  ///< bytes read from connections in this turn
  size_t turn_bytes_max = SIZE_MAX;

  ChunkPool chunks;
};

}  // namespace orrery::runtime
