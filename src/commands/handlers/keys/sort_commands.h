#pragma once

#include "orrery/commands/command.h"

namespace orrery::commands {

/// orrery.sortpage words command... element...: applies GET and STORE of a SORT that has this many words to
/// the elements that it has chosen, and gives its reply.
void FinishSortPage(CommandContext& context);

}  // namespace orrery::commands
