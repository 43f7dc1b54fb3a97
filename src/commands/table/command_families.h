#pragma once

#include <span>
#include <vector>

#include "orrery/commands/command.h"

namespace orrery::commands {

/// Commands without keys, which the server module answers or which cover the whole keyspace.
std::span<const CommandSpec> ConnectionCommands();
std::span<const CommandSpec> ServerCommands();
std::span<const CommandSpec> AclCommands();
std::span<const CommandSpec> ClusterCommands();
std::span<const CommandSpec> KeyspaceCommands();

/// Commands that the server module turns into batches, and those that manage them.
std::span<const CommandSpec> TransactionCommands();
std::span<const CommandSpec> ScriptingCommands();
std::span<const CommandSpec> PubsubCommands();

/// Commands that run at a slot's coordinator.
std::span<const CommandSpec> StringCommands();
std::span<const CommandSpec> StringSetCommands();
std::span<const CommandSpec> StringCompareCommands();
std::span<const CommandSpec> IncrExCommands();
std::span<const CommandSpec> LcsCommands();
std::span<const CommandSpec> BitmapCommands();
std::span<const CommandSpec> BitfieldCommands();
std::span<const CommandSpec> KeyCommands();
std::span<const CommandSpec> DumpCommands();
std::span<const CommandSpec> DynamoCommands();
std::span<const CommandSpec> HashCommands();
std::span<const CommandSpec> HashExpiryCommands();
std::span<const CommandSpec> HyperLogLogCommands();
std::span<const CommandSpec> SetCommands();
std::span<const CommandSpec> SetAlgebraCommands();
std::span<const CommandSpec> SortCommands();
std::span<const CommandSpec> ListCommands();
std::span<const CommandSpec> ListElementCommands();
std::span<const CommandSpec> ListBlockingCommands();
std::span<const CommandSpec> ZsetCommands();
std::span<const CommandSpec> ZsetAddCommands();
std::span<const CommandSpec> ZsetRangeCommands();
std::span<const CommandSpec> ZsetAlgebraCommands();
std::span<const CommandSpec> ZsetPopCommands();
std::span<const CommandSpec> GeoCommands();
std::span<const CommandSpec> GeoSearchCommands();
std::span<const CommandSpec> StreamCommands();
std::span<const CommandSpec> StreamReadCommands();
std::span<const CommandSpec> StreamGroupCommands();
std::span<const CommandSpec> StreamPendingCommands();
std::span<const CommandSpec> StreamReleaseCommands();
std::span<const CommandSpec> StreamInfoCommands();

/// Handlers of subcommands that are defined apart from their container's table.
void MemoryUsage(CommandContext& context);
void CountKeysInSlot(ClusterCall& call);
void GetKeysInSlot(ClusterCall& call);
void DigestDatabase(ClusterCall& call);

/// All families. Add each new file of commands here.
std::vector<std::span<const CommandSpec>> CommandFamilies();

}  // namespace orrery::commands
