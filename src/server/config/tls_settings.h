#pragma once

#include <vector>

#include "server/config/setting.h"

namespace orrery::server {

/// The part of AllSettings() for TLS.
std::vector<Setting> TlsSettings();

}  // namespace orrery::server
