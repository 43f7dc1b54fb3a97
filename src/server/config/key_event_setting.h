#pragma once

#include "server/config/setting.h"

namespace orrery::server {

/// notify-keyspace-events
Setting KeyEventSetting();

}  // namespace orrery::server
