#pragma once

#include "orrery/commands/command.h"

namespace orrery::commands {

/// orrery.mayset: takes the arguments of MSETEX and gives its reply, but writes nothing.
void MaySetAll(CommandContext& context);

}  // namespace orrery::commands
