// The functions that catch errors or run coroutines. None of them lets a script outlive a fatal error.

#include "scripting/guard.h"
#include "scripting/interpreter.h"
#include "scripting/libraries.h"

namespace orrery::scripting {
namespace {

/// What a call of load's reader counts as. It may be a library function, which the hook does not see.
constexpr int64_t kReaderInstructions = 100;

/// As in Redis, the error {err = text} becomes the text.
int ProtectedCall(lua_State* lua) {
  const int results = CallGuarded(lua);
  if (lua_toboolean(lua, 1) != 0) return results;
  Interpreter::Of(lua).RaiseIfEnded(lua);
  if (!lua_istable(lua, 2)) return results;
  lua_getfield(lua, 2, "err");
  if (lua_isstring(lua, 3) != 0) lua_replace(lua, 2);
  return lua_gettop(lua);
}

int ProtectedCallWithHandler(lua_State* lua) {
  const int results = CallGuarded(lua);
  Interpreter::Of(lua).RaiseIfEnded(lua);
  return results;
}

/// Returns nil and the message on top.
int FailToLoad(lua_State* lua) {
  Interpreter::Of(lua).RaiseIfEnded(lua);
  lua_pushnil(lua);
  lua_insert(lua, -2);
  return 2;
}

int LoadString(lua_State* lua) {
  const std::string_view source = CheckText(lua, 1);
  return Compile(lua, source, luaL_optstring(lua, 2, source.data())) ? 1 : FailToLoad(lua);
}

/// Reads all pieces first, so that no script runs in the middle of the parser.
int Load(lua_State* lua) {
  const char* chunk_name = luaL_optstring(lua, 2, "=(load)");
  luaL_checktype(lua, 1, LUA_TFUNCTION);
  luaL_Buffer source;
  luaL_buffinit(lua, &source);
  while (true) {
    Interpreter::Of(lua).Charge(lua, kReaderInstructions);
    lua_pushvalue(lua, 1);
    if (lua_pcall(lua, 0, 1, 0) != 0) return FailToLoad(lua);
    if (!lua_isnil(lua, -1) && lua_isstring(lua, -1) == 0) {
      luaL_where(lua, 1);
      PushText(lua, "reader function must return a string");
      lua_concat(lua, 2);
      return FailToLoad(lua);
    }
    if (ToText(lua, -1).empty()) break;
    luaL_addvalue(&source);
  }
  lua_pop(lua, 1);
  luaL_pushresult(&source);
  return Compile(lua, ToText(lua, -1), chunk_name) ? 1 : FailToLoad(lua);
}

/// Tells the interpreter which thread executes.
class CurrentThread {
 public:
  CurrentThread(RunState* run, lua_State* lua) : run_(*run), outer_(std::exchange(run->current, lua)) {}
  ~CurrentThread() { run_.current = outer_; }
  CurrentThread(const CurrentThread&) = delete;
  CurrentThread& operator=(const CurrentThread&) = delete;

 private:
  RunState& run_;
  lua_State* const outer_;
};

int ResumeCoroutine(lua_State* lua) {
  lua_State* inner = lua_tothread(lua, 1);
  if (inner == nullptr) return CallGuarded(lua);
  Interpreter& interpreter = Interpreter::Of(lua);
  // Each thread counts for itself, so the hook never sees a coroutine that ends soon.
  if (lua_status(inner) != LUA_YIELD) interpreter.Charge(lua, Interpreter::kHookInterval);
  {
    // Lua makes this room too, but where nothing would catch a failed allocation.
    const Interpreter::Unmetered unmetered(interpreter);
    lua_checkstack(inner, lua_gettop(lua));
  }
  const CurrentThread current(&interpreter.running(), inner);
  const int results = CallGuarded(lua);
  interpreter.RaiseIfEnded(lua);
  return results;
}

/// Its upvalues are the coroutine and Lua's coroutine.resume.
int CallWrappedCoroutine(lua_State* lua) {
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_insert(lua, 1);
  const int results = ResumeCoroutine(lua);
  if (lua_toboolean(lua, -results) != 0) return results - 1;
  if (lua_isstring(lua, -1) != 0) {
    luaL_where(lua, 1);
    lua_insert(lua, -2);
    lua_concat(lua, 2);
  }
  return lua_error(lua);
}

/// Its upvalues are Lua's coroutine.resume and coroutine.create.
int WrapCoroutine(lua_State* lua) {
  CallGuarded(lua);
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_pushcclosure(lua, CallWrappedCoroutine, 2);
  return 1;
}

/// To a script, the run's own thread is the main thread.
int RunningCoroutine(lua_State* lua) {
  lua_pushnil(lua);
  if (lua != Interpreter::Of(lua).running().lua) lua_pushthread(lua);
  return 1;
}

}  // namespace

void GuardControlFunctions(lua_State* lua) {
  Guard(lua, "_G", "pcall", ProtectedCall);
  Guard(lua, "_G", "xpcall", ProtectedCallWithHandler);
  lua_register(lua, "load", Load);
  lua_register(lua, "loadstring", LoadString);

  lua_getglobal(lua, "coroutine");
  lua_getfield(lua, -1, "resume");
  lua_getfield(lua, -2, "create");
  lua_pushcclosure(lua, WrapCoroutine, 2);
  lua_setfield(lua, -2, "wrap");
  Guard(lua, "resume", ResumeCoroutine);
  SetFunction(lua, "running", RunningCoroutine);
  lua_pop(lua, 1);

  // Lua pushes these messages where nothing would catch a failed allocation. Now they need none.
  for (const char* message : {"C stack overflow", "error in error handling"}) {
    lua_pushboolean(lua, true);
    lua_setfield(lua, LUA_REGISTRYINDEX, message);
  }
}

}  // namespace orrery::scripting
