#pragma once

#include "orrery/commands/command_table.h"
#include "orrery/resp/reply_writer.h"

namespace orrery::commands {

/// Runs COMMAND or one of its subcommands (https://redis.io/commands/command/) and writes one reply. The
/// format is that of Redis 7.0, which client libraries use to find keys and redis-cli uses for hints.
/// Thread-safe.
/// REQUIRES: args resolve to COMMAND or one of its subcommands.
void RunCommandCommand(Args args, resp::ReplyWriter* reply);

/// Writes the reply to a HELP subcommand: a syntax line and a summary line for each subcommand.
void WriteHelp(const CommandSpec& container, resp::ReplyWriter* reply);

}  // namespace orrery::commands
