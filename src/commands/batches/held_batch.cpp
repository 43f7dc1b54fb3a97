#include "commands/batches/held_batch.h"

#include <algorithm>
#include <utility>

#include "commands/across_slots/split_operation.h"
#include "commands/batches/batch_requests.h"
#include "orrery/base/marks.h"

namespace orrery::commands {
namespace {

// A long MULTI is sent in rounds, so that the loops can serve other clients in between.
constexpr size_t kRequestsPerRound = 1024;
constexpr size_t kWordsPerRound = 8192;
constexpr size_t kBytesPerRound = size_t{2} << 20;
// A script that defers its calls keeps the loop from serving others.
constexpr uint64_t kDeferringMsMax = 1;
constexpr size_t kMessageBytesMax = size_t{1} << 30;
constexpr size_t kMovedBytesMax = size_t{32} << 10;
constexpr size_t kUnshownBytesMax = size_t{256} << 10;

bool NeedsNoReply(const ScriptSession& script) {
  constexpr size_t kCopiedBytesMax = size_t{16} << 10;
  const CommandSpec& spec = script.spec();
  const size_t bytes = TotalBytes(script.args()) + script.args().size() * sizeof(size_t);
  if (bytes > kCopiedBytesMax || (spec.flags & kWrite) == 0) return false;
  if (spec.replies_ok != nullptr && spec.replies_ok(script.args())) return true;
  return script.IgnoresReply() && TakesOneRound(spec, script.args());
}

}  // namespace

void HeldJob::PublishIfCommitted(std::string_view reply) {
  if (reply == reply_on_commit) PublishMessages(*host, batch, std::move(messages));
}

std::string HeldJob::ReplyAfterChange() const {
  std::string null;
  resp::ReplyWriter(&null, static_cast<resp::Protocol>(session.resp)).NullArray();
  return null;
}

void HeldJob::ShowCalls() {
  unshown_bytes = 0;
  for (const Statement& call : std::exchange(unshown_calls, {}))
    host->monitor(*call.spec, call.db, ViewsOf(call.args));
}

replication::Grouping HeldJob::Grouping() const {
  using enum replication::Grouping::Kind;
  const bool may_write = batch.MayWrite();
  replication::Grouping grouping{.kind = has_script() ? kGuessing : kOneRound};
  if (!may_write) grouping.kind = kReads;
  bool may_share = !batch.started_ms;
  size_t words = 0, bytes = 0;
  for (const Statement& statement : batch.statements) {
    words += statement.args.size();
    bytes += statement.args.bytes();
    may_share = may_share && replication::Grouping::IsSmall(words, bytes);
    if (grouping.slots.size() >= replication::Grouping::kSlotsMax) break;
    const auto args = ViewsOf(statement.args);
    if (statement.script) {
      may_share = may_share && grouping.kind == kGuessing;
      const Args keys = KeysOfScript(args);
      for (const std::string_view key : keys.first(std::min(keys.size(), replication::Grouping::kSlotsMax)))
        grouping.slots.push_back(SlotOf(key));
    } else if (const auto slot = Dispatcher::SoleSlot(*statement.spec, args)) {
      grouping.slots.push_back(*slot);
    } else {
      may_share = may_share && (TakesOneRound(*statement.spec, args) ||
                                (!may_write && statement.spec->routing == RoutingPolicy::kEach));
      DeclareSlots(*statement.spec, args, &grouping);
    }
  }
  if (!may_share || batch.gives_way) grouping.kind = kAlone;
  grouping.ends_at_conflict = batch.gives_way && !ORRERY_MUTATION("convoys-take-turns");
  grouping.ends_if_delayed = batch.gives_way && !ORRERY_MUTATION("stuck-convoys-keep-their-slots");
  if (!batch.watched.empty()) AddWatches(&grouping);
  return grouping;
}

void HeldJob::AddWatches(replication::Grouping* grouping) const {
  using enum replication::Grouping::Kind;
  constexpr size_t kFewKeys = 16;
  constexpr int kLostConflictsMax = 4;  // then it keeps its age, so that it must win in the end
  const bool may_share = batch.watched.size() <= kFewKeys && grouping->kind == kOneRound &&
                         !ORRERY_MUTATION("watchers-run-alone");
  grouping->kind = may_share ? kWatching : kAlone;
  if (!may_share) return;
  grouping->ends_at_conflict =
      lost_conflicts < kLostConflictsMax && !ORRERY_MUTATION("stale-watchers-take-turns");
  for (const WatchedKey& watched : batch.watched) grouping->watched.push_back(SlotOf(watched.key));
  grouping->slots.insert(grouping->slots.end(), grouping->watched.begin(), grouping->watched.end());
}

void HeldBatch::Start() {
  if (job_->batch.failure != nullptr) job_->batch.failure->reply_if_applied.clear();
  job_->messages.clear();
  job_->unshown_calls.clear();
  job_->unshown_bytes = 0;
  shared_.emplace(
      ScriptSession::Shared{{job_->host, attempt().instant_ms()}, dispatcher().environment().databases});
  shared_->clock.Start();
  Continue();
}

bool HeldBatch::CheckWatchedKeys() {
  const std::vector<WatchedKey>& keys = job_->batch.watched;
  for (const size_t end = std::min(next_watched_ + kRequestsPerRound, keys.size()); next_watched_ < end;) {
    const WatchedKey& watched = keys[next_watched_++];
    ++unanswered_;
    attempt().Submit(
        WatchCheckRequest(job_->session, watched), [this, &watched](const replication::Response& response) {
          ShowsChange(response.reply, watched) ? attempt().Abort(job_->ReplyAfterChange()) : CountAnswer();
        });
  }
  return next_watched_ == keys.size();
}

bool HeldBatch::MayRunInPlace() const {
  return !job_->has_script() && std::ranges::none_of(job_->batch.statements, [](const Statement& statement) {
    return statement.spec->routing == RoutingPolicy::kCluster;
  });
}

void HeldBatch::Continue() {
  if (!CheckWatchedKeys()) return;
  const size_t end = EndOfRound();
  if (end > started()) {
    if (end < end_) return StartStatements(end);
    return attempt().SubmitLast([this, end] { StartStatements(end); });
  }
  if (unanswered_ > 0) return;
  started() < end_ ? StartStatements(started() + 1) : Commit();
}

// The end of the commands that can be sent together now.
size_t HeldBatch::EndOfRound() const {
  size_t end = started();
  for (size_t requests = 0, words = 0, bytes = 0; end < end_; ++end) {
    if (requests >= kRequestsPerRound || words >= kWordsPerRound || bytes >= kBytesPerRound) break;
    const Statement& statement = job_->batch.statements[end];
    if (statement.script) break;
    const auto args = ViewsOf(statement.args);
    const bool is_split = !Dispatcher::SoleSlot(*statement.spec, args);
    if (is_split && !SplitOperation::IsOneRoundInTransaction(*statement.spec, args)) break;
    requests += is_split ? statement.args.size() : 1;  // at most
    words += statement.args.size();
    bytes += statement.args.bytes();
  }
  return end;
}

void HeldBatch::StartStatements(size_t end) {
  while (started() < end) {
    ++unanswered_;
    const size_t index = started();
    replies_.emplace_back();
    const Statement& statement = job_->batch.statements[index];
    if (statement.script) return StartScript(statement);
    Send(
        *statement.spec, statement.db, statement.resp, ViewsOf(statement.args),
        [this, index](std::string reply) { OnReply(index, std::move(reply)); }, statement.args.shared());
  }
}

void HeldBatch::Send(const CommandSpec& spec, uint8_t db, uint8_t protocol, Args args, Dispatcher::Done done,
                     const SharedStringsPtr& shared) {
  SessionOptions session = job_->session;
  session.db = db;
  session.resp = protocol;
  dispatcher().DispatchWithoutWaiting(spec, session, args, std::move(done), shared);
}

void HeldBatch::OnReply(size_t index, std::string reply) {
  if (!KeepReply(index, std::move(reply))) return;
  EndPipelineIfLong();
  CountAnswer();
}

// Others wait for the slots of a pipeline. And if moves bring much to a list, that becomes the anchor instead
// of their source.
void HeldBatch::EndPipelineIfLong() {
  if (!job_->batch.is_pipeline) return;
  const MoveKind moves =
      job_->batch.statements.front().script ? MoveKind::kNone : job_->batch.statements.front().spec->moves;
  const bool has_moved_much =
      (moves == MoveKind::kListEnd || moves == MoveKind::kListTail) && reply_bytes_ > kMovedBytesMax;
  if (has_moved_much || cluster().WallMs() > attempt().instant_ms() + kPipelineMsMax) end_ = started();
}

bool HeldBatch::KeepReply(size_t index, std::string reply) {
  reply_bytes_ += reply.size();
  replies_[index] = std::move(reply);
  const size_t bytes_max = dispatcher().environment().reply_bytes_max;
  if (reply_bytes_ <= bytes_max) return true;
  attempt().Abort(replication::ReplyWouldBeTooLarge(bytes_max).reply);
  return false;
}

void HeldBatch::CountAnswer() {
  if (--unanswered_ == 0) Continue();
}

// As in Redis, the error of one command or script does not undo anything.
void HeldBatch::Commit() {
  if (!joiner_) {
    joiner_.emplace(reply_bytes_);
    if (job_->batch.is_exec) joiner_->BeginArray(replies_.size());
  }
  if (!joiner_->JoinOn(replies_)) return cluster().Post([this] { Commit(); });
  std::string reply = joiner_->Take();
  if (job_->batch.written != nullptr) {
    for (const SlotId slot : attempt().ChangedSlots()) job_->batch.written->set(slot);
  }
  if (!job_->messages.empty()) job_->reply_on_commit = reply;
  if (job_->batch.gives_way && job_->batch.failure != nullptr) job_->batch.failure->reply_if_applied = reply;
  attempt().Commit(std::move(reply));
}

// ---- scripts ----

void HeldBatch::StartScript(const Statement& statement) {
  const Script& code = *statement.script;
  script_.emplace(*job_->host, &*shared_, scripting::Program{code.sha, *code.source, code.function},
                  code.read_only, script_args_.emplace(statement.args), statement.db, statement.resp);
  if (code.is_out_of_room) script_->RefuseGrowth();
  if (code.restriction != nullptr) {
    script_->Restrict(code.restriction, [host = job_->host, &code](const Refusal& refusal) {
      if (host->on_refusal) host->on_refusal(code, refusal);
    });
  }
  running_ = job_->running_scripts->insert(job_->running_scripts->end(),
                                           {&statement, job_->batch.started_ms.value_or(cluster().WallMs())});
  cluster().Post([this] { ResumeScript({}); });
}

void HeldBatch::ResumeScript(std::string reply) {
  RunningScript& away = *job_->away;
  const bool was_killed =
      away.killed && away.statement == running_->statement && !ORRERY_MUTATION("killed-members-start-again");
  if (running_->killed || was_killed) {
    // A group starts its members again after an abort.
    away.killed = true;
    away.statement = running_->statement;
    if (job_->batch.failure != nullptr) job_->batch.failure->killed = started() - 1;
    script_->Abort(RunsFunction() ? "ERR Script killed by user with FUNCTION KILL..."
                                  : "ERR Script killed by user with SCRIPT KILL...");
    return attempt().Abort(std::string(script_->reply()));
  }
  RefuseWaitersIfBusy();
  const uint64_t begun_ms = cluster().WallMs();
  ScriptSession::Step step = script_->Resume(std::move(reply));
  while (step == ScriptSession::Step::kCall && TryDeferCall(begun_ms)) step = script_->Resume("+OK\r\n");
  if (step == ScriptSession::Step::kDone) return OnScriptDone();
  SendDeferred();
  if (step == ScriptSession::Step::kPaused)
    return AfterDeferred([this] { cluster().Post([this] { ResumeScript({}); }); });
  // Each slot keeps the order of its requests. But KEYS and the like must know which slots have changed.
  if (deferred_in_flight_ == 0 || TakesOneRound(script_->spec(), script_->args())) return RunScriptCall();
  AfterDeferred([this] { RunScriptCall(); });
}

void HeldBatch::OnScriptDone() {
  if (!KeepReply(started() - 1, script_->TakeReply())) return;
  ForgetScript();
  if (job_->batch.is_pipeline) shared_->clock.Reset();
  EndPipelineIfLong();
  if (std::exchange(is_busy_, false)) attempt().RefuseWaiters({});
  if (started() == end_ && !deferred_.empty()) {
    attempt().SubmitLast([this] { SendDeferred(); });
  } else {
    SendDeferred();
  }
  if (ORRERY_MUTATION("committed-before-deferred-writes")) return CountAnswer();
  AfterDeferred([this] { CountAnswer(); });
}

bool HeldBatch::TryDeferCall(uint64_t begun_ms) {
  if (deferred_.size() == kRequestsPerRound || !job_->defers_calls || !NeedsNoReply(*script_)) return false;
  if (cluster().WallMs() - begun_ms > kDeferringMsMax) return false;
  NoteCallForMonitor();
  deferred_.push_back(
      {&script_->spec(), script_->db(), script_->resp(), replication::Arguments(script_->args())});
  return true;
}

void HeldBatch::NoteCallForMonitor() {
  if (!job_->host->is_monitored || !job_->host->is_monitored()) return;
  const Args args = script_->written_args();
  job_->unshown_calls.push_back(
      {&script_->spec(), script_->db(), script_->resp(), replication::Arguments(args)});
  job_->unshown_bytes += sizeof(Statement) + TotalBytes(args);
  if (job_->unshown_bytes > kUnshownBytesMax) job_->ShowCalls();
}

void HeldBatch::SendDeferred() {
  deferred_in_flight_ += deferred_.size();
  for (const Statement& write : deferred_) {
    Send(*write.spec, write.db, write.resp, ViewsOf(write.args),
         [this](const std::string& reply) { OnDeferredReply(reply); });
  }
  deferred_.clear();
}

void HeldBatch::OnDeferredReply(std::string_view reply) {
  if (reply.starts_with('-') && !ORRERY_MUTATION("errors-of-deferred-calls-ignored")) {
    job_->defers_calls = false;
    return attempt().Restart();
  }
  if (--deferred_in_flight_ == 0 && after_deferred_) std::exchange(after_deferred_, nullptr)();
}

void HeldBatch::AfterDeferred(std::function<void()> next) {
  if (deferred_in_flight_ == 0) return next();
  after_deferred_ = [this, next = std::move(next), since_ms = cluster().WallMs()] {
    CountWait(since_ms);
    next();
  };
}

void HeldBatch::CountWait(uint64_t since_ms) {
  if (script_) waited_ms_ += std::max(cluster().WallMs(), since_ms) - since_ms;
}

void HeldBatch::RunScriptCall() {
  const ScriptHost& host = *job_->host;
  const CommandSpec& spec = script_->spec();
  const Args args = script_->args();
  NoteCallForMonitor();
  if (spec.routing != RoutingPolicy::kServer) {
    return Send(
        spec, script_->db(), script_->resp(), args,
        [this, sent_ms = cluster().WallMs()](std::string reply) {
          CountWait(sent_ms);
          OnCallReply(std::move(reply));
        },
        script_->shared_args());
  }
  const auto resume = [this](std::string reply) { OnCallReply(std::move(reply)); };
  SessionOptions session = job_->session;
  session.resp = script_->resp();
  if (!Publishes(spec)) return host.run_on_node(session, args, WhileAlive(resume));
  message_bytes_ += BytesOfMessage(job_->messages.emplace(started() - 1, args)->second);
  if (message_bytes_ > kMessageBytesMax)
    return attempt().Abort(replication::TooLarge("what the script publishes", kMessageBytesMax).reply);
  cluster().Post([resume, count = host.count_receivers(session, args)] {
    resume(":" + std::to_string(count) + "\r\n");
  });
}

void HeldBatch::OnCallReply(std::string reply) {
  if (deferred_in_flight_ < kRequestsPerRound) return ResumeScript(std::move(reply));
  call_reply_ = std::move(reply);
  AfterDeferred([this] { ResumeScript(std::exchange(call_reply_, {})); });
}

void HeldBatch::RefuseWaitersIfBusy() {
  const uint64_t since_ms = running_->started_ms + ExcusedPartOf(waited_ms_);
  const uint64_t threshold_ms = job_->host->busy_threshold_ms;
  if (is_busy_ || threshold_ms == 0 || cluster().WallMs() < since_ms + threshold_ms) return;
  is_busy_ = true;
  attempt().RefuseWaiters(std::string(BusyError(RunsFunction())));
}

void HeldBatch::ForgetScript() {
  if (script_) job_->running_scripts->erase(running_);
  script_.reset();
  waited_ms_ = 0;
}

}  // namespace orrery::commands
