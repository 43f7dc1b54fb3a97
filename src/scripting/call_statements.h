#pragma once

#include <compare>
#include <vector>

#include "scripting/stack.h"

namespace orrery::scripting {

/// The calls of a program that are statements, so that their results are dropped. Lua does not tell a
/// function how many results its caller wants, so they come from the program's bytecode.
class CallStatements {
 public:
  /// Tells most calls apart, and can be found out while a call runs.
  struct Site {
    int line = 0;
    int values_below = 0;  ///< on the caller's stack, below the called function
    auto operator<=>(const Site&) const = default;
  };

  /// For the compiled program on top of the stack.
  explicit CallStatements(lua_State* lua);

  /// True only if a statement has called the C function that runs in this thread.
  bool HasCallerOf(lua_State* lua) const;

 private:
  std::vector<Site> sites_;  ///< sorted; without those that another call shares
};

}  // namespace orrery::scripting
