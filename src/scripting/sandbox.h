#pragma once

#include <string_view>

#include "scripting/stack.h"

namespace orrery::scripting {

enum class Purpose : uint8_t { kScripts, kFunctions };

/// The globals that scripts see. sandbox.lua builds them.
class Sandbox {
 public:
  Sandbox(lua_State* main, Purpose purpose);

  /// Sets KEYS and ARGV.
  void Bind(const Reference& keys, const Reference& args) const;
  /// While a library loads, it sees only the few globals that it needs to register functions.
  void SetLoading(bool loading) const;

 private:
  lua_State* main_;
  Reference globals_;
  Reference loading_globals_;
};

/// Pushes the compiled function, or pushes a message and returns false. Refuses bytecode.
bool Compile(lua_State* lua, std::string_view source, const char* chunk_name);

/// Such as "@user_script:3". REQUIRES: lua_getinfo has filled in "Sl".
std::string PlaceOf(const lua_Debug& frame);
/// The innermost line of a script that the thread executes. Empty if there is none.
std::string PlaceInScript(lua_State* lua);

}  // namespace orrery::scripting
