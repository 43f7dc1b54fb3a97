#include "scripting/run.h"

#include "scripting/interpreter.h"
#include "scripting/replies.h"
#include "scripting/sandbox.h"

namespace orrery::scripting {
namespace {

bool FillTable(const RunState& run, const ArgumentTable& arguments) {
  if (arguments.values.empty()) return true;
  arguments.table.Push(run.lua);
  int index = 0;
  for (const std::string_view value : arguments.values) {
    if (!run.interpreter->PushInPieces(run.lua, value)) return false;
    lua_rawseti(run.lua, -2, ++index);
  }
  lua_pop(run.lua, 1);
  return true;
}

void CallProgram(RunState* run) {
  run->is_in_program = true;
  run->failed = lua_pcall(run->lua, lua_gettop(run->lua) - 2, 1, 1) != 0;
  run->is_in_program = false;
  if (run->loading != nullptr || !run->fatal_error.empty()) return;
  run->repeats_call_error = IsCallError(run->lua);
  if (run->failed) return;
  resp::ReplyWriter writer(&run->reply, run->client_protocol);
  if (WriteValue(run->lua, run->protocol, run->interpreter->options().reply_bytes_max, &writer)) return;
  run->reply.clear();
  writer.Error("ERR The script's reply is too large");
}

}  // namespace

void RunProgram(void* run_state) {
  RunState& run = *static_cast<RunState*>(run_state);
  if (FillTable(run, run.keys) && FillTable(run, run.args)) CallProgram(&run);
  run.step = Run::Step::kDone;
}

Run::Step Run::Resume(std::string call_reply) {
  RunState& run = *state_;
  if (run.has_reply) return Step::kDone;
  run.call_reply = std::move(call_reply);
  if (const Step step = run.interpreter->Execute(&run); step != Step::kDone) return step;
  if (!run.fatal_error.empty()) {
    Abort(run.fatal_error);
  } else if (run.failed) {
    Abort(ErrorLine(run.lua));
  }
  run.has_reply = true;
  return Step::kDone;
}

void Run::Abort(std::string_view error_line) {
  std::string line(error_line);
  std::string& place = state_->error_place;
  if (state_->step != Step::kDone) place = PlaceInScript(state_->lua);
  if (!place.empty()) line += " script: " + state_->name + ", on " + place + ".";
  state_->reply.clear();
  resp::ReplyWriter(&state_->reply).Error(line);
  state_->has_reply = true;
}

void Run::SetPermissionCheck(std::function<Permission(Arguments command)> check) {
  state_->check_permission = std::move(check);
}

Arguments Run::call() const {
  return state_->call;
}
const SharedStringsPtr& Run::shared_call() const {
  return state_->shared_call;
}
bool Run::IgnoresReply() const {
  return !state_->is_call_protected && state_->statements->HasCallerOf(state_->current);
}
resp::Protocol Run::protocol() const {
  return state_->protocol;
}
std::string_view Run::reply() const {
  return state_->reply;
}
std::string Run::TakeReply() {
  return std::move(state_->reply);
}
bool Run::repeats_call_error() const {
  return state_->repeats_call_error;
}

void Run::Release::operator()(RunState* state) const {
  state->interpreter->Recycle(std::unique_ptr<RunState>(state));
}

}  // namespace orrery::scripting
