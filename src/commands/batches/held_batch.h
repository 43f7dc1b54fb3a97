#pragma once

#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "commands/across_slots/reply_joiner.h"
#include "commands/across_slots/transaction_scope.h"
#include "commands/batches/script_session.h"
#include "orrery/base/marks.h"
#include "orrery/commands/batch_runner.h"

namespace orrery::commands {

/// What all attempts of a HeldBatch share.
struct HeldJob {
  SessionOptions session;
  Batch batch;
  const ScriptHost* host = nullptr;
  std::list<RunningScript>* running_scripts = nullptr;
  RunningScript* away = nullptr;  ///< the entry for the whole batch, if it has a script
  /// What the scripts of the latest attempt have published, and the reply if that attempt commits.
  ScriptMessages messages = {};
  std::string reply_on_commit = {};
  /// The calls of the latest attempt that MONITOR has not shown yet. They may follow a wrong guess.
  std::vector<Statement> unshown_calls = {};
  size_t unshown_bytes = 0;
  bool defers_calls = true;
  /// If given, the batch goes there after all if it fails only because of the hold.
  std::optional<SlotId> sole_slot = {};
  int lost_conflicts = 0;

  bool has_script() const { return away != nullptr; }
  replication::Grouping Grouping() const;
  void AddWatches(replication::Grouping* grouping) const;
  /// The reply of an EXEC whose watched key has changed.
  std::string ReplyAfterChange() const;
  /// Sends the messages, unless the final reply shows that the batch has failed.
  void PublishIfCommitted(std::string_view reply);
  void ShowCalls();
};

/// One attempt to run a batch at the entry node, holding each slot that it uses. Single-slot commands are
/// sent together, since each slot keeps their order. A script or any other command runs alone.
///
/// A script does not wait for a reply that is certain, or that it ignores. Such calls are deferred until it
/// waits, pauses or ends. If one fails, the batch starts again, and then defers nothing.
class HeldBatch final : public TransactionScope {
 public:
  HeldBatch(DispatchEnvironment* outside, replication::Attempt* own_attempt, std::shared_ptr<HeldJob> job)
      : TransactionScope(outside, own_attempt), job_(std::move(job)), end_(job_->batch.statements.size()) {
    replies_.reserve(end_);
  }
  ~HeldBatch() override { ForgetScript(); }

  void Start() override;
  bool MayRunInPlace() const override;
  bool TakesGuesses() const override {
    return job_->has_script() || (job_->batch.is_pipeline && !ORRERY_MUTATION("convoys-take-no-guesses"));
  }

 private:
  /// The number of statements that have started.
  size_t started() const { return replies_.size(); }
  void Continue();
  /// Sends the next round of checks. Returns whether all have left.
  bool CheckWatchedKeys();
  size_t EndOfRound() const;
  void StartStatements(size_t end);
  void OnReply(size_t index, std::string reply);
  /// Returns false if it has aborted the attempt.
  bool KeepReply(size_t index, std::string reply);
  void CountAnswer();
  void EndPipelineIfLong();
  void Commit();
  void Send(const CommandSpec& spec, uint8_t db, uint8_t protocol, Args args, Dispatcher::Done done,
            const SharedStringsPtr& shared = nullptr);

  void StartScript(const Statement& statement);
  void ResumeScript(std::string reply);
  void OnScriptDone();
  /// Returns false if the script must wait for its call's reply. begun_ms: when it last stopped waiting.
  bool TryDeferCall(uint64_t begun_ms);
  void NoteCallForMonitor();
  void SendDeferred();
  void OnDeferredReply(std::string_view reply);
  void RunScriptCall();
  void OnCallReply(std::string reply);
  /// Runs `next` once all deferred calls are answered.
  void AfterDeferred(std::function<void()> next);
  void CountWait(uint64_t since_ms);
  void RefuseWaitersIfBusy();
  void ForgetScript();
  bool RunsFunction() const { return !running_->statement->script->function.empty(); }

  std::shared_ptr<HeldJob> job_;
  size_t end_;                                              ///< of the statements that are to run
  runtime::LazilyFreed<std::vector<std::string>> replies_;  ///< one for each statement that has started
  std::optional<ReplyJoiner> joiner_;                       ///< once all replies have come
  size_t next_watched_ = 0;  ///< the first watched key whose check has not left
  size_t unanswered_ = 0;
  size_t reply_bytes_ = 0;
  size_t message_bytes_ = 0;
  std::optional<ScriptSession::Shared> shared_;  ///< from Start on
  std::optional<ViewsOfArguments> script_args_;
  std::optional<ScriptSession> script_;
  std::list<RunningScript>::iterator running_;  ///< valid while there is a script
  bool is_busy_ = false;
  uint64_t waited_ms_ = 0;           ///< by the script, for the replies of slots
  std::vector<Statement> deferred_;  ///< not sent yet
  size_t deferred_in_flight_ = 0;
  std::function<void()> after_deferred_;
  std::string call_reply_;  ///< while it waits for the replies to deferred calls
};

}  // namespace orrery::commands
