#pragma once

#include "orrery/commands/command.h"

namespace orrery::commands {

// The handlers of the internal requests that do not belong to one family of commands.

/// orrery.fetch key [key...]: replies with the row key and encoded row of every row of these keys.
void FetchRows(CommandContext& context);
/// orrery.pick key field [key field...]: like orrery.fetch, for one hash field or, if field is empty, a
/// string.
void PickRows(CommandContext& context);
/// orrery.fetchend LEFT|RIGHT key: fetches a list's first or last element. For another type, fetches one row
/// that reveals the type. Fetches nothing if the key is missing or reserved for other clients.
void FetchListEnd(CommandContext& context);
/// orrery.drop row-key row [row-key row...] [event]: removes exactly the cells in these rows of one key. A
/// repeated request removes nothing, and so reports nothing.
void DropRows(CommandContext& context);
/// orrery.scan order count [MATCH pattern] [TYPE type]: [next order or 0, keys looked at, [key...]].
void ScanSlot(CommandContext& context);
/// orrery.export order format: replies with an ExportPage.
void ExportKeys(CommandContext& context);
/// orrery.databases: replies with one byte for each database that has rows, from the request's database on.
void ListDatabases(CommandContext& context);
/// orrery.flush [ALL]: removes the slot's keys of the database, or of all.
void FlushSlot(CommandContext& context);
/// orrery.purge: removes expired rows.
void PurgeSlot(CommandContext& context);
/// orrery.ready type key [key...]: replies with the first key that the client may pop from, given its place
/// in the queue. The reply is empty if there is none.
void FindReadyKey(CommandContext& context);
/// orrery.leave: has nothing to do, because any request with a place cancels the one blocked under that
/// place.
void LeaveQueue(CommandContext& context);

}  // namespace orrery::commands
