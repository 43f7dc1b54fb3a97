#include "scripting/coroutines.h"

#include "scripting/interpreter.h"

namespace orrery::scripting {
namespace {

constexpr size_t kNestedCoroutinesMax = 200;

/// A weak table in the registry. It has the status of each coroutine that a script may not resume.
constexpr char kStatusTable[] = "coroutine status";

/// status: nullptr for "suspended".
void SetStatus(lua_State* lua, const Coroutine& coroutine, const char* status) {
  lua_getfield(lua, LUA_REGISTRYINDEX, kStatusTable);
  coroutine.reference.Push(lua);
  lua_pushstring(lua, status);
  lua_rawset(lua, -3);
  lua_pop(lua, 1);
}

const char* StatusOfArgument(lua_State* lua) {
  luaL_argcheck(lua, lua_isthread(lua, 1), 1, "coroutine expected");
  if (lua_tothread(lua, 1) == lua) return "running";
  lua_getfield(lua, LUA_REGISTRYINDEX, kStatusTable);
  lua_pushvalue(lua, 1);
  lua_rawget(lua, -2);
  const char* status = luaL_optstring(lua, -1, "suspended");
  lua_pop(lua, 2);
  return status;
}

int CoroutineStatus(lua_State* lua) {
  lua_pushstring(lua, StatusOfArgument(lua));
  return 1;
}

int RefuseResume(lua_State* lua, std::string_view why) {
  lua_pushboolean(lua, false);
  PushText(lua, why);
  return 2;
}

int CoroutineResume(lua_State* lua) {
  RunState& run = Interpreter::Of(lua).running();
  const std::string before = StatusOfArgument(lua);
  if (before != "suspended") return RefuseResume(lua, "cannot resume " + before + " coroutine");
  if (run.coroutines.size() >= kNestedCoroutinesMax) return RefuseResume(lua, "C stack overflow");

  lua_State* inner = lua_tothread(lua, 1);
  lua_xmove(lua, inner, 1);
  Coroutine coroutine{inner, Reference(run.interpreter->main(), lua)};
  SetStatus(lua, coroutine, "normal");
  run.coroutines.push_back(std::move(coroutine));
  const int pin = lua_isyieldable(lua) != 0 ? 0 : 1;
  run.pins += pin;
  const int status = lua_resume(inner, 1);
  run.pins -= pin;
  return run.suspension == RunState::Suspension::kNone ? ReturnToResumer(&run, status) : lua_yield(lua, 0);
}

bool InOwnCoroutine(lua_State* lua) {
  return Interpreter::Of(lua).running().coroutines.size() > 1;
}

int CoroutineYield(lua_State* lua) {
  if (InOwnCoroutine(lua) && lua_isyieldable(lua) != 0) return lua_yield(lua, 1);
  PushText(lua, "attempt to yield across metamethod/C-call boundary");
  return lua_error(lua);
}

int CoroutineRunning(lua_State* lua) {
  lua_pushnil(lua);
  if (InOwnCoroutine(lua)) lua_pushthread(lua);
  return 1;
}

}  // namespace

void AddCoroutineFunctions(lua_State* lua) {
  lua_newtable(lua);
  PushText(lua, "k");
  WrapInTable(lua, "__mode");
  lua_setmetatable(lua, -2);
  lua_setfield(lua, LUA_REGISTRYINDEX, kStatusTable);
  SetFunction(lua, "resume", CoroutineResume);
  SetFunction(lua, "yield", CoroutineYield);
  SetFunction(lua, "status", CoroutineStatus);
  SetFunction(lua, "running", CoroutineRunning);
}

int ReturnToResumer(RunState* run, int status) {
  const Coroutine inner = std::move(run->coroutines.back());
  run->coroutines.pop_back();
  lua_State* outer = run->coroutines.back().lua;
  SetStatus(outer, inner, status == LUA_YIELD ? nullptr : "dead");
  lua_pushboolean(outer, status == LUA_OK || status == LUA_YIELD);
  lua_xmove(inner.lua, outer, 1);
  return 2;
}

void AbandonCoroutines(RunState* run) {
  for (; run->coroutines.size() > 1; run->coroutines.pop_back()) {
    SetStatus(run->interpreter->main(), run->coroutines.back(), "dead");
  }
}

}  // namespace orrery::scripting
