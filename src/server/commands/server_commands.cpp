#include "server/commands/server_commands.h"

#include "orrery/commands/sentinel_table.h"

namespace orrery::server {

const CommandIndex& ServerCommands() {
  static const CommandIndex index(
      {ConnectionHandlers(),  ClientHandlers(),    ConfigHandlers(),  InfoHandlers(),
       ObservationHandlers(), MemoryHandlers(),    SyncHandlers(),    ProcessHandlers(),
       ClusterHandlers(),     RingHandlers(),      ReplicaHandlers(), TransactionHandlers(),
       ScriptHandlers(),      FunctionHandlers(),  PubsubHandlers(),  TrackingHandlers(),
       AclHandlers(),         AclChangeHandlers(), HotKeyHandlers(),  MigrateHandlers()});
  return index;
}

const CommandIndex& SentinelCommands() {
  static const CommandIndex index(
      commands::SentinelTable(), ServerCommands(),
      {ConnectionHandlers(), ClientHandlers(), InfoHandlers(), PubsubHandlers(), SentinelHandlers()});
  return index;
}

}  // namespace orrery::server
