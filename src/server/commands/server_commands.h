#pragma once

#include <span>

#include "server/session/command_index.h"

namespace orrery::server {

/// All commands, with the handlers of those that a node answers itself.
const CommandIndex& ServerCommands();
/// The commands of the Sentinel face.
const CommandIndex& SentinelCommands();

/// The handlers, by family. Add each new file of server commands here, and in ServerCommands().
std::span<const ServerCommand> ConnectionHandlers();
std::span<const ServerCommand> AclHandlers();
std::span<const ServerCommand> AclChangeHandlers();
std::span<const ServerCommand> ClientHandlers();
std::span<const ServerCommand> ConfigHandlers();
std::span<const ServerCommand> InfoHandlers();
std::span<const ServerCommand> ObservationHandlers();
std::span<const ServerCommand> HotKeyHandlers();
std::span<const ServerCommand> MemoryHandlers();
std::span<const ServerCommand> SyncHandlers();
std::span<const ServerCommand> MigrateHandlers();
std::span<const ServerCommand> ProcessHandlers();
std::span<const ServerCommand> ClusterHandlers();
std::span<const ServerCommand> RingHandlers();
std::span<const ServerCommand> ReplicaHandlers();
std::span<const ServerCommand> TransactionHandlers();
std::span<const ServerCommand> ScriptHandlers();
std::span<const ServerCommand> FunctionHandlers();
std::span<const ServerCommand> PubsubHandlers();
std::span<const ServerCommand> TrackingHandlers();
/// Only for SentinelCommands().
std::span<const ServerCommand> SentinelHandlers();

}  // namespace orrery::server
