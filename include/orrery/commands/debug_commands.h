#pragma once

#include "orrery/commands/command.h"

namespace orrery::commands {

/// Internal commands for the DEBUG subcommands that read keys. Clients cannot send them directly, because the
/// server must first check that DEBUG is allowed. All their arguments are keys.

/// Replies with 16 hex digits for each key: a digest of the value alone, or zeros for a missing key.
const CommandSpec& DigestValueCommand();
/// Replies with one digest of all keys and values in the database.
const CommandSpec& DigestCommand();
/// Replies with one line that gives a key's encoding and the size of its DUMP.
const CommandSpec& DescribeObjectCommand();

}  // namespace orrery::commands
