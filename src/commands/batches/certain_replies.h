#pragma once

#include "orrery/commands/command.h"

namespace orrery::commands {

/// Whether the command is a small write that replies +OK whatever its key holds: SET without a condition,
/// SETEX or PSETEX. REQUIRES: its arity is checked.
bool CertainlyRepliesOk(const CommandSpec& spec, Args args);

}  // namespace orrery::commands
