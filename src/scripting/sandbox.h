#pragma once

#include <string_view>

#include "scripting/stack.h"

namespace orrery::scripting {

enum class Purpose : uint8_t { kScripts, kFunctions };

/// The globals that scripts see. sandbox.lua builds them.
class Sandbox {
 public:
  Sandbox(lua_State* main, Purpose purpose);

  /// Pushes the compiled function, or pushes a message and returns false. Refuses bytecode.
  bool Compile(lua_State* lua, std::string_view source, const char* chunk_name) const;
  /// Wraps the function and arguments of a new coroutine in an xpcall that notes where an error occurs.
  void PrepareCall(lua_State* lua) const;
  /// Sets KEYS and ARGV.
  void Bind(const Reference& keys, const Reference& args) const;
  /// While a library loads, it sees only the few globals that it needs to register functions.
  void SetLoading(bool loading) const;

 private:
  lua_State* main_;
  Reference xpcall_;
  Reference error_handler_;
  Reference environment_;
  Reference globals_;
  Reference loading_globals_;
};

/// The innermost line of a script that the coroutine executes, such as "@user_script:3". Empty if there is
/// none.
std::string PlaceInScript(lua_State* lua);

}  // namespace orrery::scripting
