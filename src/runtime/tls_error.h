#pragma once

#include <openssl/err.h>

#include <cstring>
#include <string>

namespace orrery::runtime {

/// Describes the first of this thread's OpenSSL errors, which is the cause of the others, and forgets all.
inline std::string TakeTlsError() {
  const auto error = ERR_peek_error();
  const char* reason =
      ERR_SYSTEM_ERROR(error) ? std::strerror(ERR_GET_REASON(error)) : ERR_reason_error_string(error);
  ERR_clear_error();
  return reason != nullptr ? reason : "unknown error";
}

}  // namespace orrery::runtime
