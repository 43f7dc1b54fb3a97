#include "scripting/sandbox.h"

#include <cmath>

#include "scripting/coroutines.h"
#include "scripting/dialect.h"
#include "scripting/interpreter.h"
#include "scripting/libraries.h"
#include "scripting/registration.h"

namespace orrery::scripting {
namespace {

constexpr char kSandboxChunk[] = "=sandbox";
constexpr std::string_view kSandboxSource =
#include <sandbox_lua.inc>
    ;

bool FindScriptFrame(lua_State* lua, lua_Debug* frame) {
  for (int level = 0; lua_getstack(lua, level, frame) != 0; ++level) {
    lua_getinfo(lua, "Sl", frame);
    if (frame->currentline > 0 && std::string_view(frame->source) != kSandboxChunk) return true;
  }
  return false;
}

/// Like `error`, but names the script's line, however many functions of the sandbox are in between.
int FailInScript(lua_State* lua) {
  lua_Debug frame;
  if (lua_isstring(lua, 1) != 0 && FindScriptFrame(lua, &frame)) {
    lua_pushfstring(lua, "%s:%d: ", frame.short_src, frame.currentline);
    lua_insert(lua, 1);
    lua_concat(lua, 2);
  }
  return lua_error(lua);
}

int NoteErrorPlace(lua_State* lua) {
  Interpreter::Of(lua).running().error_place = PlaceInScript(lua);
  return 1;
}

int LoadString(lua_State* lua) {
  const std::string_view source = CheckText(lua, 1);
  if (Interpreter::Of(lua).sandbox().Compile(lua, source, luaL_optstring(lua, 2, source.data()))) return 1;
  lua_pushnil(lua);
  lua_insert(lua, -2);
  return 2;
}

/// The generator is POSIX's lrand48, so a seed gives the same numbers as in Redis.
int MathRandom(lua_State* lua) {
  constexpr uint64_t kRange = 0x7fffffff;
  uint64_t& state = Interpreter::Of(lua).running().random;
  state = (state * 0x5deece66d + 11) & 0xffff'ffff'ffff;
  double number = static_cast<double>((state >> 17) % kRange) / kRange;
  const int bounds = lua_gettop(lua);
  if (bounds > 2) return luaL_error(lua, "wrong number of arguments");
  if (bounds > 0) {
    const double low = bounds == 2 ? luaL_checkint(lua, 1) : 1;
    const double high = luaL_checkint(lua, bounds);
    luaL_argcheck(lua, low <= high, bounds, "interval is empty");
    number = low + std::floor(number * (high - low + 1));
  }
  lua_pushnumber(lua, number);
  return 1;
}

int MathRandomSeed(lua_State* lua) {
  Interpreter::Of(lua).running().random =
      uint64_t{static_cast<uint32_t>(luaL_checkinteger(lua, 1))} << 16 | 0x330e;
  return 0;
}

void PushNativeParts(lua_State* lua) {
  lua_newtable(lua);
  AddCoroutineFunctions(lua);
  SetFunction(lua, "format", StringFormat);
  SetFunction(lua, "fail", FailInScript);
  SetFunction(lua, "loadstring", LoadString);
  SetFunction(lua, "random", MathRandom);
  SetFunction(lua, "randomseed", MathRandomSeed);
  SetFunction(lua, "register_function", RegisterFunction);
  for (const auto& [name, push] : {std::pair{"cjson", &PushCjson},
                                   {"cmsgpack", &PushCmsgpack},
                                   {"struct", &PushStruct},
                                   {"redis", &PushRedisApi}}) {
    push(lua);
    lua_setfield(lua, -2, name);
  }
}

}  // namespace

Sandbox::Sandbox(lua_State* main, Purpose purpose) : main_(main) {
  ORRERY_CHECK(main != nullptr);
  for (const lua_CFunction open : {luaopen_base, luaopen_table, luaopen_string, luaopen_math, luaopen_bit}) {
    lua_pushcfunction(main, open);
    lua_call(main, 0, 0);
  }
  ORRERY_CHECK(luaL_loadbuffer(main, kSandboxSource.data(), kSandboxSource.size(), kSandboxChunk) == LUA_OK);
  PushNativeParts(main);
  lua_pushboolean(main, purpose == Purpose::kScripts);
  PushText(main, kPassFunction);
  lua_call(main, 3, 3);
  loading_globals_ = Reference(main);
  globals_ = Reference(main);
  environment_ = Reference(main);
  lua_getglobal(main, "xpcall");
  xpcall_ = Reference(main);
  lua_pushcfunction(main, NoteErrorPlace);
  error_handler_ = Reference(main);
}

bool Sandbox::Compile(lua_State* lua, std::string_view source, const char* chunk_name) const {
  const std::string translated = TranslateToLuaJit(source);
  if (luaL_loadbufferx(lua, translated.data(), translated.size(), chunk_name, "t") != LUA_OK) return false;
  environment_.Push(lua);
  lua_setfenv(lua, -2);
  return true;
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
  environment_.Push(main_);
  lua_getmetatable(main_, -1);
  (loading ? loading_globals_ : globals_).Push(main_);
  lua_setfield(main_, -2, "__index");
  lua_pop(main_, 2);
}

void Sandbox::PrepareCall(lua_State* lua) const {
  xpcall_.Push(lua);
  lua_insert(lua, 1);
  error_handler_.Push(lua);
  lua_insert(lua, 3);
}

std::string PlaceInScript(lua_State* lua) {
  lua_Debug frame;
  if (!FindScriptFrame(lua, &frame)) return {};
  return std::string(frame.source) + ":" + std::to_string(frame.currentline);
}

}  // namespace orrery::scripting
