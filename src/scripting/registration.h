#pragma once

#include <map>

#include "scripting/interpreter.h"

namespace orrery::scripting {

struct Library {
  LibraryInfo info;
  size_t info_bytes = 0;
  std::shared_ptr<const CallStatements> statements;
  std::map<std::string, Reference, std::less<>> callbacks;
};

/// Runs a library's code and collects the functions that it registers.
Result<Library> LoadLibrary(Interpreter* interpreter, std::string_view source);

/// redis.register_function
int RegisterFunction(lua_State* lua);

}  // namespace orrery::scripting
