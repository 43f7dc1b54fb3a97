#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "orrery/commands/command.h"

namespace orrery::commands {

// The version of a watched key is a hash of its cells, on which all homes agree. From kWatchTimesLevel on,
// `@` and the hybrid time of the WATCH follow. With that time, the coordinator also finds writes that were
// undone.

inline bool HasTime(std::string_view version) {
  return version.contains('@');
}
inline std::string_view HashOfVersion(std::string_view version) {
  return version.substr(0, version.find('@'));
}

/// orrery.watch key: replies with the key's version.
/// orrery.watch key version: replies with the same version, or with `changed`.
void WatchKey(CommandContext& context);

/// REQUIRES: the transaction has not changed the key.
bool HasChangedSince(storage::Transaction* transaction, uint8_t db, std::string_view key,
                     std::string_view version);

}  // namespace orrery::commands
