#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "orrery/replication/transactions.h"
#include "replication/context/shard_context.h"
#include "replication/coordinator/router.h"
#include "replication/transactions/attempt_leader.h"
#include "replication/transactions/commit_pace.h"
#include "replication/transactions/load_control.h"
#include "replication/transactions/long_waits.h"
#include "replication/transactions/transaction_lines.h"

namespace orrery::replication {

/// The transactions that this loop leads. It starts their attempts, one after the other, and keeps their
/// holds alive.
class TransactionRunner final : public Transactions {
 public:
  TransactionRunner(ShardContext* context, Router* router, Coordinator* coordinator)
      : context_(*context), router_(*router), coordinator_(*coordinator) {}

  bool available() const override { return context_.view->Supports(kTransactionsLevel); }
  void Run(const SessionOptions& session, FindGrouping find_grouping, MakeBody make_body,
           Callback done) override;

  /// Runs the transactions that have waited for the end of the turn, as InPlaceAttempts if possible.
  void RunInPlace();
  bool has_work() const { return !waiting_.empty(); }
  /// Whether a transaction has begun and not ended, and waits neither for its turn nor for long work.
  bool is_leading() const { return running_.size() > load_.waiting() + long_waits_.size(); }
  /// Starts the transactions that Roles::pause has held back, if it is over.
  void OnRolesChanged();
  void Tick();
  /// The age of the oldest transaction that counts as long work, or 0. As of the last tick.
  uint64_t work_ticks() const { return work_ticks_; }
  /// Drops all transactions, and with them their bodies. Their callbacks are never called.
  void Stop();

 private:
  struct Running {
    /// Returns whether it has taken slots first that only save work. A lost conflict needs its slot.
    bool DropOptionalSlots() {
      const bool had_probes = !std::exchange(footprint.probes, {}).empty();
      return std::exchange(follows_long_work, false) || had_probes;
    }

    AttemptLeader::Options options;
    MakeBody make_body;
    Callback done;
    std::function<bool()> on_stuck;
    Grouping grouping;
    uint64_t patience_us = 0;  ///< of the latest attempt
    bool is_out_of_patience = false;
    Footprint footprint;
    std::optional<size_t> member_width;
    /// nullptr: it rests, or waits for its turn or for long work.
    std::shared_ptr<AttemptLeader> attempt;
    bool is_resting = false;          ///< the next tick starts an attempt
    bool follows_long_work = false;   ///< so it asks for that slot first
    bool has_rivals = false;          ///< it has had to wait for its turn, or has yielded
    std::optional<SlotId> contended;  ///< where it has yielded or withdrawn last
    uint64_t deadline_us = 0;         ///< for starting again; set when the first hold is lost
    uint64_t ticks = 0;
    uint64_t turn_ticks = 0;      ///< of these, since its latest turn began
    std::set<SlotId> late_slots;  ///< later attempts hold them before they choose their instant
    int late_attempts = 0;
    int wrong_guesses = 0;
    int withdrawals = 0;
  };

  struct Arrival {
    WaitingTransaction transaction;
    FindGrouping find_grouping;
  };

  void AddToLines(Arrival arrival);
  bool MayRunInPlace() const;
  bool is_paused() const { return context_.view->roles.pause != Pause::kNone; }
  void RunWithHolds(WaitingTransaction transaction);
  void ScheduleCheck();
  void CheckDelays();
  static bool MayWithdraw(const Running& running);
  bool HasWithdrawalsLeft(const Running& running) const;
  void AwaitTurn(Running* running);
  void StartAdmitted();
  void StartAttempt(Running* running, std::vector<SlotId> first = {});
  void LeadAttempt(Running* running, std::vector<SlotId> first);
  void OnAttemptEnded(Running* running, AttemptLeader::Ending ending);
  void OnYield(Running* running, SlotId contended, const std::vector<SlotId>& slots);
  void AwaitLongWork(Running* running, SlotId slot);
  void OnLongWorkEnded(const TransactionId& id);
  void MoveToLine(Running* running, SlotId slot);
  void OnWrongGuess(Running* running, SlotId slot);
  void OnLate(Running* running, SlotId slot, uint64_t clock_ms);
  void Finish(Running* running, Response response);

  ShardContext& context_;
  Router& router_;
  Coordinator& coordinator_;
  GuessPolicy guesses_{&context_};
  TransactionLines lines_{&context_, std::bind_front(&TransactionRunner::RunWithHolds, this)};
  LoadControl load_{context_.options.wide_slots_min, context_.options.contenders_at_once};
  LongWaits long_waits_{&router_, std::bind_front(&TransactionRunner::OnLongWorkEnded, this)};
  CommitPace pace_{context_.options.slow_step_us_min};
  runtime::TimerId check_timer_ = runtime::kNoTimer;
  bool is_admitting_ = false;
  std::vector<Arrival> waiting_;
  /// Not in the lanes, because all of them may start when the pause ends.
  std::vector<WaitingTransaction> paused_;
  std::map<TransactionId, Running> running_;
  uint64_t work_ticks_ = 0;
};

}  // namespace orrery::replication
