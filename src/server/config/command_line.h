#pragma once

#include <span>
#include <string>

namespace orrery::server {

/// Converts command-line settings to configuration file lines, as redis-server does: "--port", "7001" becomes
/// `port "7001"`, and the single argument "--port 7001" becomes `port 7001`. The argument after a setting's
/// name is always a value. After that, an argument that begins with "--" starts the next setting. `--save`
/// without a value means no save points.
std::string OptionLines(std::span<const std::string> args);

}  // namespace orrery::server
