#include "scripting/run.h"

#include "scripting/coroutines.h"
#include "scripting/interpreter.h"
#include "scripting/replies.h"
#include "scripting/sandbox.h"

namespace orrery::scripting {
namespace {

/// Pushes what the innermost coroutine waits for, and returns the number of values.
int PushResumeValues(const RunState& run, std::string_view call_reply) {
  lua_State* lua = run.coroutines.back().lua;
  if (run.suspension == RunState::Suspension::kNone) {
    run.interpreter->sandbox().PrepareCall(lua);
    return lua_gettop(lua) - 1;
  }
  if (run.suspension == RunState::Suspension::kPause) return 0;
  lua_State* main = run.interpreter->main();
  const bool succeeded = PushReply(main, call_reply);
  lua_pushboolean(main, succeeded);
  lua_settop(lua, 0);
  lua_xmove(main, lua, 2);
  return 2;
}

}  // namespace

int RunState::Continue(std::string_view call_reply) {
  int values = PushResumeValues(*this, call_reply);
  suspension = Suspension::kNone;
  clock_us = -1;
  while (true) {
    const int status = interpreter->Execute(this, values);
    if (suspension != Suspension::kNone || !fatal_error.empty()) return LUA_YIELD;
    if (coroutines.size() == 1) {
      lua_State* lua = coroutines.front().lua;
      const bool succeeded = status == LUA_OK && lua_toboolean(lua, 1) != 0;
      if (status == LUA_OK) lua_settop(lua, 2);
      lua_xmove(lua, interpreter->main(), 1);
      return succeeded ? LUA_OK : LUA_ERRRUN;
    }
    values = ReturnToResumer(this, status);
  }
}

Run::Step Run::Resume(std::string_view call_reply) {
  RunState& run = *state_;
  if (!run.reply.empty()) return Step::kDone;
  lua_State* main = run.interpreter->main();
  const int status = run.Continue(call_reply);
  if (!run.fatal_error.empty()) {
    Abort(run.fatal_error);
  } else if (status == LUA_YIELD) {
    return run.suspension == RunState::Suspension::kCall ? Step::kCall : Step::kPaused;
  } else if (status == LUA_OK) {
    resp::ReplyWriter writer(&run.reply, run.client_protocol);
    run.repeats_call_error = IsCallError(main);
    if (!WriteValue(main, run.protocol, run.interpreter->options().reply_bytes_max, &writer)) {
      run.reply.clear();
      writer.Error("ERR The script's reply is too large");
    }
  } else {
    run.repeats_call_error = IsCallError(main);
    Abort(ErrorLine(main));
  }
  lua_settop(main, 0);
  return Step::kDone;
}

void Run::Abort(std::string_view error_line) {
  std::string line(error_line);
  std::string& place = state_->error_place;
  if (place.empty()) place = PlaceInScript(state_->coroutines.front().lua);
  if (!place.empty()) line += " script: " + state_->name + ", on " + place + ".";
  state_->reply.clear();
  resp::ReplyWriter(&state_->reply).Error(line);
}

Arguments Run::call() const {
  return state_->call;
}
resp::Protocol Run::protocol() const {
  return state_->protocol;
}
std::string_view Run::reply() const {
  return state_->reply;
}
bool Run::repeats_call_error() const {
  return state_->repeats_call_error;
}

void Run::Release::operator()(RunState* state) const {
  state->interpreter->Recycle(std::unique_ptr<RunState>(state));
}

}  // namespace orrery::scripting
