#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "orrery/base/feature_level.h"
#include "replication/context/row_loader.h"
#include "replication/context/shard_context.h"
#include "replication/coordinator/copy_budget.h"
#include "replication/coordinator/pending_queue.h"
#include "replication/protocol/step.h"
#include "replication/slots/slot_map.h"

namespace orrery::replication {

/// Guesses what the coordinator will reply to a step of a transaction, by running the step on this node's
/// copy of the slot (docs/internals/features.md). It changes no stored row. A guess may be wrong, so the
/// leader compares it with the real reply. Owned by the Coordinator; used on its loop, and by the Guessers of
/// other loops while that one sleeps.
class Guesser final {
 public:
  /// Larger requests and replies are not worth running twice.
  static constexpr size_t kBytesMax = size_t{64} << 10;

  /// The body of a kYield, if the slot gets no more guesses until its steps have a HoldStamp.
  static constexpr std::string_view kStampNeeded = "stamp";

  Guesser(ShardContext* context, RowLoader* loader) : context_(*context), loader_(*loader) {}

  /// The response is a StepReply. Its verdict is kYield if this step gets no guess, and kLost if the later
  /// ones get none either. The step's sequence counts only commands, and its traits say whether the command
  /// writes. It has a token once the slot is held. The slot may belong to any loop.
  void Submit(PendingPtr pending) { arrived_.push_back(std::move(pending)); }
  /// Answers the first requests. REQUIRES: no slot is being changed.
  void Run();
  /// Finds the transactions that have been silent in all slots for a few calls. Run then forgets them.
  void Tick();
  bool has_work() const { return !arrived_.empty() || !silent_.empty(); }

 private:
  /// What one attempt has changed in a slot so far.
  struct Shadow {
    AttemptId attempt;
    uint64_t steps = 0;
    std::optional<storage::Transaction> changes;
    causality::SlotClock clock;  ///< the state on which the changes are based
    /// The writes that `changes` lacks. The others stay, too, while the shadow may have to begin again: until
    /// the slot is held, and usually until the HoldStamp has come.
    std::vector<Request> writes;
    size_t writes_run = 0;       ///< of these
    bool has_all_writes = true;  ///< otherwise it cannot begin again from a new state
    bool is_stuck_without_stamp = false;
    size_t writes_bytes = 0;
    size_t bytes = 0;  ///< its part of shadow_bytes_
    int silent_ticks = 0;

    bool awaits_stamp() const {
      const storage::Transaction::Context& context = changes->context();
      return has_all_writes && context.has_made_up_dot && context.feature_level >= kHoldStampLevel;
    }
    void KeepWrite(Request&& request, bool has_run);
    /// REQUIRES: all have run.
    void DropWrites();
  };
  enum class Progress : uint8_t { kDone, kSkipped, kShadowLost };

  void Forget(SlotId slot);
  void ForgetSomeSilent();
  std::optional<StepReply> TryGuessAsVisitor(Request* request);
  bool HasEarlierSteps(const Request& request) const;
  Shadow* ShadowFor(const Request& request);
  StepReply Guess(Request&& request);
  Progress CatchUp(const Request& request, Shadow* shadow);
  void Begin(SlotId slot, const HoldStamp* stamp, Shadow* shadow);
  Progress RunIn(Shadow* shadow, const Request& request, std::string* reply);
  bool Recount(Shadow* shadow);
  Status RunWithinBudget(const Request& request, storage::Transaction* changes, std::string* reply);

  ShardContext& context_;
  RowLoader& loader_;
  PendingQueue arrived_;
  SlotMap<Shadow> shadows_;
  size_t shadow_bytes_ = 0;  ///< of all shadows
  CopyBudget budget_{&context_};
  size_t rows_in_turn_ = 0;
  std::vector<TransactionId> heard_;  ///< since the last tick
  std::vector<SlotId> silent_;        ///< their shadows are to be forgotten
};

}  // namespace orrery::replication
