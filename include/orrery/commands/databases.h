#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "orrery/base/status.h"

namespace orrery::commands {

/// A row key has one byte for its database (docs/internals/storage.md).
inline constexpr uint32_t kDatabasesMax = 256;
inline constexpr uint32_t kDefaultDatabases = 16;

/// How many databases clients can use with this value of the setting `databases`.
constexpr uint32_t UsableDatabases(uint32_t setting) {
  return std::min(setting, kDatabasesMax);
}

/// Parses the argument of SELECT, MOVE or COPY. The message of a failure is the error for the client.
Result<uint8_t> ParseDatabase(std::string_view text, uint32_t setting);

}  // namespace orrery::commands
