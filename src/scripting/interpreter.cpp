#include "scripting/interpreter.h"

#include <algorithm>

#include "scripting/coroutines.h"

namespace orrery::scripting {
namespace {

constexpr int kHookInterval = 1000;
constexpr int64_t kSliceUs = 1000;
constexpr size_t kSpareRunsMax = 64;
constexpr size_t kSpareBufferBytesMax = 16 << 10;
constexpr size_t kStackBytesMax = 256 << 10;
constexpr size_t kAllocationSlack = 4 << 20;
constexpr size_t kBufferBytesMax = size_t{1} << 30;
constexpr std::string_view kMemoryError = "ERR Script exceeded the memory limit for Lua";
constexpr std::string_view kUnpausedError = "ERR Script ran too long in a callback that cannot be paused";

uintptr_t StackPosition() {
  return reinterpret_cast<uintptr_t>(__builtin_frame_address(0));
}

/// When an allocation fails, LuaJIT pushes its message at the top of the stack. Inside a Lua function, the
/// top is out of date, and Debian 12's version may overwrite the link to a calling frame. Index 0 is the slot
/// at the top, so pushing it moves the top and changes no value.
void MoveTopIntoCurrentFrame(lua_State* lua) {
  while (lua_gettop(lua) < 0) lua_pushvalue(lua, 0);
}

}  // namespace

Interpreter::Interpreter(const EngineOptions& options, Purpose purpose)
    : options_(options),
      purpose_(purpose),
      main_(lua_newstate(Allocate, this), lua_close),
      sandbox_(main(), purpose) {
  // Compiled code would not call the hook.
  luaJIT_setmode(main(), 0, LUAJIT_MODE_ENGINE | LUAJIT_MODE_OFF);
  lua_gc(main(), LUA_GCSETPAUSE, 130);  // keeps used_memory_lua near that of Redis
  CollectGarbage();
  SetHookInterval(kHookInterval);
}

Interpreter& Interpreter::Of(lua_State* lua) {
  void* self = nullptr;
  lua_getallocf(lua, &self);
  return *static_cast<Interpreter*>(self);
}

std::unique_ptr<RunState> Interpreter::NewRun() {
  ++runs_;
  if (!spare_runs_.empty()) {
    auto run = std::move(spare_runs_.back());
    spare_runs_.pop_back();
    return run;
  }
  auto run = std::make_unique<RunState>();
  run->interpreter = this;
  lua_State* lua = lua_newthread(main());
  run->coroutines.push_back({lua, Reference(main())});
  return run;
}

void Interpreter::Recycle(std::unique_ptr<RunState> run) {
  --runs_;
  if (bound_ == run.get()) {
    sandbox_.Bind({}, {});
    bound_ = nullptr;
  }
  AbandonCoroutines(run.get());
  const bool out_of_memory = run->fatal_error == kMemoryError;
  const size_t buffer_bytes = run->reply.capacity() + run->call.capacity() * sizeof(std::string_view);
  lua_State* lua = run->coroutines.front().lua;
  if (lua_status(lua) == LUA_OK && spare_runs_.size() < kSpareRunsMax &&
      buffer_bytes <= kSpareBufferBytesMax) {
    lua_settop(lua, 0);
    static_cast<RunProgress&>(*run) = RunProgress();
    run->reply.clear();
    spare_runs_.push_back(std::move(run));
  } else {
    run.reset();
  }
  if (!out_of_memory) return;
  CollectGarbage();
  exhausted_ = live_bytes_ > limit() / 2;
}

int Interpreter::Execute(RunState* run, int values) {
  if (purpose_ == Purpose::kScripts && bound_ != run) {
    sandbox_.Bind(run->keys, run->args);
    bound_ = run;
  }
  if (NeedsCollection(memory_bytes_)) SetHookInterval(1);
  stack_start_ = StackPosition();
  running_ = run;
  const int status = lua_resume(run->coroutines.back().lua, values);
  running_ = nullptr;
  return status;
}

void Interpreter::Charge(int64_t instructions) {
  running_->instructions += instructions;
  if (running_->instructions >= kSliceInstructions) SetHookInterval(1);
}

void Interpreter::CheckBuffer(lua_State* lua, size_t bytes) {
  if (bytes <= std::min(limit(), kBufferBytesMax)) return;
  Fail(kMemoryError);
  RaiseErrorReply(lua, kMemoryError);
}

void Interpreter::CollectGarbage() {
  // Each cycle only halves LuaJIT's string buffer, so repeat while that is worth it.
  size_t before = 0;
  do {
    before = memory_bytes_;
    lua_gc(main(), LUA_GCCOLLECT, 0);
  } while (memory_bytes_ < before - before / 8);
  live_bytes_ = memory_bytes_;
  exhausted_ = false;
}

size_t Interpreter::limit() const {
  constexpr size_t kUnlimited = std::numeric_limits<size_t>::max() / 4;
  return options_.memory_bytes_max == 0 ? kUnlimited : std::min(options_.memory_bytes_max, kUnlimited);
}

bool Interpreter::NeedsCollection(size_t bytes) const {
  // Without the margin, a script just below the limit would cause a collection with each allocation.
  return bytes > limit() && bytes > std::min(live_bytes_, limit()) + limit() / 8;
}

// An allocator cannot collect garbage. It lets the instruction finish and leaves the decision to the hook,
// unless that one instruction takes far too much.
bool Interpreter::MayGrowTo(size_t bytes) {
  if (running_ == nullptr || !NeedsCollection(bytes)) return true;
  SetHookInterval(1);
  if (bytes <= 2 * limit() + kAllocationSlack) return true;
  Fail(kMemoryError);
  MoveTopIntoCurrentFrame(running_->coroutines.back().lua);
  return false;
}

void* Interpreter::Allocate(void* self, void* block, size_t old_size, size_t new_size) {
  auto& interpreter = *static_cast<Interpreter*>(self);
  const size_t bytes = interpreter.memory_bytes_ - old_size + new_size;
  if (new_size > old_size && !interpreter.MayGrowTo(bytes)) return nullptr;
  interpreter.memory_bytes_ = bytes;
  if (new_size == 0) {
    std::free(block);
    return nullptr;
  }
  void* resized = block == nullptr ? std::malloc(new_size) : std::realloc(block, new_size);
  ORRERY_CHECK(resized != nullptr);
  return resized;
}

void Interpreter::SetHookInterval(int instructions) {
  if (std::exchange(hook_interval_, instructions) != instructions)
    lua_sethook(main(), Hook, LUA_MASKCOUNT, instructions);
}

void Interpreter::Fail(std::string_view error) {
  running_->fatal_error = error;
  SetHookInterval(1);
}

void Interpreter::CountInterval() {
  RunState& run = *running_;
  run.instructions += hook_interval_;
  if (!options_.now_us || run.loading != nullptr) return;  // a library must load alike on all nodes
  const int64_t now_us = options_.now_us();
  if (run.clock_us < 0) run.clock_us = now_us;
  run.instructions = std::max(run.instructions, (now_us - run.clock_us) / kSliceUs * kSliceInstructions);
}

void Interpreter::CheckLimits(lua_State* lua) {
  CountInterval();
  SetHookInterval(kHookInterval);
  if (NeedsCollection(memory_bytes_)) {
    RunState* run = std::exchange(running_, nullptr);  // the collector's own allocations must succeed
    CollectGarbage();
    running_ = run;
    if (live_bytes_ > limit()) Fail(kMemoryError);
  }
  // LuaJIT does not limit recursion through callbacks of C functions.
  if (stack_start_ - StackPosition() > kStackBytesMax) Fail("ERR C stack overflow");
  if (running_->instructions > options_.unpaused_slices_max * kSliceInstructions &&
      !running_->CanSuspend(lua)) {
    Fail(kUnpausedError);
  }
}

void Interpreter::Hook(lua_State* lua, lua_Debug* /*event*/) {
  Interpreter& self = Of(lua);
  RunState& run = self.running();
  if (run.fatal_error.empty()) self.CheckLimits(lua);
  if (run.fatal_error.empty() && run.instructions < kSliceInstructions) return;
  if (run.CanSuspend(lua)) {
    run.instructions = 0;
    run.suspension = RunState::Suspension::kPause;
    lua_yield(lua, 0);
  } else if (!run.fatal_error.empty()) {
    // Each further instruction raises an error too, until the script has left the callback.
    lua_pushnil(lua);
    lua_error(lua);
  }
}

}  // namespace orrery::scripting
