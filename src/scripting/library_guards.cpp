// The functions of the standard library that could crash the process, hold the loop, or change what other
// runs see.

#include <algorithm>
#include <cmath>
#include <cstring>

#include "scripting/bytes.h"
#include "scripting/guard.h"
#include "scripting/interpreter.h"
#include "scripting/libraries.h"

namespace orrery::scripting {
namespace {

/// Lua's matcher recurses once for each repetition in the pattern, without a limit.
constexpr size_t kPatternRepetitionsMax = 10'000;

/// Lua's own check of the range overflows (CVE-2025-46817).
int Unpack(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  const int64_t first = luaL_optint(lua, 2, 1);
  const int64_t last = luaL_optint(lua, 3, lua_objlen(lua, 1));
  if (last - first >= LUAI_MAXCSTACK) return luaL_error(lua, "too many results to unpack");
  return CallGuarded(lua);
}

/// All runs share the collector, so none may stop or tune it.
int ControlCollector(lua_State* lua) {
  const std::string_view option = luaL_optstring(lua, 1, "collect");
  if (!option.starts_with("set") && option != "stop" && option != "restart") return CallGuarded(lua);
  constexpr const char* kIgnored[] = {"stop", "restart", "setpause", "setstepmul", nullptr};
  lua_pushinteger(lua, luaL_checkoption(lua, 1, nullptr, kIgnored) < 2 ? 0 : LUAI_GCPAUSE);
  return 1;
}

/// May count too many, but never too few: "%*" is no repetition, and "%%*" can be one.
size_t CountRepetitions(std::string_view pattern) {
  size_t count = 0;
  for (size_t i = 1; i < pattern.size(); ++i) {
    const bool escaped = pattern[i - 1] == '%' && (i == 1 || pattern[i - 2] != '%');
    if (!escaped && std::string_view("*+-?").find(pattern[i]) != std::string_view::npos) ++count;
  }
  return count;
}

int MatchPattern(lua_State* lua) {
  if (lua_type(lua, 2) == LUA_TSTRING) {
    const std::string_view pattern = ToText(lua, 2);
    if (pattern.size() > kPatternRepetitionsMax && CountRepetitions(pattern) > kPatternRepetitionsMax)
      return luaL_error(lua, "pattern too complex");
  }
  return CallGuarded(lua);
}

int FindText(lua_State* lua) {
  const bool plain = lua_toboolean(lua, 4) != 0;
  return plain ? CallGuarded(lua) : MatchPattern(lua);
}

/// Lua's own copies byte by byte, and would hold the loop for seconds before it reached the memory limit.
int RepeatText(lua_State* lua) {
  const std::string_view text = CheckText(lua, 1);
  const size_t size = text.size() * std::max(luaL_checkint(lua, 2), 0);
  auto* const bytes = static_cast<char*>(lua_newuserdata(lua, size));
  for (size_t filled = text.copy(bytes, size); filled < size; filled *= 2)
    std::memcpy(bytes + filled, bytes, std::min(filled, size - filled));
  PushText(lua, {bytes, size});
  return 1;
}

int CompareWithPauses(lua_State* lua) {
  ChargeValue(lua);
  lua_pushboolean(lua, lua_lessthan(lua, 1, 2));
  return 1;
}

bool HasOnly(lua_State* lua, int type) {
  bool fits = true;
  for (int index = static_cast<int>(lua_objlen(lua, 1)); fits && index > 0; --index, lua_pop(lua, 1)) {
    lua_rawgeti(lua, 1, index);
    fits = lua_type(lua, -1) == type;
  }
  return fits;
}

/// Without a comparison function, Lua's sort cannot pause. Ours must not fail, because the error would not
/// name the script's line.
int SortTable(lua_State* lua) {
  constexpr size_t kSortedAtOnceMax = 16'384;
  if (lua_istable(lua, 1) && lua_isnoneornil(lua, 2) && lua_objlen(lua, 1) > kSortedAtOnceMax &&
      (HasOnly(lua, LUA_TSTRING) || HasOnly(lua, LUA_TNUMBER))) {
    lua_settop(lua, 1);
    lua_pushcfunction(lua, CompareWithPauses);
  }
  return CallGuarded(lua);
}

/// Lua's own cannot pause.
int JoinTable(lua_State* lua) {
  const std::string_view separator = lua_isnoneornil(lua, 2) ? std::string_view() : CheckText(lua, 2);
  luaL_checktype(lua, 1, LUA_TTABLE);
  const int64_t first = luaL_optint(lua, 3, 1);
  const int64_t last = luaL_optint(lua, 4, lua_objlen(lua, 1));
  Output out(lua);
  for (int64_t index = first; index <= last; ++index, lua_pop(lua, 1)) {
    out.ChargeValue();
    lua_rawgeti(lua, 1, static_cast<int>(index));
    if (lua_isstring(lua, -1) == 0) {
      luaL_error(lua, "invalid value (%s) at index %d in table for 'concat'", luaL_typename(lua, -1),
                 static_cast<int>(index));
    }
    if (index > first) out.Append(separator);
    out.Append(ToText(lua, -1));
  }
  out.Push();
  return 1;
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

/// The library overruns its buffer if the number of digits is -2^31 (CVE-2024-31449). Its first upvalue is
/// bit.tobit, which converts the number as bit.tohex does.
int BitToHex(lua_State* lua) {
  if (lua_isnumber(lua, 2) != 0) {
    lua_pushvalue(lua, lua_upvalueindex(1));
    lua_pushvalue(lua, 2);
    lua_call(lua, 1, 1);
    lua_pushnumber(lua, std::max(lua_tonumber(lua, -1), -8.0));
    lua_replace(lua, 2);
  }
  return CallGuarded(lua);
}

}  // namespace

void GuardLibraryFunctions(lua_State* lua) {
  Guard(lua, "_G", "unpack", Unpack);
  Guard(lua, "_G", "collectgarbage", ControlCollector);

  lua_getglobal(lua, "string");
  for (const char* name : {"gfind", "gmatch", "gsub", "match"}) Guard(lua, name, MatchPattern);
  Guard(lua, "find", FindText);
  SetFunction(lua, "rep", RepeatText);

  lua_getglobal(lua, "table");
  Guard(lua, "sort", SortTable);
  SetFunction(lua, "concat", JoinTable);

  lua_getglobal(lua, "math");
  SetFunction(lua, "random", MathRandom);
  SetFunction(lua, "randomseed", MathRandomSeed);

  lua_getglobal(lua, "bit");
  lua_getfield(lua, -1, "tobit");
  lua_getfield(lua, -2, "tohex");
  lua_pushcclosure(lua, BitToHex, 2);
  lua_setfield(lua, -2, "tohex");
  lua_pop(lua, 4);
}

}  // namespace orrery::scripting
