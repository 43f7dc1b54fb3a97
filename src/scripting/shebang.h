#pragma once

#include "orrery/scripting/engine.h"

// The first line of a script ("#!lua flags=no-writes") or of a library ("#!lua name=queue").

namespace orrery::scripting {

Result<Flags> ParseScriptFlags(std::string_view source);
Result<std::string> ParseLibraryName(std::string_view source);
/// Keeps the line break, so that line numbers stay the same. REQUIRES: the source has passed one of the
/// parsers.
std::string_view WithoutShebang(std::string_view source);

/// Returns false if there is no such flag.
bool SetFlag(std::string_view name, Flags* flags);
/// For the names of libraries and functions.
Status CheckName(std::string_view name);
std::string LowerCase(std::string_view text);

}  // namespace orrery::scripting
