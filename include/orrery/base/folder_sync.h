#pragma once

#include <string>

#include "orrery/base/status.h"

namespace orrery {

/// Makes it durable that files were created, renamed or deleted in the folder.
Status SyncFolder(const std::string& folder);
/// The same for the folder that has the file.
Status SyncFolderOf(const std::string& file);

}  // namespace orrery
