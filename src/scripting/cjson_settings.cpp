#include "scripting/cjson_settings.h"

#include "scripting/guard.h"
#include "scripting/interpreter.h"

namespace orrery::scripting {
namespace {

/// Each of these functions returns its setting, in the form in which it takes a new one.
constexpr const char* kJsonSetters[] = {"decode_invalid_numbers",  "decode_max_depth",
                                        "encode_invalid_numbers",  "encode_max_depth",
                                        "encode_number_precision", "encode_sparse_array"};

// The registry has the functions without their guards.
void PushSetter(lua_State* main, const char* name) {
  lua_getfield(main, LUA_REGISTRYINDEX, name);
}

// A table with the list of values for each name.
Reference CurrentJsonSettings(lua_State* main) {
  lua_newtable(main);
  for (const char* name : kJsonSetters) {
    lua_newtable(main);
    const int values = lua_gettop(main);
    PushSetter(main, name);
    lua_call(main, 0, LUA_MULTRET);
    while (lua_gettop(main) > values) lua_rawseti(main, values, lua_gettop(main) - values);
    lua_setfield(main, -2, name);
  }
  return Reference(main);
}

int SetJsonSetting(lua_State* lua) {
  Interpreter& interpreter = Interpreter::Of(lua);
  std::optional<Reference>& others = interpreter.running().other_json_settings;
  if (!others && lua_gettop(lua) > 0) {
    const Interpreter::Unmetered unmetered(interpreter);
    others = CurrentJsonSettings(interpreter.main());
  }
  return CallGuarded(lua);
}

}  // namespace

void GuardJsonSettings(lua_State* lua) {
  lua_getglobal(lua, "cjson");
  for (const char* name : kJsonSetters) {
    lua_getfield(lua, -1, name);
    lua_setfield(lua, LUA_REGISTRYINDEX, name);
    Guard(lua, name, SetJsonSetting);
  }
  lua_pop(lua, 1);
}

void SwapJsonSettings(lua_State* main, Reference* saved) {
  saved->Push(main);
  *saved = CurrentJsonSettings(main);
  for (const char* name : kJsonSetters) {
    lua_getfield(main, -1, name);
    const int values = lua_gettop(main);
    const int count = static_cast<int>(lua_objlen(main, values));
    PushSetter(main, name);
    for (int i = 1; i <= count; ++i) lua_rawgeti(main, values, i);
    lua_call(main, count, 0);
    lua_pop(main, 1);
  }
  lua_pop(main, 1);
}

}  // namespace orrery::scripting
