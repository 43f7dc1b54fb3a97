#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <thread>

#include "orrery/base/status.h"
#include "server/config/config.h"

namespace orrery::server {

// Process-level setup. main calls these, before starting threads where that matters.

/// Creates the directory if needed. Changes into it, as Redis does. *dir becomes the absolute path. kIoError
/// if the system refuses.
///
/// files: the paths of the log and the pid file. Relative paths are resolved against the directory, as in
/// Redis. The first Orrery release resolved them against the initial working directory, so a path whose
/// folder exists only there still works and is made absolute.
Status EnterDirectory(std::string* dir, std::initializer_list<std::string*> files);

/// If something is waiting on this process, returns the reason to ignore `daemonize yes`; otherwise empty. A
/// systemd unit with Type=forking expects the fork and does not set NOTIFY_SOCKET.
std::string_view ReasonToStay(Supervised supervised);

/// Writes the pid file. The destructor removes it if it still contains our pid. A write error is reported by
/// status() but is not fatal, as in Redis. REQUIRES: the node is serving, so that a failed start does not
/// touch a running node's file.
class PidFile {
 public:
  /// path: empty for none.
  explicit PidFile(std::string path);
  ~PidFile();
  PidFile(const PidFile&) = delete;
  PidFile& operator=(const PidFile&) = delete;
  const Status& status() const { return status_; }

 private:
  std::string path_;
  Status status_;
};

/// While this object exists, it tells systemd every few seconds that the node is still starting. This keeps a
/// long repair from hitting the unit's TimeoutStartSec. Does nothing without `supervised`.
class StartInProgress {
 public:
  explicit StartInProgress(Supervised supervised);

 private:
  std::jthread thread_;
};

/// Tells the supervisor (`supervised`) that clients are served now, or that the node is going down. Any
/// thread.
void NotifyReady(Supervised supervised);
void NotifyStopping(Supervised supervised);

/// The number of loops: `threads`, or the cores that this process may keep busy.
uint32_t LoopCount(const Config& config);

}  // namespace orrery::server
