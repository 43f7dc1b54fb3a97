#pragma once

#include <string>

#include "orrery/base/status.h"
#include "server/config/config.h"

namespace orrery::server {

/// Reads the files that the TLS settings name, as far as TLS is turned on. The error is a line for the log.
Result<TlsContexts> LoadTlsContexts(const Config& config);

/// A text that changes when one of those files is changed or replaced.
std::string TlsFileStamps(const Config& config);

}  // namespace orrery::server
