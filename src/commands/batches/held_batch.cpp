#include "commands/batches/held_batch.h"

#include <utility>

#include "commands/batches/batch_requests.h"

namespace orrery::commands {
namespace {

// A long MULTI is sent in rounds, so that the loops can serve other clients in between.
constexpr size_t kStatementsPerRound = 1024;

}  // namespace

void HeldBatch::Start() {
  for (const WatchedKey& watched : job_->batch.watched) {
    ++unanswered_;
    attempt().Submit(
        WatchRequest(job_->session, watched.db, watched.key),
        [this, &watched](const replication::Response& response) {
          if (response.reply != watched.version) {
            std::string null;
            resp::ReplyWriter(&null, static_cast<resp::Protocol>(job_->session.resp)).NullArray();
            return attempt().Abort(std::move(null));
          }
          if (--unanswered_ == 0) Continue();
        });
  }
  Continue();
}

void HeldBatch::Continue() {
  while (next_ < replies_.size() && unanswered_ < kStatementsPerRound) {
    const Statement& statement = job_->batch.statements[next_];
    const std::vector<std::string_view> args = ViewsOf(statement.args);
    const bool runs_alone = statement.script || !Dispatcher::SoleSlot(*statement.spec, args);
    if (runs_alone && unanswered_ > 0) return;
    ++unanswered_;
    const size_t index = next_++;
    if (statement.script) return StartScript(statement, args);
    Send(*statement.spec, statement.db, statement.resp, args,
         [this, index](std::string reply) { OnReply(index, std::move(reply)); });
    if (runs_alone) return;
  }
  if (unanswered_ == 0) Commit();
}

void HeldBatch::Send(const CommandSpec& spec, uint8_t db, uint8_t protocol, Args args,
                     Dispatcher::Done done) {
  SessionOptions session = job_->session;
  session.db = db;
  session.resp = protocol;
  dispatcher().DispatchWithoutWaiting(spec, session, args, std::move(done));
}

void HeldBatch::OnReply(size_t index, std::string reply) {
  replies_[index] = std::move(reply);
  if (--unanswered_ == 0) Continue();
}

// As in Redis, the error of one command or script does not undo anything.
void HeldBatch::Commit() {
  std::string reply;
  resp::ReplyWriter writer(&reply);
  if (job_->batch.is_exec) writer.Array(replies_.size());
  for (const std::string& one : replies_) writer.Raw(one);
  if (job_->batch.written != nullptr) {
    for (const SlotId slot : attempt().ChangedSlots()) job_->batch.written->set(slot);
  }
  attempt().Commit(std::move(reply));
}

// ---- scripts ----

void HeldBatch::StartScript(const Statement& statement, Args args) {
  const Script& code = *statement.script;
  script_.emplace(*job_->host, scripting::Program{code.sha, *code.source, code.function}, code.read_only,
                  args, statement.db, statement.resp);
  running_ = job_->running_scripts->insert(job_->running_scripts->end(), {&statement, cluster().WallMs()});
  cluster().Post([this] { ResumeScript({}); });
}

void HeldBatch::ResumeScript(std::string_view reply) {
  if (running_->killed) {
    script_->Abort("ERR Script killed by user with " + KillCommand() + "...");
    return attempt().Abort(std::string(script_->reply()));
  }
  RefuseWaitersIfBusy();
  const auto resume = [this](const std::string& next_reply) { ResumeScript(next_reply); };
  switch (script_->Resume(reply)) {
    case ScriptSession::Step::kPaused:
      return cluster().Post([this] { ResumeScript({}); });
    case ScriptSession::Step::kCall:
      if (script_->spec().routing == RoutingPolicy::kServer) {
        return job_->host->run_on_node(script_->args(), script_->resp(), WhileAlive(resume));
      }
      return Send(script_->spec(), script_->db(), script_->resp(), script_->args(), resume);
    case ScriptSession::Step::kDone:
      break;
  }
  std::string result(script_->reply());
  ForgetScript();
  if (std::exchange(is_busy_, false)) attempt().RefuseWaiters({});
  OnReply(next_ - 1, std::move(result));
}

void HeldBatch::RefuseWaitersIfBusy() {
  const uint64_t threshold_ms = job_->host->busy_threshold_ms;
  if (is_busy_ || threshold_ms == 0 || cluster().WallMs() < running_->started_ms + threshold_ms) return;
  is_busy_ = true;
  attempt().RefuseWaiters("-BUSY Redis is busy running a script. You can only call " + KillCommand() +
                          " or SHUTDOWN NOSAVE.\r\n");
}

std::string HeldBatch::KillCommand() const {
  return running_->statement->script->function.empty() ? "SCRIPT KILL" : "FUNCTION KILL";
}

void HeldBatch::ForgetScript() {
  if (script_) job_->running_scripts->erase(running_);
  script_.reset();
}

}  // namespace orrery::commands
