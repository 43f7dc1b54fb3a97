#pragma once

#include <string>

#include "server/config/config.h"

namespace orrery::server {

/// The address advertised to peers and clients, never a wildcard. In order of preference:
/// cluster-announce-ip, the first required address in `bind`, the machine's own address if `bind` has a
/// wildcard, and the first optional address in `bind`.
std::string AnnouncedHost(const Config& config);

/// Whether the node listens on all addresses but advertises loopback because it found no other address.
bool AnnouncesLoopbackForAll(const Config& config);

}  // namespace orrery::server
