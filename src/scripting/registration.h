#pragma once

#include <map>

#include "scripting/interpreter.h"

namespace orrery::scripting {

/// What one run of a library's code has registered.
struct LibraryCopy {
  std::vector<FunctionInfo> functions;
  size_t info_bytes = 0;
  size_t cost = 0;  ///< the bytes that the run has allocated; a slice of its time counts as a megabyte
  std::map<std::string, Reference, std::less<>> callbacks;
};

/// Runs a library's compiled code.
Status CollectFunctions(Interpreter* interpreter, const Reference& code, LibraryCopy* copy);

/// redis.register_function
int RegisterFunction(lua_State* lua);

}  // namespace orrery::scripting
