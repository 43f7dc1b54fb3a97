#pragma once

#include <span>
#include <string>

#include "server/config/config.h"

namespace orrery::server {

/// Parses a `user NAME rule ...` line. Redis's CONFIG REWRITE adds one for "default" to every file. That is
/// our only user, and it has full permissions. A line that grants it full permissions sets its password and
/// overrides `requirepass`, as in Redis. A line for a disabled user is ignored, and any other line is
/// rejected. words: the words after "user". Returns an error text, or an empty string on success.
std::string ReadUser(std::span<const std::string> words, Config* config);

}  // namespace orrery::server
