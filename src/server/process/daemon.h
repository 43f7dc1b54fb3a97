#pragma once

#include "orrery/base/status.h"

namespace orrery::server {

/// Opens /dev/null for each standard stream that is closed. Otherwise the next file would take its place.
void OpenClosedStandardStreams();

/// Takes the process into the background. The parent waits a few seconds for the node to serve, so that a
/// script finds the pid file, and learns of a failed start from the exit status.
class Daemon {
 public:
  /// Forks and leaves the terminal. Returns only in the child, or with kIoError. REQUIRES: there is one
  /// thread.
  Status Start();
  /// Lets the parent exit, if it still waits.
  void OnReady();

 private:
  int to_parent_ = -1;
};

}  // namespace orrery::server
