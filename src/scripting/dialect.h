#pragma once

#include <string>
#include <string_view>

namespace orrery::scripting {

/// A global function that returns its arguments.
inline constexpr std::string_view kPassFunction = "__orrery_pass";

/// Rewrites source code so that LuaJIT reads it as Lua 5.1 does. Every token stays on its line.
///  - A backslash without a meaning, as in "\.", disappears. LuaJIT would refuse it.
///  - Literals such as 1LL become malformed numbers. They would load LuaJIT's FFI.
///  - `return redis.call(...)` becomes `return __orrery_pass(redis.call(...))`. LuaJIT drops the caller's
///  frame even
///    for a tail call of a built-in function, so an error would have no line. Tail calls of functions that
///    the script defines by name stay as they are.
std::string TranslateToLuaJit(std::string_view source);

}  // namespace orrery::scripting
