#pragma once

#include <string>
#include <string_view>

namespace orrery::scripting {

/// Debian's Lua refuses "[[" inside of a string or comment [[...]], and Redis's takes it. This turns each
/// such string into [=[...]=], with as many equal signs as it needs.
std::string WidenLongBrackets(std::string_view source);

}  // namespace orrery::scripting
