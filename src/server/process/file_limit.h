#pragma once

#include <cstdint>

#include "orrery/base/status.h"
#include "server/config/config.h"
#include "server/process/log.h"

namespace orrery::server {

/// Divides the files that this process may open between the node itself and its clients. The node's own files
/// come first: without them writes stop and links to peers break. `loops`: the number of loops, which need
/// some files each. Any thread.

/// At start: raises the limit of open files for maxclients. If the system allows too few, lowers maxclients
/// and logs a warning. kFull: there are not even enough for the node's own files.
Status FitClientsToFileLimit(uint32_t loops, Config* config, Log* log);
/// Raises the limit for a new maxclients. kFull: it is above ClientsThatFit().
Status RaiseFileLimit(uint32_t maxclients, uint32_t loops);
/// How many clients are possible with the hard limit.
uint64_t ClientsThatFit(uint32_t loops);
/// How many table files the storage may keep open.
int TableFilesThatFit(uint32_t loops);
/// Whether this descriptor is close to the limit. The system always assigns the lowest free number.
bool IsAmongLastFiles(int fd);

}  // namespace orrery::server
