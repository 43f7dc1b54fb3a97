#include "server/node/database_warnings.h"

#include <map>

#include "orrery/commands/databases.h"
#include "orrery/types/derived_index.h"

namespace orrery::server {

void WarnAboutDatabases(uint32_t setting, const storage::RowStore& store, Log* log) {
  if (setting > commands::kDatabasesMax) {
    log->Warning("'databases' is {}, but Orrery has at most {}. Commands that name a higher one get an error",
                 setting, commands::kDatabasesMax);
  }
  std::map<uint32_t, uint64_t> keys_beyond;
  types::VisitCounts(store.Scan(storage::Table::kCounts, "").get(),
                     [&](SlotId /*slot*/, uint8_t db, const types::KeyCounts& counts) {
                       if (db >= setting && counts.keys > 0) keys_beyond[db] += counts.keys;
                     });
  for (const auto& [db, keys] : keys_beyond) {
    log->Warning("Database {} has {} keys on this node, but 'databases' is {}. Raise it to reach them", db,
                 keys, setting);
  }
}

}  // namespace orrery::server
