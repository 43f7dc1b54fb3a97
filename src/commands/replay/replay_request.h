#pragma once

#include <span>
#include <string>
#include <string_view>

#include "orrery/commands/command.h"
#include "orrery/commands/replay.h"

namespace orrery::commands {

// One slot's share of a ReplayJob. The arguments are the name, a header, and the words of all commands. The
// reply is an error, or the bookmark's previous position as a decimal number.

inline constexpr std::string_view kReplayBehind = "-BEHIND a slot lacks an earlier command\r\n";

/// Moves the slot's bookmark and runs the units.
replication::Request ReplayRequest(const ReplayOptions& options, uint64_t wall_ms, const ReplayJob& job,
                                   const ReplayJob::Slot& slot, std::span<const ReplayUnit> units);
/// orrery.replay: runs such a request at the coordinator. Suspends expiry for the transaction.
void RunReplay(CommandContext& context);

/// The reply of a job whose command has answered with this error.
std::string ReplayFailure(const replication::Arguments& command, std::string_view error);
ReplayResult ResultOfReplay(replication::Response response);

}  // namespace orrery::commands
