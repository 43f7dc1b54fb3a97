#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

#include "orrery/base/status.h"

namespace orrery::storage {

/// A thread that does one kind of work on request, such as a sync of the log, so that no loop has to wait for
/// it. All requests that arrive during one run share the next one.
class WorkThread {
 public:
  explicit WorkThread(std::function<Status()> work);
  /// Waits for a run that is under way. Later requests are dropped, and their callbacks never called.
  ~WorkThread();

  /// Calls `done` on the thread, after a run that began after this call. May be called on any thread.
  void Request(std::function<void(Status)> done);

 private:
  using Callbacks = std::vector<std::function<void(Status)>>;
  void Run();
  /// Returns an empty list when it is time to stop.
  Callbacks WaitForRequests();

  const std::function<Status()> work_;
  std::mutex mutex_;  // guards the two members below
  Callbacks waiting_;
  bool stopping_ = false;
  std::condition_variable wake_;
  std::thread thread_;  // last, because it uses the members above
};

}  // namespace orrery::storage
