#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

#include "orrery/base/status.h"

namespace orrery::storage {

/// A thread that takes the log to the disk, so that no loop has to wait for that. All requests that arrive
/// during one sync share the next one. The database has one for full syncs, and LogFiles one for write-back.
class WalSyncer {
 public:
  /// sync: writes everything that was committed before the call. Called on the syncer's thread.
  explicit WalSyncer(std::function<Status()> sync);
  /// Waits for a running sync. Requests that it does not include are dropped, and their
  /// callbacks never called.
  ~WalSyncer();

  /// Calls `done` on the syncer's thread, after a sync that began after this call. May be called
  /// on any thread.
  void Request(std::function<void(Status)> done);

 private:
  using Callbacks = std::vector<std::function<void(Status)>>;
  void Run();
  /// Returns an empty list when it is time to stop.
  Callbacks WaitForRequests();

  const std::function<Status()> sync_;
  std::mutex mutex_;  // guards the two members below
  Callbacks waiting_;
  bool stopping_ = false;
  std::condition_variable wake_;
  std::thread thread_;  // last, because it uses the members above
};

}  // namespace orrery::storage
