#pragma once

#include "orrery/commands/command.h"

namespace orrery::commands {

/// orrery.batch bytes: runs a whole batch, and gives its reply. A batch whose keys are in one slot thus costs
/// what one command costs: one request, one event, and no hold. An empty reply means that the batch has
/// changed nothing, because it needs more than this slot, or more time. The bytes are is_exec, the number of
/// watched keys, these keys, the number of statements, and the statements.
void RunSlotBatch(CommandContext& context);

}  // namespace orrery::commands
