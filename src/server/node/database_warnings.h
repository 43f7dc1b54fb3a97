#pragma once

#include <cstdint>

#include "orrery/storage/row_store.h"
#include "server/process/log.h"

namespace orrery::server {

/// Warns if the setting `databases` promises databases that do not exist, or leaves out some that have keys.
void WarnAboutDatabases(uint32_t setting, const storage::RowStore& store, Log* log);

}  // namespace orrery::server
