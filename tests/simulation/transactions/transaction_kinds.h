#pragma once

#include <string>

#include "simulation/key_kinds.h"

// The kinds of keys that DrawTransactions() adds.

namespace orrery::simulation {

/// r: accounts. They start at zero, and only transfers change them.
Command ChooseForAccounts(const Draw& draw, const std::string& key);
/// Whether the command reads all accounts in one transaction. Its reply is an array of the balances.
bool IsAudit(const Command& command);
/// s: lists whose distinct elements move from one to another, but never leave.
Command ChooseForMovedElements(const Draw& draw, const std::string& key);
/// t: twins. Every write sets all of them to one value, so they behave like a single key.
Command ChooseForTwins(const Draw& draw, const std::string& key);
/// Whether the command is the script that does an MSET of its ARGV.
bool IsMsetScript(const Command& command);
/// w: counters that only CAS changes (batch_client.h).
Command ChooseForWatched(const Draw& draw, const std::string& key);
/// x: MULTI with the commands of other kinds.
Command ChooseForMixedBatches(const Draw& draw, const std::string& key);
/// z: pipelines whose commands, scripts and MULTI blocks push distinct elements to lists. In between, they
/// set, rename, move and read keys of their own. REQUIRES: two slots.
Command ChooseForPipelines(const Draw& draw, const std::string& key);

}  // namespace orrery::simulation
