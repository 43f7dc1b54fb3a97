#pragma once

#include <cerrno>
#include <cstring>
#include <string>

#include "orrery/base/status.h"

namespace orrery {

/// Describes the failure of the last system call.
inline Status SystemError(const std::string& what) {
  return Status::IoError(what + ": " + std::strerror(errno));
}

}  // namespace orrery
