#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <ctime>
#include <functional>
#include <mutex>
#include <thread>

namespace orrery::runtime {

/// A second thread for a loop that must do a long step without going silent. While the loop's thread is in
/// the step, this one regularly does something short in its place, such as sending heartbeats. The step may
/// use everything that the loop owns, except what this other work needs.
///
/// Most such steps turn out to be short. They never wait for this thread, and seldom wake it.
///
/// Owned by the loop and used on its thread only. The first step starts the thread.
class SideThread {
 public:
  SideThread() = default;
  ~SideThread();
  SideThread(const SideThread&) = delete;
  SideThread& operator=(const SideThread&) = delete;

  /// Runs the step. Until it is done, this thread calls `meanwhile` every `every_us` microseconds. The
  /// argument says whether the step has used the processor since the last call, unlike one that is stuck in a
  /// write. Returns once both functions have returned. Neither may throw or call Attend.
  void Attend(const std::function<void()>& step, uint64_t every_us,
              const std::function<void(bool)>& meanwhile);

 private:
  using Clock = std::chrono::steady_clock;
  struct Step {
    const std::function<void(bool)>* meanwhile = nullptr;  ///< null between two steps
    std::chrono::microseconds interval = {};
    Clock::time_point due = {};
    clockid_t processor_clock = 0;       ///< of the loop's thread
    std::chrono::nanoseconds used = {};  ///< by that clock, at the last call
  };

  void Work();

  std::mutex mutex_;  ///< also held during `meanwhile`
  std::condition_variable changed_;
  Step step_;
  Clock::time_point wakes_at_ = Clock::time_point::max();
  bool stop_ = false;
  std::thread thread_;
};

}  // namespace orrery::runtime
