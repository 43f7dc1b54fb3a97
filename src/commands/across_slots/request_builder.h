#pragma once

#include "orrery/commands/command_table.h"
#include "orrery/commands/dispatcher.h"
#include "orrery/replication/request.h"

namespace orrery::commands {

/// Builds one request that carries the whole command.
replication::Request WholeRequest(const CommandSpec& spec, const SessionOptions& session, SlotId slot,
                                  Args args, const SharedStringsPtr& shared = nullptr);
/// Gives a request the arguments, traits and quorums of a call. With `shared`, it borrows the arguments.
void SetCommand(const CommandSpec& spec, Args args, replication::Request* request,
                const SharedStringsPtr& shared = nullptr);

/// Copies the R, W and TIMEOUT options into the request. Skips malformed ones, which the handler reports.
void ApplyQuorumOptions(const CommandSpec& spec, replication::Request* request);

}  // namespace orrery::commands
