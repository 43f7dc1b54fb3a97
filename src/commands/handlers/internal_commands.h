#pragma once

#include <string_view>

#include "orrery/commands/command.h"

namespace orrery::commands {

inline constexpr std::string_view kExportRequest = "orrery.export";

/// Finds the handler of a request that only nodes send (internal_requests.h, debug_commands.h). Returns
/// nullptr for an unknown name.
Handler FindInternal(std::string_view name);

}  // namespace orrery::commands
