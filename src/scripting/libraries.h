#pragma once

#include "scripting/stack.h"

// The libraries that Redis adds to Lua. Each Push function pushes a table.

namespace orrery::scripting {

void PushCjson(lua_State* lua);
void PushCmsgpack(lua_State* lua);
void PushStruct(lua_State* lua);
/// The part of `redis` that is written in C++. sandbox.lua adds the rest.
void PushRedisApi(lua_State* lua);

/// string.format
int StringFormat(lua_State* lua);

}  // namespace orrery::scripting
