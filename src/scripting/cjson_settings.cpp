#include "scripting/cjson_settings.h"

#include "scripting/guard.h"
#include "scripting/interpreter.h"

// Saved settings are a table. Its keys are the library's setters, and its values the lists of their
// arguments. A setter without arguments returns such a list.

namespace orrery::scripting {
namespace {

// Replaces the setter on top with the list of its present values.
void ReadJsonSetting(lua_State* main) {
  lua_newtable(main);
  lua_insert(main, -2);
  const int values = lua_gettop(main) - 1;
  lua_call(main, 0, LUA_MULTRET);
  while (lua_gettop(main) > values) lua_rawseti(main, values, lua_gettop(main) - values);
}

void SaveJsonSetting(Interpreter& interpreter, lua_State* lua) {
  const Interpreter::Unmetered unmetered(interpreter);
  lua_State* main = interpreter.main();
  std::optional<Reference>& saved = interpreter.running().other_json_settings;
  if (!saved) {
    lua_newtable(main);
    saved.emplace(main);
  }
  saved->Push(main);
  const int table = lua_gettop(main);
  lua_pushvalue(lua, kGuardedFunction);
  lua_xmove(lua, main, 1);
  lua_pushvalue(main, -1);
  lua_rawget(main, table);
  if (lua_isnil(main, -1)) {
    lua_pop(main, 1);
    lua_pushvalue(main, -1);
    ReadJsonSetting(main);
    lua_rawset(main, table);
  }
  lua_settop(main, table - 1);
}

int SetJsonSetting(lua_State* lua) {
  if (lua_gettop(lua) > 0) SaveJsonSetting(Interpreter::Of(lua), lua);
  return CallGuarded(lua);
}

}  // namespace

void GuardJsonSettings(lua_State* lua) {
  for (const char* name : {"decode_invalid_numbers", "decode_max_depth", "encode_invalid_numbers",
                           "encode_max_depth", "encode_number_precision", "encode_sparse_array"})
    Guard(lua, "cjson", name, SetJsonSetting);
}

void SwapJsonSettings(lua_State* main, const Reference& saved) {
  saved.Push(main);
  const int table = lua_gettop(main), setter = table + 1, values = table + 2;
  for (lua_pushnil(main); lua_next(main, table) != 0; lua_pop(main, 1)) {
    lua_pushvalue(main, setter);
    lua_pushvalue(main, setter);
    ReadJsonSetting(main);
    lua_rawset(main, table);
    const int count = static_cast<int>(lua_objlen(main, values));
    lua_pushvalue(main, setter);
    for (int i = 1; i <= count; ++i) lua_rawgeti(main, values, i);
    lua_call(main, count, 0);
  }
  lua_pop(main, 1);
}

}  // namespace orrery::scripting
