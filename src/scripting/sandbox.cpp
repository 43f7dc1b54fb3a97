#include "scripting/sandbox.h"

#include "scripting/cjson_settings.h"
#include "scripting/interpreter.h"
#include "scripting/libraries.h"
#include "scripting/long_brackets.h"
#include "scripting/registration.h"

extern "C" int luaopen_bit(lua_State* lua);  // NOLINT(readability-identifier-naming)

namespace orrery::scripting {
namespace {

constexpr std::string_view kSandboxSource =
#include <sandbox_lua.inc>
    ;

int RefuseGlobal(lua_State* lua) {
  if (lua_isstring(lua, 2) == 0)
    return luaL_error(lua, "Second argument to luaProtectedTableError must be a string or number");
  return luaL_error(lua, "Script attempted to access nonexistent global variable '%s'", lua_tostring(lua, 2));
}

/// Lua would exit without a word.
int Panic(lua_State* lua) {
  CheckFailed(lua_isstring(lua, -1) != 0 ? lua_tostring(lua, -1) : "an error in Lua", __FILE__, __LINE__);
}

void OpenLibraries(lua_State* lua) {
  for (const lua_CFunction open : {luaopen_base, luaopen_table, luaopen_string, luaopen_math, luaopen_bit}) {
    lua_pushcfunction(lua, open);
    lua_call(lua, 0, 0);
  }
  for (const auto& [name, push] : {std::pair{"cjson", &PushCjson},
                                   {"cmsgpack", &PushCmsgpack},
                                   {"struct", &PushStruct},
                                   {"redis", &PushRedisApi}}) {
    push(lua);
    lua_setglobal(lua, name);
  }
  GuardControlFunctions(lua);
  GuardJsonSettings(lua);
  GuardLibraryFunctions(lua);
  GuardTableFunctions(lua);
}

}  // namespace

Sandbox::Sandbox(lua_State* main, Purpose purpose) : main_(main) {
  ORRERY_CHECK(main != nullptr);
  lua_atpanic(main, Panic);
  OpenLibraries(main);
  ORRERY_CHECK(Compile(main, kSandboxSource, "=sandbox"));
  lua_newtable(main);
  SetFunction(main, "read_only", MakeReadOnly);
  SetFunction(main, "refuse_global", RefuseGlobal);
  SetFunction(main, "register_function", RegisterFunction);
  lua_pushboolean(main, purpose == Purpose::kScripts);
  lua_call(main, 2, 3);
  loading_globals_ = Reference(main);
  globals_ = Reference(main);
  lua_replace(main, LUA_GLOBALSINDEX);  // every later thread and function inherits it
}

void Sandbox::Bind(const Reference& keys, const Reference& args) const {
  globals_.Push(main_);
  keys.Push(main_);
  lua_setfield(main_, -2, "KEYS");
  args.Push(main_);
  lua_setfield(main_, -2, "ARGV");
  lua_pop(main_, 1);
}

void Sandbox::SetLoading(bool loading) const {
  lua_getmetatable(main_, LUA_GLOBALSINDEX);
  (loading ? loading_globals_ : globals_).Push(main_);
  lua_setfield(main_, -2, "__index");
  lua_pop(main_, 1);
}

bool Compile(lua_State* lua, std::string_view source, const char* chunk_name) {
  if (source.size() >= Interpreter::kBlockBytesMax) {  // CVE-2025-46819
    PushText(lua, "the source is too long");
    return false;
  }
  // Lua takes this first byte as the mark of bytecode. After a blank, it is the syntax error that Redis
  // gives.
  if (source.starts_with('\033')) source = " \033";
  lua_pushstring(lua, chunk_name);  // the parser does not keep the name from the collector (CVE-2025-49844)
  const int status = luaL_loadbuffer(lua, source.data(), source.size(), chunk_name);
  lua_remove(lua, -2);
  if (status != LUA_ERRSYNTAX || ToText(lua, -1).find("nesting of [[") == std::string_view::npos)
    return status == 0;
  const std::string widened = WidenLongBrackets(source);
  if (widened.size() == source.size()) return false;
  lua_pop(lua, 1);
  return Compile(lua, widened, chunk_name);
}

std::string PlaceOf(const lua_Debug& frame) {
  return std::string(frame.source) + ":" + std::to_string(frame.currentline);
}

std::string PlaceInScript(lua_State* lua) {
  lua_Debug frame;
  for (int level = 0; lua_getstack(lua, level, &frame) != 0; ++level) {
    lua_getinfo(lua, "Sl", &frame);
    if (frame.currentline > 0) return PlaceOf(frame);
  }
  return {};
}

}  // namespace orrery::scripting
