#pragma once

#include <memory>
#include <vector>

#include "scripting/run.h"
#include "scripting/sandbox.h"

namespace orrery::scripting {

/// One Lua state with its sandbox. It limits the time and memory that runs use.
///
/// Scripts never execute on the main thread, and allocations fail only while a script executes. The engine
/// can therefore build and read values on the main thread without a protected call.
class Interpreter {
 public:
  static constexpr int64_t kSliceInstructions = 250'000;

  /// The options must outlive the interpreter.
  Interpreter(const EngineOptions& options, Purpose purpose);
  Interpreter(const Interpreter&) = delete;
  Interpreter& operator=(const Interpreter&) = delete;

  static Interpreter& Of(lua_State* lua);

  lua_State* main() const { return main_.get(); }
  const EngineOptions& options() const { return options_; }
  const Sandbox& sandbox() const { return sandbox_; }
  size_t memory_bytes() const { return memory_bytes_; }
  bool has_runs() const { return runs_ > 0; }
  /// Whether a run has hit the memory limit, and most of that memory has outlived it.
  bool exhausted() const { return exhausted_; }
  /// REQUIRES: called from a function that a script has called.
  RunState& running() const { return *running_; }

  /// Returns a run with an empty coroutine. Give it back with Recycle.
  std::unique_ptr<RunState> NewRun();
  void Recycle(std::unique_ptr<RunState> run);
  /// Resumes the run's innermost coroutine, and returns the status of lua_resume.
  int Execute(RunState* run, int values);

  /// Counts work that the script has caused outside of Lua.
  void Charge(int64_t instructions);
  /// Ends the script if a library's buffer has grown beyond the memory limit.
  void CheckBuffer(lua_State* lua, size_t bytes);
  void CollectGarbage();

 private:
  static void* Allocate(void* self, void* block, size_t old_size, size_t new_size);
  static void Hook(lua_State* lua, lua_Debug* event);

  size_t limit() const;
  bool NeedsCollection(size_t bytes) const;
  bool MayGrowTo(size_t bytes);
  void SetHookInterval(int instructions);
  void Fail(std::string_view error);
  void CountInterval();
  void CheckLimits(lua_State* lua);

  const EngineOptions& options_;
  const Purpose purpose_;
  size_t memory_bytes_ = 0;
  size_t live_bytes_ = 0;
  size_t runs_ = 0;
  int hook_interval_ = 0;
  bool exhausted_ = false;
  uintptr_t stack_start_ = 0;  ///< where the C stack was when Execute began
  RunState* running_ = nullptr;
  const RunState* bound_ = nullptr;  ///< the run whose KEYS and ARGV are in the globals
  std::unique_ptr<lua_State, void (*)(lua_State*)> main_;
  Sandbox sandbox_;
  std::vector<std::unique_ptr<RunState>> spare_runs_;
};

}  // namespace orrery::scripting
