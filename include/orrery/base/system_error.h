#pragma once

#include <cerrno>
#include <string>
#include <system_error>

#include "orrery/base/status.h"

namespace orrery {

/// Describes the failure of a system call, by default of the last one.
inline Status SystemError(const std::string& what, int error = errno) {
  return Status::IoError(what + ": " + std::generic_category().message(error));
}

}  // namespace orrery
