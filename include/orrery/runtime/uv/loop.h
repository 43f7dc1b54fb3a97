#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "orrery/runtime/event_loop.h"

namespace orrery::runtime {

/// An event loop, based on libuv: sockets, timers, and tasks from other threads. The output of a turn leaves
/// with one system call per connection.
///
/// Threads: Run() makes the calling thread the loop's thread. Before Run() and after it has returned, any one
/// thread may use the loop. Post() and Stop() may always be called on any thread. All listeners, connections
/// and transports of the loop must be destroyed before the loop.
///
/// Creating a loop makes the process ignore SIGPIPE, so a broken connection is an error of that
/// connection only.
class UvLoop final : public EventLoop {
 public:
  UvLoop();
  ~UvLoop() override;
  UvLoop(const UvLoop&) = delete;
  UvLoop& operator=(const UvLoop&) = delete;

  uint64_t WallMs() const override;
  uint64_t UnixTimeUs() const override;
  uint64_t MonotonicUs() const override;
  uint64_t RecentUs() override;

  /// Timers fire in the order of their deadlines, never early, with a resolution of one millisecond.
  TimerId After(uint64_t delay_us, std::function<void()> callback) override;
  void Cancel(TimerId id) override;

  /// Tasks that are posted between two turns cause only one wake-up.
  void Post(std::function<void()> task) override;
  void TryVisit(absl::FunctionRef<void()> visit) override;

  TurnEndId OnTurnEnd(std::function<void()> callback) override;
  void RemoveTurnEnd(TurnEndId id) override;
  void LimitTurn(size_t bytes) override;
  void AddToTurn(size_t bytes) override;

  /// Runs the callback once, on the loop, when the process gets SIGTERM or SIGINT, or if it got one under an
  /// earlier loop. The signal no longer ends the process.
  void OnTerminate(std::function<void()> callback);

  /// Runs turns until Stop() is called. The last turn is completed.
  void Run();
  /// Runs one turn: waits until something happens, processes it, and ends the turn. For tests and tools.
  void RunTurn();
  /// Makes Run() return. May be called on any thread. If Run() has not been called yet, it will return
  /// after one turn.
  void Stop();

  /// For the sources in runtime/uv only.
  struct Impl;
  Impl& impl() { return *impl_; }

 private:
  std::unique_ptr<Impl> impl_;
};

}  // namespace orrery::runtime
