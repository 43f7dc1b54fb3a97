#include "scripting/run.h"

#include "scripting/interpreter.h"
#include "scripting/replies.h"
#include "scripting/sandbox.h"

namespace orrery::scripting {

Run::Step Run::Resume(std::string_view call_reply) {
  RunState& run = *state_;
  if (!run.reply.empty()) return Step::kDone;
  run.call_reply = call_reply;
  if (const Step step = run.interpreter->Execute(&run); step != Step::kDone) return step;
  if (!run.fatal_error.empty()) {
    Abort(run.fatal_error);
    return Step::kDone;
  }
  run.repeats_call_error = IsCallError(run.lua);
  resp::ReplyWriter writer(&run.reply, run.client_protocol);
  if (run.failed) {
    Abort(ErrorLine(run.lua));
  } else if (!WriteValue(run.lua, run.protocol, run.interpreter->options().reply_bytes_max, &writer)) {
    run.reply.clear();
    writer.Error("ERR The script's reply is too large");
  }
  return Step::kDone;
}

void Run::Abort(std::string_view error_line) {
  std::string line(error_line);
  std::string& place = state_->error_place;
  if (state_->step != Step::kDone) place = PlaceInScript(state_->lua);
  if (!place.empty()) line += " script: " + state_->name + ", on " + place + ".";
  state_->reply.clear();
  resp::ReplyWriter(&state_->reply).Error(line);
}

void Run::SetPermissionCheck(std::function<Permission(Arguments command)> check) {
  state_->check_permission = std::move(check);
}

Arguments Run::call() const {
  return state_->call;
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
bool Run::repeats_call_error() const {
  return state_->repeats_call_error;
}

void Run::Release::operator()(RunState* state) const {
  state->interpreter->Recycle(std::unique_ptr<RunState>(state));
}

}  // namespace orrery::scripting
