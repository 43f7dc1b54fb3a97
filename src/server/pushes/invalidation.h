#pragma once

#include <span>
#include <string_view>

#include "server/clients/connection.h"

namespace orrery::server {

/// Tells a tracking client, or the one that it redirects to, to drop these keys. No keys means all of them.
void SendInvalidation(ClientConnection& client, std::span<const std::string_view> keys);

}  // namespace orrery::server
