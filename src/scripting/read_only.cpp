// Redis has given Lua's tables a flag for "read-only". Our scripts get an empty table instead, whose
// metatable leads to the content. The functions that ignore metatables must know about such views.

#include "scripting/guard.h"
#include "scripting/libraries.h"

namespace orrery::scripting {
namespace {

constexpr char kReadOnlyError[] = "Attempt to modify a readonly table";

/// No script can get hold of this function, so it also marks a view.
int RefuseAssignment(lua_State* lua) {
  return luaL_error(lua, kReadOnlyError);
}

bool HasViewArgument(lua_State* lua) {
  if (lua_gettop(lua) == 0 || luaL_getmetafield(lua, 1, "__newindex") == 0) return false;
  const bool is_view = lua_tocfunction(lua, -1) == RefuseAssignment;
  lua_pop(lua, 1);
  return is_view;
}

int ChangeTable(lua_State* lua) {
  if (!HasViewArgument(lua)) return CallGuarded(lua);
  lua_pushstring(lua, kReadOnlyError);
  return lua_error(lua);
}

/// For functions that never hand out the table itself.
int ReadTable(lua_State* lua) {
  if (HasViewArgument(lua)) {
    luaL_getmetafield(lua, 1, "__index");
    lua_replace(lua, 1);
  }
  return CallGuarded(lua);
}

int Pairs(lua_State* lua) {
  if (!HasViewArgument(lua)) return CallGuarded(lua);
  lua_getglobal(lua, "next");
  lua_pushvalue(lua, 1);
  lua_pushnil(lua);
  return 3;
}

int GetMetatable(lua_State* lua) {
  if (!HasViewArgument(lua)) return CallGuarded(lua);
  if (luaL_getmetafield(lua, 1, "__metatable") == 0) lua_pushnil(lua);
  return 1;
}

}  // namespace

int MakeReadOnly(lua_State* lua) {
  lua_settop(lua, 2);
  lua_newtable(lua);
  lua_pushvalue(lua, 1);
  WrapInTable(lua, "__index");
  SetFunction(lua, "__newindex", RefuseAssignment);
  lua_pushvalue(lua, 2);
  lua_setfield(lua, -2, "__metatable");
  lua_setmetatable(lua, -2);
  return 1;
}

void GuardTableFunctions(lua_State* lua) {
  Guard(lua, "_G", "rawset", ChangeTable);
  Guard(lua, "_G", "setmetatable", ChangeTable);
  Guard(lua, "table", "insert", ChangeTable);
  Guard(lua, "_G", "rawget", ReadTable);
  Guard(lua, "_G", "next", ReadTable);
  Guard(lua, "table", "foreach", ReadTable);
  Guard(lua, "_G", "pairs", Pairs);
  Guard(lua, "_G", "getmetatable", GetMetatable);
}

}  // namespace orrery::scripting
