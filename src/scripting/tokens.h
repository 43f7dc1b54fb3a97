#pragma once

#include <string_view>
#include <vector>

// Splits Lua source as Lua 5.1 does, except that each operator other than a run of dots is one character.

namespace orrery::scripting {

/// Removes the first token, comment or blank from the source, and returns it. REQUIRES: !source->empty().
std::string_view TakePiece(std::string_view* source);
/// Leaves out comments and blanks.
std::vector<std::string_view> TokensOf(std::string_view source);
/// Also true for a keyword.
bool IsName(std::string_view token);

/// Whether this global lets a script run code that its source does not show. See sandbox.lua.
inline bool IsWayToOtherCode(std::string_view name) {
  return name == "_G" || name == "load" || name == "loadstring";
}

}  // namespace orrery::scripting
