#include "orrery/commands/batch_runner.h"

#include <algorithm>
#include <utility>

#include "commands/across_slots/operation.h"
#include "commands/batches/batch_requests.h"
#include "commands/batches/held_batch.h"
#include "orrery/base/marks.h"
#include "orrery/commands/rights.h"

namespace orrery::commands {
namespace {

constexpr size_t kWideScriptsMax = 1024;
constexpr int kRunsUntilNextTry = 20;
// More statements or watched keys would keep the coordinator's loop busy for too long.
constexpr size_t kSlotStatementsMax = 10'000;
// More would take too long to copy. With a hold, the arguments travel as they are.
constexpr size_t kSlotArgumentBytesMax = size_t{4} << 20;
// A script may bring more, because its calls are faster in its slot.
constexpr size_t kSlotScriptArgumentBytesMax = size_t{32} << 20;
// A longer source travels only if the coordinator asks for it.
constexpr size_t kShortSourceBytes = 512;
// Sending longer rights with each script would cost more than running it here.
constexpr size_t kTravellingRightsBytesMax = size_t{16} << 10;

std::string TakeReplyOf(const Batch& batch, replication::Response&& response) {
  if (batch.failure != nullptr) batch.failure->may_be_applied = replication::MayBeApplied(response);
  return TakeReply(std::move(response));
}

// Only a home can hold a slot, but blind writes must work on a side of a partition that has none. A hold also
// has lower limits for its changes.
bool MayWorkWithoutAHold(const replication::Response& failure) {
  if (CannotBeRead(failure)) return !ORRERY_MUTATION("large-batches-need-a-home");
  return (IsNoRoom(failure) || IsTransactionTooLarge(failure)) &&
         !ORRERY_MUTATION("large-batches-have-lower-limits");
}

}  // namespace

bool BatchRunner::RefuseIfUnavailable(Dispatcher::Done* done) {
  if (environment_.HasTransactions()) return false;
  environment_.cluster.Post([answer = std::move(*done)] {
    answer("-ERR Transactions and scripts are not available until all nodes are upgraded\r\n");
  });
  return true;
}

void BatchRunner::Watch(const SessionOptions& session, std::string_view key, Dispatcher::Done done) {
  if (RefuseIfUnavailable(&done)) return;
  environment_.router.Submit(
      WatchRequest(session, session.db, key),
      [done = std::move(done)](replication::Response response) { done(TakeReply(std::move(response))); });
}

void BatchRunner::Run(const SessionOptions& session, Batch batch, Dispatcher::Done done) {
  if (RefuseIfUnavailable(&done)) return;
  if (batch.statements.empty() && batch.watched.empty()) {
    return environment_.cluster.Post([done = std::move(done)] { done("*0\r\n"); });
  }
  const std::optional<SlotId> slot = LikelySlot(batch);
  const Away away = NoteAway(batch);
  if (!slot) return RunWithHolds(session, std::move(batch), away, std::move(done));
  const bool has_script = away != running_scripts_.end();
  if (ArgumentBytes(batch.statements) > (has_script ? kSlotScriptArgumentBytesMax : kSlotArgumentBytesMax)) {
    ORRERY_MARK("large batch takes a hold");
    return RunWithHolds(session, std::move(batch), away, std::move(done), slot);
  }
  RunInSlot(session, *slot, kShortSourceBytes, std::move(batch), away, std::move(done));
}

BatchRunner::Away BatchRunner::NoteAway(const Batch& batch) {
  const auto first =
      std::ranges::find_if(batch.statements, [](const Statement& one) { return one.script != nullptr; });
  if (first == batch.statements.end()) return running_scripts_.end();
  return running_scripts_.insert(
      running_scripts_.end(),
      {.statement = &*first, .started_ms = environment_.cluster.WallMs(), .is_away = true});
}

void BatchRunner::Recall(SlotId slot) {
  if (!recalled_slots_.insert(slot).second) return;
  replication::Request request({}, slot);
  BeginInternalRequest(InternalRequest::kRecall, &request);
  environment_.router.Submit(std::move(request),
                             [this, slot](const replication::Response&) { recalled_slots_.erase(slot); });
}

void BatchRunner::ForgetAway(Away away) {
  if (away != running_scripts_.end()) running_scripts_.erase(away);
}

void BatchRunner::RunInSlot(const SessionOptions& session, SlotId slot, size_t source_bytes_max, Batch batch,
                            Away away, Dispatcher::Done done) {
  if (away != running_scripts_.end() && environment_.cluster.FeatureLevel() >= kWorkingLevel) {
    batch.busy_threshold_ms = host_.busy_threshold_ms;
    away->recall = [this, slot] { Recall(slot); };
  }
  replication::Request request = BatchRequest(session, slot, batch, source_bytes_max);
  request.databases = environment_.databases;
  if (batch.written != nullptr && request.traits.writes) batch.written->set(slot);
  environment_.router.Submit(
      std::move(request), [this, session, slot, batch = std::move(batch), away,
                           done = std::move(done)](replication::Response response) mutable {
        std::string reply = TakeReplyOf(batch, std::move(response));
        if (reply == kSourceNeeded)
          return RunInSlot(session, slot, SIZE_MAX, std::move(batch), away, std::move(done));
        if (!reply.empty() && reply != kOutOfTime) {
          ForgetAway(away);
          PublishMessages(host_, batch, TakeMessages(&reply));
          return done(std::move(reply));
        }
        if (away != running_scripts_.end()) away->recall = nullptr;
        RememberWideScripts(batch);
        // Of several scripts, it is not known which one has taken the time.
        if (reply == kOutOfTime && batch.statements.size() == 1 && away != running_scripts_.end())
          batch.started_ms = away->started_ms;
        RunWithHolds(session, std::move(batch), away, std::move(done));
      });
}

bool BatchRunner::MustStayHere(const Script& script) const {
  if (script.is_out_of_room || (host_.is_monitored && host_.is_monitored())) return true;
  return script.restriction != nullptr &&
         (environment_.cluster.FeatureLevel() < kUsersLevel ||
          script.restriction->description.size() > kTravellingRightsBytesMax);
}

// The one slot of all keys that the batch declares, if there is one.
std::optional<SlotId> BatchRunner::LikelySlot(const Batch& batch) {
  if (std::max(batch.statements.size(), batch.watched.size()) > kSlotStatementsMax) return std::nullopt;
  std::optional<SlotId> common;
  bool fits = true;
  const auto use = [&](std::optional<SlotId> slot) {
    fits = fits && slot && (!common || common == slot);
    common = slot;
  };
  for (const WatchedKey& watched : batch.watched) use(SlotOf(watched.key));
  for (const Statement& statement : batch.statements) {
    if (!fits) break;
    const auto args = ViewsOf(statement.args);
    if (!statement.script) {
      use(Dispatcher::SoleSlot(*statement.spec, args));
      continue;
    }
    if (MustStayHere(*statement.script)) return std::nullopt;
    for (Args keys = KeysOfScript(args); fits && !keys.empty(); keys = keys.subspan(1)) use(SlotOf(keys[0]));
    if (wide_scripts_.empty()) continue;
    const auto wide = wide_scripts_.find(statement.script->Name());
    if (wide == wide_scripts_.end()) continue;
    fits = false;
    if (--wide->second == 0) wide_scripts_.erase(wide);
  }
  return fits ? common : std::nullopt;
}

void BatchRunner::RememberWideScripts(const Batch& batch) {
  if (wide_scripts_.size() >= kWideScriptsMax) wide_scripts_.clear();
  for (const Statement& statement : batch.statements) {
    if (statement.script) wide_scripts_[statement.script->Name()] = kRunsUntilNextTry;
  }
}

void BatchRunner::RunWithHolds(const SessionOptions& session, Batch batch, Away away, Dispatcher::Done done,
                               std::optional<SlotId> sole_slot) {
  const auto job = std::make_shared<HeldJob>(HeldJob{session, std::move(batch), &host_, &running_scripts_});
  if (away != running_scripts_.end()) job->away = &*away;
  job->sole_slot = sole_slot;
  RunJob(job, away, std::move(done));
}

void BatchRunner::RunJob(const std::shared_ptr<HeldJob>& job, Away away, Dispatcher::Done done) {
  environment_.transactions->Run(
      job->session, [shared = job.get()] { return shared->Grouping(); },
      [this, job](replication::Attempt* attempt) {
        return std::make_shared<HeldBatch>(&environment_, attempt, job);
      },
      [this, job, away, done = std::move(done)](replication::Response response) {
        const bool was_stuck = response.reply == replication::kOutOfPatience;
        if (job->batch.failure != nullptr) job->batch.failure->was_stuck = was_stuck;
        if (was_stuck || response.reply == replication::kLostConflict)
          return job->batch.gives_way ? GiveWay(away, done) : RunJobUnlessChanged(job, away, done);
        if (job->sole_slot && MayWorkWithoutAHold(response)) {
          // `away` points into the job.
          return RunInSlot(job->session, *job->sole_slot, SIZE_MAX, job->batch, away,
                           [job, done](std::string reply) { done(std::move(reply)); });
        }
        ForgetAway(away);
        std::string reply = TakeReplyOf(job->batch, std::move(response));
        job->ShowCalls();
        job->PublishIfCommitted(reply);
        done(std::move(reply));
      });
}

// The transaction may have ended before Run has returned.
void BatchRunner::GiveWay(Away away, Dispatcher::Done done) {
  ORRERY_MARK("convoy gives way");
  ForgetAway(away);
  environment_.cluster.Post([done = std::move(done)] { done("-TRYAGAIN the batch has given way\r\n"); });
}

// The winner has probably changed a watched key. Checks without a hold wait for it, and then run all at once.
// With a hold, each loser would need a turn of its own to find that out.
void BatchRunner::RunJobUnlessChanged(const std::shared_ptr<HeldJob>& job, Away away, Dispatcher::Done done) {
  struct Checks {
    Dispatcher::Done done;
    size_t unanswered = 0;
    bool has_found_change = false;
  };
  ++job->lost_conflicts;
  const auto checks = std::make_shared<Checks>(std::move(done), job->batch.watched.size());
  for (const WatchedKey& watched : job->batch.watched) {
    environment_.router.Submit(WatchCheckRequest(job->session, watched),
                               [this, job, away, checks, &watched](replication::Response response) {
                                 const std::string reply = TakeReply(std::move(response));
                                 if (!IsError(reply) && ShowsChange(reply, watched))
                                   checks->has_found_change = true;
                                 if (--checks->unanswered > 0) return;
                                 if (!checks->has_found_change)
                                   return RunJob(job, away, std::move(checks->done));
                                 ORRERY_MARK("watcher fails without a hold");
                                 ForgetAway(away);
                                 checks->done(job->ReplyAfterChange());
                               });
  }
}

}  // namespace orrery::commands
