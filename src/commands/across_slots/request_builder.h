#pragma once

#include "orrery/commands/command_table.h"
#include "orrery/commands/dispatcher.h"
#include "orrery/replication/request.h"

namespace orrery::commands {

/// Builds one request that carries the whole command.
replication::Request WholeRequest(const CommandSpec& spec, const SessionOptions& session, SlotId slot,
                                  Args args);

/// Copies the R, W and TIMEOUT options into the request. Skips malformed ones, which the handler reports.
void ApplyQuorumOptions(const CommandSpec& spec, replication::Request* request);

}  // namespace orrery::commands
