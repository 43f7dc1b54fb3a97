#pragma once

#include <cstdint>
#include <cstdlib>
#include <limits>
#include <lua.hpp>
#include <string>
#include <string_view>
#include <utility>

// Small additions to Lua's C API. We link the C++ build of Lua, which raises errors as exceptions, so
// destructors run when a function raises one.

namespace orrery::scripting {

inline void PushText(lua_State* lua, std::string_view text) {
  lua_pushlstring(lua, text.empty() ? "" : text.data(), text.size());
}

/// Converts a number to a string in place. Empty for all other types.
inline std::string_view ToText(lua_State* lua, int index) {
  size_t size = 0;
  const char* data = lua_tolstring(lua, index, &size);
  return {data, size};
}

inline std::string PopText(lua_State* lua) {
  std::string text(ToText(lua, -1));
  lua_pop(lua, 1);
  return text;
}

inline std::string_view CheckText(lua_State* lua, int index) {
  size_t size = 0;
  const char* data = luaL_checklstring(lua, index, &size);
  return {data, size};
}

/// Pushes a field of the table on top if it has this type. Ignores metamethods.
inline bool PushField(lua_State* lua, std::string_view name, int type) {
  PushText(lua, name);
  lua_rawget(lua, -2);
  if (lua_type(lua, -1) == type) return true;
  lua_pop(lua, 1);
  return false;
}

/// Replaces the value on top with {name = value}.
inline void WrapInTable(lua_State* lua, const char* name) {
  lua_createtable(lua, 0, 1);
  lua_insert(lua, -2);
  lua_setfield(lua, -2, name);
}

/// Adds a function to the table on top.
inline void SetFunction(lua_State* lua, const char* name, lua_CFunction function) {
  lua_pushcfunction(lua, function);
  lua_setfield(lua, -2, name);
}

/// Raises {err = line}, as the functions of the table `redis` do.
[[noreturn]] inline void RaiseErrorReply(lua_State* lua, std::string_view line) {
  PushText(lua, line);
  WrapInTable(lua, "err");
  lua_error(lua);
  std::abort();
}

/// Drops the fraction. A number out of range becomes the smallest integer, as in Redis on x86-64.
inline int64_t Truncate(double number) {
  return number >= -0x1p63 && number < 0x1p63 ? static_cast<int64_t>(number)
                                              : std::numeric_limits<int64_t>::min();
}

inline uint64_t TruncateUnsigned(double number) {
  if (number >= 0x1p64) return 0;
  return number >= 0 ? static_cast<uint64_t>(number) : static_cast<uint64_t>(Truncate(number));
}

/// Keeps a Lua value alive. Must not outlive the interpreter.
class Reference {
 public:
  Reference() = default;
  /// Pops the value from the interpreter's main thread.
  explicit Reference(lua_State* main) : Reference(main, main) {}
  /// Pops the value from another thread.
  Reference(lua_State* main, lua_State* lua) : main_(main), index_(luaL_ref(lua, LUA_REGISTRYINDEX)) {}
  Reference(Reference&& other) noexcept : main_(std::exchange(other.main_, nullptr)), index_(other.index_) {}
  Reference& operator=(Reference&& other) noexcept {
    std::swap(main_, other.main_);
    std::swap(index_, other.index_);
    return *this;
  }
  ~Reference() {
    if (main_ != nullptr) luaL_unref(main_, LUA_REGISTRYINDEX, index_);
  }

  void Push(lua_State* lua) const { lua_rawgeti(lua, LUA_REGISTRYINDEX, index_); }

 private:
  lua_State* main_ = nullptr;
  int index_ = LUA_NOREF;
};

}  // namespace orrery::scripting
