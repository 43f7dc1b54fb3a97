#pragma once

#include <string_view>

#include "orrery/commands/command.h"

namespace orrery::commands {

inline constexpr std::string_view kExportRequest = "orrery.export";
inline constexpr std::string_view kDatabasesRequest = "orrery.databases";
/// The error for a request that only a later release knows.
inline constexpr std::string_view kUnknownRequest = "ERR this node does not know the command";

/// Finds the handler of a request that only nodes send (internal_requests.h, debug_commands.h). Returns
/// nullptr for an unknown name.
Handler FindInternal(std::string_view name);

}  // namespace orrery::commands
