#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>

namespace orrery::runtime {

/// A thread for tasks that would hold up a loop, such as waits for the disk. It runs one task at a time, in
/// order. The first task starts the thread. Any thread may call Post.
class TaskThread {
 public:
  TaskThread() = default;
  ~TaskThread() { Stop(); }
  TaskThread(const TaskThread&) = delete;
  TaskThread& operator=(const TaskThread&) = delete;

  /// The task must not throw. After Stop(), new tasks are dropped.
  void Post(std::function<void()> task);
  /// Waits for the running task and drops all others.
  void Stop();

 private:
  void Work();

  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::function<void()>> tasks_;
  bool stop_ = false;
  std::thread thread_;
};

}  // namespace orrery::runtime
