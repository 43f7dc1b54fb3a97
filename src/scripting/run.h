#pragma once

#include <string>
#include <vector>

#include "orrery/scripting/engine.h"
#include "scripting/stack.h"

namespace orrery::scripting {

class Interpreter;
struct Library;

struct Coroutine {
  lua_State* lua = nullptr;
  Reference reference;
};

/// The part of a run that is reset when the interpreter reuses a RunState.
struct RunProgress {
  /// Why the engine has suspended the run. A script's own coroutine.yield leaves this at kNone.
  enum class Suspension : uint8_t { kNone, kCall, kPause };

  Suspension suspension = Suspension::kNone;
  resp::Protocol protocol = resp::Protocol::kResp2;
  resp::Protocol client_protocol = resp::Protocol::kResp2;
  bool repeats_call_error = false;
  int pins = 0;              ///< coroutines that cannot yield while they wait for an inner one
  int64_t instructions = 0;  ///< since the last pause
  int64_t clock_us = -1;     ///< when the engine began to time the slice; -1 before that
  uint64_t random = 0;
  std::string_view fatal_error;  ///< a constant; ends the run, and pcall cannot catch it
  Library* loading = nullptr;    ///< set if the run loads a library
  std::string error_place;
  Reference keys;
  Reference args;
};

/// The state of a Run.
struct RunState : RunProgress {
  /// Runs until the engine suspends the program, or until it ends. At its end, the result or error is on top
  /// of the main thread. Returns LUA_YIELD, LUA_OK or LUA_ERRRUN.
  int Continue(std::string_view call_reply);
  bool CanSuspend(lua_State* lua) const { return pins == 0 && lua_isyieldable(lua) != 0; }

  Interpreter* interpreter = nullptr;
  /// The run's own coroutine, then those that the script has resumed. The last one executes.
  std::vector<Coroutine> coroutines;
  std::string name;  ///< the SHA1 or the function's name, for errors
  std::vector<std::string_view> call;
  std::string reply;  ///< empty until the run is done
};

}  // namespace orrery::scripting
