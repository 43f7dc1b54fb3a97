#pragma once

#include "orrery/commands/command.h"

namespace orrery::commands {

inline constexpr uint64_t kExportPageKeys = 128;

// The handlers of the internal requests that do not belong to one family of commands.

/// orrery.scan order count [MATCH pattern] [TYPE type] [ACCEPT TOTAL]: [next order or 0, keys looked at,
/// [key...]], or the total.
void ScanSlot(CommandContext& context);
/// orrery.export order format: replies with an ExportPage.
void ExportKeys(CommandContext& context);
/// orrery.databases: replies with one byte for each database that has rows.
void ListDatabases(CommandContext& context);
/// orrery.flush [ALL]: removes the slot's keys of the database, or of all.
void FlushSlot(CommandContext& context);
/// orrery.purge [more]: removes up to a thousand expired rows, and that many more.
void PurgeSlot(CommandContext& context);
/// orrery.ready type key [key...]: replies with the first key that the client may pop from, given its place
/// in the queue. The reply is empty if there is none.
void FindReadyKey(CommandContext& context);
/// orrery.leave and orrery.recall: they have had their effect in the coordinator's queue.
void ConfirmArrival(CommandContext& context);

/// Runs the next command of a batch or a replay. It refuses another batch or replay, because these do not
/// nest.
void RunInnerCommand(replication::CommandExecutor* executor, const replication::Request& command,
                     storage::Transaction* transaction, std::string* reply);

}  // namespace orrery::commands
