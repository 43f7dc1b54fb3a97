#pragma once

#include <string>

#include "orrery/membership/member.h"

namespace orrery::server {

/// "127.0.0.1:7001".
inline std::string ClientAddress(const membership::Member& member) {
  return member.host + ":" + std::to_string(member.client_port);
}

}  // namespace orrery::server
