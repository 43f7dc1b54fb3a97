#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/status.h"

namespace orrery::types {

/// Redis's format for FUNCTION DUMP and FUNCTION RESTORE: a type byte and an RDB string for the source of
/// each library, then the footer of a key's dump (dump.h). Pure.
std::string WriteLibraryDump(std::span<const std::string_view> sources);
/// Returns the sources. The input may be untrusted. The message of a failure is the client's error line.
Result<std::vector<std::string>> ReadLibraryDump(std::string_view dump);

}  // namespace orrery::types
