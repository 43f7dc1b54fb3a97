#include "server/node/database_warnings.h"

#include <map>

#include "orrery/commands/databases.h"
#include "server/node/node_loop.h"

namespace orrery::server {

void WarnAboutDatabases(uint32_t setting, const NodeShared& shared) {
  Log* const log = shared.log;
  if (setting > commands::kDatabasesMax) {
    log->Warning("'databases' is {}, but Orrery has at most {}. Commands that name a higher one get an error",
                 setting, commands::kDatabasesMax);
  }
  std::map<uint32_t, uint64_t> keys_beyond;
  for (const auto& loop : shared.loops) {
    loop->board().census().Visit([&](SlotId /*slot*/, uint8_t db, const types::KeyCounts& counts) {
      if (db >= setting) keys_beyond[db] += counts.keys;
    });
  }
  for (const auto& [db, keys] : keys_beyond) {
    log->Warning("Database {} has {} keys on this node, but 'databases' is {}. Raise it to reach them", db,
                 keys, setting);
  }
}

}  // namespace orrery::server
