#pragma once

#include "orrery/commands/command.h"

namespace orrery::commands {

// The handlers of the internal requests with which a command gets at the keys of other slots.

/// orrery.fetch key [key...]: replies with the row key and encoded row of every row of these keys.
void FetchRows(CommandContext& context);
/// orrery.pick key field [key field...]: like orrery.fetch, for one hash field or, if field is empty, a
/// string.
void PickRows(CommandContext& context);
/// orrery.fetchend LEFT|RIGHT key: fetches a list's first or last element. For another type, fetches one row
/// that reveals the type. Fetches nothing if the key is missing or reserved for other clients.
void FetchListEnd(CommandContext& context);
/// orrery.members key rows-min [member...]: fetches these members of a set or sorted set. Other visible rows
/// of the key fill the reply up to rows-min, which also reveals the type.
void FetchMembers(CommandContext& context);
/// orrery.sources source command...: fetches the members that a command with Combination::kRange or kArea
/// would store, or replies with its error.
void FetchSources(CommandContext& context);
/// orrery.count key [key...]: replies with the number of elements of each key. A string counts as one.
void CountElements(CommandContext& context);
/// orrery.drop row-key row [row-key row...] [event]: removes exactly the cells in these rows of one key. A
/// repeated request removes nothing, and so reports nothing.
void DropRows(CommandContext& context);

}  // namespace orrery::commands
