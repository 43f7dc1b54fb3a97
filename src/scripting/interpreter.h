#pragma once

#include <memory>
#include <vector>

#include "scripting/run.h"
#include "scripting/sandbox.h"

namespace orrery::scripting {

/// One Lua state with its sandbox. It executes runs, and limits the time and memory that they use.
///
/// Allocations fail only while a script executes. At all other times, the engine can build and read values
/// without a protected call.
class Interpreter {
 public:
  static constexpr int64_t kSliceInstructions = 250'000;
  /// The hook runs after this many instructions of a thread.
  static constexpr int kHookInterval = 1000;
  /// No string or other block reaches this size. Lua's lexer and cjson count bytes in an `int`.
  static constexpr size_t kBlockBytesMax = 0x7fff'ff00;
  /// A string up to this size is copied without a pause.
  static constexpr size_t kPieceBytes = size_t{1} << 20;

  /// While it exists, the memory limit refuses nothing. It is for code that an error would leave in disorder.
  class Unmetered {
   public:
    explicit Unmetered(Interpreter& interpreter)
        : metered_(interpreter.metered_), before_(std::exchange(metered_, false)) {}
    ~Unmetered() { metered_ = before_; }
    Unmetered(const Unmetered&) = delete;
    Unmetered& operator=(const Unmetered&) = delete;

   private:
    bool& metered_;
    const bool before_;
  };

  /// The options must outlive the interpreter.
  Interpreter(const EngineOptions& options, Purpose purpose);
  Interpreter(const Interpreter&) = delete;
  Interpreter& operator=(const Interpreter&) = delete;

  static Interpreter& Of(lua_State* lua);

  lua_State* main() const { return main_.get(); }
  const EngineOptions& options() const { return options_; }
  const Sandbox& sandbox() const { return sandbox_; }
  size_t memory_bytes() const { return memory_bytes_; }
  /// Including what has been freed since.
  size_t allocated_bytes() const { return allocated_bytes_; }
  bool has_runs() const { return runs_ > 0; }
  /// Whether a run has hit the memory limit, and most of that memory has outlived it.
  bool exhausted() const { return exhausted_; }

  /// Whether these bytes would leave half of the memory limit free.
  bool HasMuchRoomFor(size_t bytes) const { return memory_bytes_ + bytes <= limit() / 2; }

  /// Returns a run whose thread awaits a function and its arguments. Give it back with Recycle.
  std::unique_ptr<RunState> NewRun();
  /// Unwinds the run if it is suspended.
  void Recycle(std::unique_ptr<RunState> run);
  /// Begins or continues the run, until it stops. REQUIRES: no run executes.
  Run::Step Execute(RunState* run);
  void CollectGarbage();

  // The rest is for functions that a script has called. `lua` is their thread.

  RunState& running() const { return *running_; }
  /// Makes Execute return. Raises an error if the run is abandoned meanwhile.
  void Suspend(lua_State* lua, Run::Step step);
  /// Counts work that the hook does not see. May pause or end the run.
  void Charge(lua_State* lua, int64_t instructions);
  /// Whether a library function may allocate so much at once.
  bool HasRoomFor(size_t bytes) const;
  /// Ends the run if a library's buffer has grown beyond the memory limit.
  void CheckBuffer(lua_State* lua, size_t bytes);
  /// The size of such buffers in all runs, because they can last through a pause. Output keeps it.
  size_t& buffer_bytes() { return buffer_bytes_; }
  void EndForMemory(lua_State* lua);
  /// Raises an error if the run has a fatal one. Whatever catches errors for a script must call this next.
  void RaiseIfEnded(lua_State* lua) const;

  // For values that a run copies into Lua or out of it, also before and after its program. These may pause.
  // They return false if the run has ended, and leave it to the caller to raise that error.

  /// Counts one value of this size.
  [[nodiscard]] bool MayGoOnAfter(size_t bytes);
  [[nodiscard]] bool AppendInPieces(std::string_view text, std::string* out);
  [[nodiscard]] bool PushInPieces(lua_State* lua, std::string_view text);

 private:
  static void* Allocate(void* self, void* block, size_t old_size, size_t new_size);
  static void Hook(lua_State* lua, lua_Debug* event);
  static void SetHook(lua_State* lua, int instructions);

  size_t limit() const;
  bool NeedsCollection(size_t bytes) const;
  bool MayGrow(size_t old_size, size_t new_size);

  void Leave(Run::Step step);
  void PauseIfDue();
  void Fail(std::string_view error);
  void CountTime();
  void CheckLimits(lua_State* lua);

  const EngineOptions& options_;
  const Purpose purpose_;
  size_t memory_bytes_ = 0;
  size_t allocated_bytes_ = 0;
  size_t live_bytes_ = 0;
  size_t buffer_bytes_ = 0;
  size_t runs_ = 0;
  bool exhausted_ = false;
  bool metered_ = true;
  RunState* running_ = nullptr;
  const RunState* bound_ = nullptr;  ///< the run whose KEYS and ARGV are in the globals
  std::unique_ptr<lua_State, void (*)(lua_State*)> main_;
  Sandbox sandbox_;
  std::vector<std::unique_ptr<RunState>> spare_runs_;
};

/// For library functions that go through many values. May pause or end the run.
inline void ChargeValue(lua_State* lua, size_t bytes = 0) {
  Interpreter& interpreter = Interpreter::Of(lua);
  if (!interpreter.MayGoOnAfter(bytes)) interpreter.RaiseIfEnded(lua);
}

}  // namespace orrery::scripting
