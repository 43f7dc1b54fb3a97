#pragma once

#include <span>

#include "orrery/commands/command.h"

namespace orrery::server {

/// Unsupported Redis commands that fail with an explanation instead of "unknown command". COMMAND does not
/// list them. Static data; thread-safe.
std::span<const commands::CommandSpec> RefusedCommands();

}  // namespace orrery::server
