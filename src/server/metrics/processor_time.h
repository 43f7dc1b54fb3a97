#pragma once

#include <sys/time.h>

namespace orrery::server {

/// For the times that getrusage reports.
inline double SecondsOf(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

}  // namespace orrery::server
