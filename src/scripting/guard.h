#pragma once

#include "scripting/stack.h"

// A guard replaces a C function of a library, and usually calls it after some checks. Both run in one
// frame of Lua, so an error names the same function and line as without the guard.

namespace orrery::scripting {

/// Replaces a function of the table on top. The function may have one upvalue, which the guard shares.
inline void Guard(lua_State* lua, const char* name, lua_CFunction guard) {
  lua_getfield(lua, -1, name);
  if (lua_getupvalue(lua, -1, 1) == nullptr) lua_pushnil(lua);
  lua_insert(lua, -2);
  lua_pushcclosure(lua, guard, 2);
  lua_setfield(lua, -2, name);
}

/// The same for a function of a library in the globals, or of "_G".
inline void Guard(lua_State* lua, const char* library, const char* name, lua_CFunction guard) {
  lua_getglobal(lua, library);
  Guard(lua, name, guard);
  lua_pop(lua, 1);
}

inline constexpr int kGuardedFunction = lua_upvalueindex(2);

inline int CallGuarded(lua_State* lua) {
  return lua_tocfunction(lua, kGuardedFunction)(lua);
}

}  // namespace orrery::scripting
