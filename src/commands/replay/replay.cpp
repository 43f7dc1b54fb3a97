#include "orrery/commands/replay.h"

#include <algorithm>
#include <map>
#include <utility>

#include "commands/across_slots/internal_requests.h"
#include "commands/across_slots/operation.h"
#include "commands/across_slots/transaction_scope.h"
#include "commands/replay/replay_request.h"
#include "orrery/base/numbers.h"

namespace orrery::commands {
namespace {

bool TakesRounds(const Statement& statement) {
  return statement.spec != nullptr && !TakesOneRound(*statement.spec, ViewsOf(statement.args));
}

// One attempt to run a job as a transaction. It moves all bookmarks first, and so learns which units to skip.
class HeldReplay final : public TransactionScope {
 public:
  HeldReplay(DispatchEnvironment* outside, replication::Attempt* own_attempt, const ReplayOptions& options,
             ReplayJobPtr job)
      : TransactionScope(outside, own_attempt), options_(options), job_(std::move(job)) {}

  void Start() override {
    for (const ReplayJob::Slot& slot : job_->slots) {
      attempt().Submit(
          ReplayRequest(options_, cluster().WallMs(), *job_, slot, {}),
          [this, id = slot.id](const replication::Response& response) { OnBookmark(id, response.reply); });
    }
  }
  // Nothing expires during a replay, and a request that is too old must notice it.
  bool NeedsOneInstant() const override { return false; }
  // Otherwise each move of a busy queue costs several round trips, and we may never catch up.
  bool TakesGuesses() const override {
    const auto takes_rounds = [](const ReplayUnit& unit) {
      return std::ranges::any_of(unit.statements, TakesRounds);
    };
    return std::ranges::any_of(job_->units, takes_rounds);
  }

 private:
  static constexpr size_t kUnansweredMax = 1024;

  void OnBookmark(SlotId slot, const std::string& reply) {
    const auto position = ParseInteger(reply);
    if (!position) return attempt().Abort(reply);
    found_[slot] = static_cast<uint64_t>(*position);
    if (found_.size() < job_->slots.size()) return;
    ChooseStatements() ? Continue() : attempt().Abort(std::string(kReplayBehind));
  }

  // Returns false if a unit has committed, but has not reached all its slots yet.
  bool ChooseStatements() {
    for (const ReplayUnit& unit : job_->units) {
      const auto has_unit = [&](SlotId slot) { return found_[slot] >= unit.position; };
      if (std::ranges::all_of(unit.slots, has_unit)) continue;
      if (std::ranges::any_of(unit.slots, has_unit)) return false;
      for (const Statement& statement : unit.statements) chosen_.emplace_back(&statement, unit.slots.front());
    }
    return true;
  }

  // Each slot keeps the order of its commands. A command that takes several rounds runs alone.
  void Continue() {
    while (next_ < chosen_.size() && unanswered_ < kUnansweredMax) {
      const auto [statement, slot] = chosen_[next_];
      const auto args = ViewsOf(statement->args);
      const bool runs_alone = TakesRounds(*statement);
      if (runs_alone && unanswered_ > 0) return;
      ++next_;
      ++unanswered_;
      Send(*statement, args, slot);
      if (runs_alone) return;
    }
    if (unanswered_ == 0) attempt().Commit("0");
  }

  void Send(const Statement& statement, Args args, SlotId slot) {
    SessionOptions session = options_;
    session.db = statement.db;
    const auto on_reply = [this, &statement](const std::string& reply) {
      if (reply.starts_with('-')) return attempt().Abort(ReplayFailure(statement.args, reply));
      if (--unanswered_ == 0) Continue();
    };
    if (statement.spec != nullptr)
      return dispatcher().DispatchWithoutWaiting(*statement.spec, session, args, on_reply);
    replication::Request flush(session, slot);
    BuildFlush(args.size() > 1, &flush);
    attempt().Submit(std::move(flush),
                     [on_reply](const replication::Response& response) { on_reply(response.reply); });
  }

  ReplayOptions options_;
  ReplayJobPtr job_;
  std::map<SlotId, uint64_t> found_;  // the previous positions of the bookmarks
  std::vector<std::pair<const Statement*, SlotId>> chosen_;
  size_t next_ = 0;
  size_t unanswered_ = 0;
};

}  // namespace

// This is the only statement without a spec.
ReplayUnit FlushUnit(uint64_t position, SlotId slot, std::optional<uint8_t> db) {
  replication::Request flush;
  BuildFlush(!db, &flush);
  return {position, {{.db = db.value_or(0), .args = std::move(flush.args)}}, {slot}};
}

void Replay(DispatchEnvironment* environment, const ReplayOptions& options, ReplayJobPtr job,
            ReplayDone done) {
  if (!job->needs_holds()) {
    return environment->router.Submit(
        ReplayRequest(options, environment->cluster.WallMs(), *job, job->slots.front(), job->units),
        [done = std::move(done)](replication::Response response) {
          done(ResultOfReplay(std::move(response)));
        });
  }
  environment->transactions->Run(
      options, /*find_grouping=*/nullptr,
      [environment, options, job](replication::Attempt* attempt) {
        return std::make_shared<HeldReplay>(environment, attempt, options, job);
      },
      [environment, done = std::move(done)](replication::Response response) {
        environment->cluster.Post([done, result = ResultOfReplay(std::move(response))] { done(result); });
      });
}

}  // namespace orrery::commands
