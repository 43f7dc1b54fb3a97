#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "orrery/runtime/task_thread.h"
#include "orrery/runtime/timers.h"
#include "server/config/config.h"
#include "server/process/log.h"

namespace orrery::server {

/// Reads certificates again when their files have changed (tls-auto-reload-interval). Used on one loop; a
/// thread of its own touches the files.
class TlsReloader {
 public:
  TlsReloader(runtime::Timers* loop, ConfigStore* config, Log* log);
  ~TlsReloader();
  TlsReloader(const TlsReloader&) = delete;
  TlsReloader& operator=(const TlsReloader&) = delete;

 private:
  void Tick();
  void ReloadIfChanged();

  runtime::Timers& loop_;
  ConfigStore& config_;
  Log& log_;
  runtime::TimerId timer_ = runtime::kNoTimer;
  uint64_t waited_s_ = 0;
  std::atomic<bool> is_reading_{false};
  std::string last_error_;  ///< used by the reader only
  runtime::TaskThread reader_;
};

}  // namespace orrery::server
