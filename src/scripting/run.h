#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "orrery/base/fiber.h"
#include "orrery/scripting/engine.h"
#include "scripting/call_statements.h"
#include "scripting/stack.h"

namespace orrery::scripting {

class Interpreter;
struct LibraryCopy;

/// KEYS or ARGV. The run fills the table before its program begins.
struct ArgumentTable {
  Reference table;
  Arguments values;
};

/// Memory for the long string that Lua allocates next.
struct StringBlock {
  struct Free {
    void operator()(char* block) const { std::free(block); }
  };
  using Memory = std::unique_ptr<char, Free>;

  Memory memory;
  size_t text_bytes = 0;
};

/// The part of a run that is reset when the interpreter reuses a RunState.
struct RunProgress {
  Run::Step step = Run::Step::kDone;  ///< why the run has last stopped
  resp::Protocol protocol = resp::Protocol::kResp2;
  resp::Protocol client_protocol = resp::Protocol::kResp2;
  bool is_in_program = false;  ///< and not before or after it, where Lua must raise no error
  bool failed = false;         ///< the program has ended with an error
  bool has_reply = false;
  bool repeats_call_error = false;
  bool is_call_protected = false;  ///< the latest call is by redis.pcall
  lua_State* current = nullptr;  ///< the run's thread, or the innermost coroutine that the script has resumed
  int64_t instructions = 0;      ///< since the last pause
  int64_t clock_us = -1;         ///< when the engine began to time the slice; -1 before that
  uint64_t random = 0;
  SharedStringsPtr shared_call;
  std::string call_reply;
  StringBlock string_block;
  std::string_view fatal_error;    ///< a constant; ends the run, and pcall cannot catch it
  LibraryCopy* loading = nullptr;  ///< set if the run loads a library
  std::string error_place;
  std::shared_ptr<const CallStatements> statements;
  std::shared_ptr<const LibraryCopy> library;    ///< set if the run calls a function
  std::optional<Reference> other_json_settings;  ///< set once it has changed one (cjson_settings.h)
  ArgumentTable keys;
  ArgumentTable args;
  std::function<Permission(Arguments command)> check_permission;
};

/// The state of a Run. Lua keeps its calls, error handlers and hook for each thread, so runs that have a
/// thread and a C stack each can share one Lua state.
struct RunState : RunProgress {
  Interpreter* interpreter = nullptr;
  /// Holds the error handler, and above it the function and its arguments, or at last the result or error.
  lua_State* lua = nullptr;
  Reference thread;              ///< keeps `lua` alive
  std::unique_ptr<Fiber> fiber;  ///< made when it is first needed
  std::string name;              ///< the SHA1 or the function's name, for errors
  std::vector<std::string_view> call;
  std::string reply;  ///< complete once has_reply is set
};

/// The body of a run's fiber: passes the arguments, calls the program, and writes its result.
void RunProgram(void* run_state);

}  // namespace orrery::scripting
