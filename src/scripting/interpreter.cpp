#include "scripting/interpreter.h"

#include <algorithm>

#include "orrery/base/text.h"
#include "scripting/cjson_settings.h"

namespace orrery::scripting {
namespace {

constexpr int64_t kSliceUs = 1000;
/// What it counts as, at least, to copy, convert or compare a value. The clock tells if it takes longer.
constexpr int64_t kValueInstructions = 4;
constexpr size_t kBytesPerInstruction = 32;
constexpr size_t kStringHeaderBytesMax = 64;
constexpr size_t kSpareRunsMax = 64;
constexpr size_t kSpareBufferBytesMax = 16 << 10;
constexpr size_t kAllocationSlack = 4 << 20;
constexpr size_t kBufferBytesMax = size_t{1} << 30;
constexpr std::string_view kMemoryError = "ERR Script exceeded the memory limit for Lua";
constexpr std::string_view kNoStackError = "ERR Too many scripts are running at once";
constexpr std::string_view kAbandonedError = "ERR Script was abandoned";

/// The error handler of a whole program. As in Redis, a library function's error counts as its caller's.
int NoteErrorPlace(lua_State* lua) {
  lua_Debug frame;
  const auto find = [&](int level) {
    return lua_getstack(lua, level, &frame) && lua_getinfo(lua, "Sl", &frame);
  };
  const bool found = find(1) && (std::string_view(frame.what) != "C" || find(2));
  Interpreter::Of(lua).running().error_place = found ? PlaceOf(frame) : "";
  return 1;
}

}  // namespace

Interpreter::Interpreter(const EngineOptions& options, Purpose purpose)
    : options_(options),
      purpose_(purpose),
      main_(lua_newstate(Allocate, this), lua_close),
      sandbox_(main(), purpose) {
  lua_gc(main(), LUA_GCSETPAUSE, 130);  // keeps used_memory_lua near that of Redis
  CollectGarbage();
}

Interpreter& Interpreter::Of(lua_State* lua) {
  void* self = nullptr;
  lua_getallocf(lua, &self);
  return *static_cast<Interpreter*>(self);
}

std::unique_ptr<RunState> Interpreter::NewRun() {
  ++runs_;
  std::unique_ptr<RunState> run;
  if (spare_runs_.empty()) {
    run = std::make_unique<RunState>();
    run->interpreter = this;
    run->lua = lua_newthread(main());
    run->thread = Reference(main());
    lua_pushcfunction(run->lua, NoteErrorPlace);
  } else {
    run = std::move(spare_runs_.back());
    spare_runs_.pop_back();
  }
  run->current = run->lua;
  SetHook(run->lua, kHookInterval);
  return run;
}

void Interpreter::Recycle(std::unique_ptr<RunState> run) {
  --runs_;
  const bool out_of_memory = run->fatal_error == kMemoryError;
  if (run->fiber != nullptr && run->fiber->in_body()) {
    run->fatal_error = kAbandonedError;
    Execute(run.get());
  }
  if (bound_ == run.get()) {
    sandbox_.Bind({}, {});
    bound_ = nullptr;
  }
  const size_t buffer_bytes = run->reply.capacity() + run->call.capacity() * sizeof(std::string_view);
  if (!out_of_memory && spare_runs_.size() < kSpareRunsMax && buffer_bytes <= kSpareBufferBytesMax) {
    lua_settop(run->lua, 1);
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

Run::Step Interpreter::Execute(RunState* run) {
  ORRERY_CHECK(running_ == nullptr);
  if (run->fiber == nullptr) run->fiber = Fiber::Create(RunProgram, run);
  if (run->fiber == nullptr) {
    run->fatal_error = kNoStackError;
    return Run::Step::kDone;
  }
  if (purpose_ == Purpose::kScripts && bound_ != run) {
    sandbox_.Bind(run->keys.table, run->args.table);
    bound_ = run;
  }
  if (NeedsCollection(memory_bytes_)) SetHook(run->current, 1);
  run->clock_us = -1;
  // A run that is abandoned leaves no settings behind.
  if (run->other_json_settings && run->fatal_error.empty())
    SwapJsonSettings(main(), *run->other_json_settings);
  running_ = run;
  run->fiber->Enter();
  running_ = nullptr;
  if (run->other_json_settings && run->step != Run::Step::kDone)
    SwapJsonSettings(main(), *run->other_json_settings);
  return run->step;
}

void Interpreter::Leave(Run::Step step) {
  RunState& run = *running_;
  const size_t stack_bytes = run.fiber->used_bytes();
  run.step = step;
  memory_bytes_ += stack_bytes;
  run.fiber->Leave();
  memory_bytes_ -= stack_bytes;
}

void Interpreter::PauseIfDue() {
  if (running_->instructions < kSliceInstructions || !running_->fatal_error.empty()) return;
  running_->instructions = 0;
  Leave(Run::Step::kPaused);
}

void Interpreter::Suspend(lua_State* lua, Run::Step step) {
  Leave(step);
  RaiseIfEnded(lua);
}

bool Interpreter::MayGoOnAfter(size_t bytes) {
  RunState& run = *running_;
  const int64_t before = run.instructions;
  run.instructions += kValueInstructions + static_cast<int64_t>(bytes / kBytesPerInstruction);
  if (run.instructions / kHookInterval != before / kHookInterval) CountTime();
  PauseIfDue();
  return run.fatal_error.empty();
}

bool Interpreter::AppendInPieces(std::string_view text, std::string* out) {
  while (!text.empty()) {
    const std::string_view piece = TakeFront(&text, kPieceBytes);
    out->append(piece);
    if (!MayGoOnAfter(piece.size())) return false;
  }
  return true;
}

// Lua copies a string in one step. Most of that time goes into fresh pages, so these are touched beforehand.
bool Interpreter::PushInPieces(lua_State* lua, std::string_view text) {
  constexpr size_t kPageBytes = 4096;
  if (text.size() <= kPieceBytes || !HasRoomFor(text.size())) {
    PushText(lua, text);
    return MayGoOnAfter(text.size());
  }
  StringBlock::Memory block(static_cast<char*>(std::malloc(text.size() + kStringHeaderBytesMax)));
  ORRERY_CHECK(block != nullptr);
  for (size_t at = 0; at < text.size(); at += kPageBytes) {
    block.get()[at] = 0;
    if (!MayGoOnAfter(kPageBytes)) return false;
  }
  running_->string_block = {std::move(block), text.size()};
  PushText(lua, text);
  running_->string_block = {};
  return MayGoOnAfter(text.size());
}

void Interpreter::Charge(lua_State* lua, int64_t instructions) {
  running_->instructions += instructions;
  if (running_->instructions >= kSliceInstructions) CheckLimits(lua);
}

bool Interpreter::HasRoomFor(size_t bytes) const {
  return memory_bytes_ + bytes <= 2 * limit() + kAllocationSlack;
}

void Interpreter::CheckBuffer(lua_State* lua, size_t bytes) {
  if (bytes > std::min(limit(), kBufferBytesMax)) EndForMemory(lua);
}

void Interpreter::EndForMemory(lua_State* lua) {
  Fail(kMemoryError);
  RaiseIfEnded(lua);
}

// A failed allocation is the one error for which Lua calls no handler, so no more of the script's code runs.
void Interpreter::RaiseIfEnded(lua_State* lua) const {
  if (!running_->fatal_error.empty()) lua_newuserdata(lua, kBlockBytesMax);
}

void Interpreter::CollectGarbage() {
  const Unmetered unmetered(*this);
  // Each cycle only halves Lua's stacks and its string buffer, so repeat while that is worth it.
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
bool Interpreter::MayGrow(size_t old_size, size_t new_size) {
  if (running_ == nullptr || !running_->is_in_program) return true;
  if (new_size < kBlockBytesMax) {
    if (!NeedsCollection(memory_bytes_ + new_size - old_size)) return true;
    SetHook(running_->current, 1);
    // A run that has ended may still need a few bytes on its way out.
    if (!metered_ || !running_->fatal_error.empty() || HasRoomFor(new_size - old_size)) return true;
  }
  Fail(kMemoryError);
  return false;
}

void* Interpreter::Allocate(void* self, void* block, size_t old_size, size_t new_size) {
  auto& interpreter = *static_cast<Interpreter*>(self);
  if (new_size > old_size && !interpreter.MayGrow(old_size, new_size)) return nullptr;
  interpreter.memory_bytes_ += new_size - old_size;
  interpreter.allocated_bytes_ += new_size;
  if (new_size == 0) {
    std::free(block);
    return nullptr;
  }
  if (block == nullptr && new_size > kPieceBytes && interpreter.running_ != nullptr) {
    StringBlock& ready = interpreter.running_->string_block;
    if (ready.memory != nullptr && new_size - ready.text_bytes <= kStringHeaderBytesMax)
      return ready.memory.release();
  }
  void* resized = block == nullptr ? std::malloc(new_size) : std::realloc(block, new_size);
  ORRERY_CHECK(resized != nullptr);
  return resized;
}

void Interpreter::SetHook(lua_State* lua, int instructions) {
  lua_sethook(lua, Hook, LUA_MASKCOUNT, instructions);
}

void Interpreter::Fail(std::string_view error) {
  if (!running_->fatal_error.empty()) return;
  running_->fatal_error = error;
  running_->error_place = PlaceInScript(running_->lua);
}

void Interpreter::CountTime() {
  RunState& run = *running_;
  if (!options_.now_us || run.loading != nullptr) return;  // a library must load alike on all nodes
  const int64_t now_us = options_.now_us();
  if (run.clock_us < 0) run.clock_us = now_us;
  if (now_us - run.clock_us >= kSliceUs) run.instructions = kSliceInstructions;
}

void Interpreter::CheckLimits(lua_State* lua) {
  RaiseIfEnded(lua);
  if (NeedsCollection(memory_bytes_)) {
    CollectGarbage();
    if (live_bytes_ > limit()) EndForMemory(lua);
  }
  PauseIfDue();
  RaiseIfEnded(lua);
}

void Interpreter::Hook(lua_State* lua, lua_Debug* /*event*/) {
  Interpreter& self = Of(lua);
  self.running_->instructions += lua_gethookcount(lua);
  SetHook(lua, kHookInterval);
  self.CountTime();
  self.CheckLimits(lua);
}

}  // namespace orrery::scripting
