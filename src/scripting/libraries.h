#pragma once

#include "scripting/stack.h"

namespace orrery::scripting {

// The libraries that Redis adds to Lua. Each function pushes a table.

void PushCjson(lua_State* lua);
void PushCmsgpack(lua_State* lua);
void PushStruct(lua_State* lua);
/// The part of `redis` that is written in C++. sandbox.lua adds the rest.
void PushRedisApi(lua_State* lua);

// Each of these replaces some functions of the standard library in the globals.

/// Those that catch errors or run coroutines.
void GuardControlFunctions(lua_State* lua);
/// Those that could crash, or change what other runs see.
void GuardLibraryFunctions(lua_State* lua);
/// Those that would bypass a read-only table.
void GuardTableFunctions(lua_State* lua);

/// A Lua function. Takes a table and optionally what getmetatable shall show, and returns a read-only view.
int MakeReadOnly(lua_State* lua);

}  // namespace orrery::scripting
