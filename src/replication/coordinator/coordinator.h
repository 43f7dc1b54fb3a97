#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "replication/catch_up/catch_up.h"
#include "replication/context/row_loader.h"
#include "replication/context/shard_context.h"
#include "replication/context/turn_share.h"
#include "replication/coordinator/blocked_requests.h"
#include "replication/coordinator/commit_tracker.h"
#include "replication/coordinator/completions.h"
#include "replication/coordinator/coordinated_slot.h"
#include "replication/coordinator/guesser.h"
#include "replication/coordinator/heavy_commands.h"
#include "replication/coordinator/heavy_reads.h"
#include "replication/coordinator/read_quorum.h"
#include "replication/coordinator/replicator.h"
#include "replication/coordinator/request_runner.h"
#include "replication/coordinator/slot_prefetcher.h"
#include "replication/hints/hint_service.h"
#include "replication/protocol/messages.h"
#include "replication/slots/slot_set.h"

namespace orrery::replication {

/// Queues the commands for the slots that this node coordinates, and takes each through four steps (Dynamo,
/// sections 4.5 and 4.6):
///
/// 1. ReadQuorum makes sure that our rows are current.
/// 2. RequestRunner runs the command and applies its event.
/// 3. Replicator sends the event to the other homes or their fallbacks.
/// 4. CommitTracker releases the reply when W nodes have the event.
///
/// In each turn, the Shard passes in requests and messages, calls BeforeCommit, commits, and calls
/// AfterCommit. Owned by the Shard; used on its loop.
class Coordinator final {
 public:
  /// Sends a command to a home that is ahead of us. It gets kNotHere if that home did not run it.
  using HandOver = std::function<void(NodeId peer, PendingPtr pending, uint64_t deadline_us)>;

  Coordinator(ShardContext* context, CatchUp* catch_up, HintService* hints)
      : context_(*context), catch_up_(*catch_up), hints_(*hints), slots_(kSlotCount) {
    for (ExecutionPtr& execution : batch_) execution = std::make_unique<Execution>();
  }
  Coordinator(const Coordinator&) = delete;
  Coordinator& operator=(const Coordinator&) = delete;

  void SetHandOver(HandOver hand_over) { hand_over_ = std::move(hand_over); }
  /// Sets where requests go if we no longer coordinate their slot.
  void SetPassOn(std::function<void(PendingPtr)> pass_on) { pass_on_ = std::move(pass_on); }

  /// Delivers the response after Submit has returned. The commands of a slot run in order.
  void Submit(PendingPtr pending);
  Guesser& guesser() { return guesser_; }

  // A lone node runs a whole transaction between two other commands, and commits it in one batch. It needs
  // neither holds nor a commit record (InPlaceAttempt).

  /// Runs the next requests of the transaction and sets their responses. Subtracts the bytes of their
  /// replies from *room. False if one of them cannot run now, or has no room for its reply.
  [[nodiscard]] bool RunInPlace(const std::vector<PendingPtr>& requests, uint64_t instant_ms, int64_t* room);
  std::vector<SlotId> SlotsChangedInPlace() const;
  /// Drops the changes so far.
  void UndoInPlace();
  /// Turns the changes into events. False if one of them cannot be applied.
  [[nodiscard]] bool PrepareInPlace();
  /// Applies the events, and delivers the reply after the turn's commit.
  void CommitInPlace(PendingPtr reply);
  /// Call this last, however the transaction has ended.
  void EndInPlace();

  /// Runs the commands that can run, and sends the turn's probes.
  void BeforeCommit();
  /// Delivers the replies whose data is on W nodes.
  void AfterCommit();
  /// The turn's changes are lost. Ends all requests with an error.
  void CommitFailed(const std::string& why);
  /// Handles deadlines and unanswered probes. Call this ten times a second.
  void OnTick(uint64_t now_us);

  void OnAck(NodeId from, const AckMessage& ack);
  void OnHintAck(NodeId from, const HintAckMessage& ack);
  void OnProbeReply(NodeId from, const ProbeReplyMessage& reply);
  void OnCountedReply(NodeId from, const CountedReplyMessage& reply);
  void OnTurnProbeReply(NodeId from, const TurnProbeReplyMessage& reply);
  /// An entry node holds one of our replies, but has not received its event.
  void OnCommitAsk(NodeId from, const CommitAskMessage& ask);
  /// A peer has reported its committed clock in some other message.
  void OnPeerClock(NodeId peer, SlotId id, const causality::SlotClock& clock);
  /// The incarnations are pruned here, and all homes have their events on disk.
  void OnIncarnationsPruned(SlotId id, const OldIncarnations& incarnations);
  /// Events of other nodes or a merge have advanced the slot's clock.
  void OnSlotAdvanced(SlotId id);
  /// The slot was emptied. Waiting replies fail, because they counted our copy. Queued commands need a new
  /// read quorum.
  void OnSlotReset(SlotId id);
  /// The slot has different homes. If another node coordinates it now, queued commands go there.
  void OnPlacementsChanged(SlotId id);
  /// A link or the view has changed. Events in flight to a lost home go to a fallback.
  void OnReachChanged();
  void OnPeerDown(NodeId peer);
  /// The peer has taken us for down, so it may have withdrawn its blocked requests at another node.
  void OnSuspectedBy(NodeId peer);
  /// The view has other ranks. A slot that comes to us is first compared with the other homes.
  void OnRanksChanged(const Roles& before);

  /// Runs the slot's paused command, if any, to its end, because the slot is about to change.
  void FinishCommand(SlotId id);
  /// Their callbacks are never called.
  void DropPausedCommands() { runner_.long_commands().DropAll(); }

  /// Checks the slot's queue and replies again in this turn.
  void Revisit(SlotId id) {
    if (slots_[id] == nullptr) return;
    to_visit_.Insert(id);
    commits_.MarkDue(id);
  }
  /// Counts the slot's deferred acknowledgements, which may advance its commit point.
  void CountDeferred(SlotId id) { Find(id); }
  /// Prefetches for an acknowledgement. True: it will probably be deferred, and needs no other prefetching.
  bool PrefetchDeferred(SlotId id) const;
  const SlotPrefetcher& prefetcher() const { return prefetcher_; }

  /// Whether a read that this home has forwarded could run now, once the home has our clock.
  bool LetsHomeRead(NodeId home, SlotId id) const;
  /// See RecentExpiries::latest_ms.
  uint64_t latest_expiry_ms() const { return runner_.expiries().latest_ms(); }

  /// Whether all commands that began in the slot have their replies.
  bool IsIdle(SlotId id) const {
    return slots_[id] == nullptr || (!commits_.HasReplies(*slots_[id]) && !context_.IsPaused(id));
  }
  /// Whether a command has not ended in a slot whose coordinator may change.
  bool IsBusyInChangingSlots() const;
  /// Whether, since the last call, commands have waited long for others that each took several turns.
  bool TakeLongQueueFlag() { return std::exchange(has_long_queue_, false); }
  const SlotHolds& holds() const { return runner_.holds(); }
  /// Whether events of other nodes are applied as they arrive. False during a merge or a repair.
  bool TakesEvents(SlotId id) const { return !catch_up_.Merging(id); }
  void ReportDamage(SlotId id, const Status& damage) { catch_up_.OnCorruption(id, damage); }
  /// The number of commands that wait to run or to be acknowledged.
  size_t pending() const { return completions_.open(); }
  /// The error of the failed commit, or empty. No write runs after a failure.
  const std::string& disk_error() const { return disk_error_; }
  bool has_work() const {
    return !to_visit_.empty() || completions_.has_finished() || !arrived_.empty() || guesser_.has_work() ||
           share_.has_work() || heavy_reads_.has_put_off() ||
           ((MayResume() || heavy_.has_put_off()) && !context_.rests.is_resting());
  }

 private:
  /// When the event of a command is applied.
  enum class Apply : uint8_t { kNow, kInBatch };
  static constexpr size_t kBatchCommands = 16;

  // Slots. Find and At first count the slot's deferred acknowledgements.
  CoordinatedSlot* Find(SlotId id) {
    CoordinatedSlot* const slot = slots_[id].get();
    if (commits_.deferred_acks().Has(id)) commits_.CountDeferredAcks(slot);
    return slot;
  }
  CoordinatedSlot& At(SlotId id);
  void UpdateBusy(const CoordinatedSlot& slot) {
    if (!slot.is_busy()) busy_.Erase(slot.id);
  }
  void UpdateParticipants(CoordinatedSlot* slot);

  // The queue. A function that takes a PendingPtr* may take the request away.
  void BeginTurn();
  void Visit(CoordinatedSlot* slot);
  void VisitPutOff();
  void EnqueueArrived();
  void Enqueue(PendingPtr pending);
  bool Admit(const CoordinatedSlot& slot, PendingPtr* pending);
  bool CanRun(CoordinatedSlot* slot, const PendingRequest& pending);
  bool TryPutOff(const Request& request);
  void RunQueue(CoordinatedSlot* slot);
  void RunAnswered(CoordinatedSlot* slot);
  void Run(CoordinatedSlot* slot, PendingPtr pending, Apply apply);
  bool Prepare(PendingPtr* pending);
  /// Paused commands wait while they have built more replies than the links can take.
  bool MayResume() const {
    return !context_.paused.empty() &&
           (!context_.outbox->is_backed_up() || ORRERY_MUTATION("long-work-outruns-the-links"));
  }
  void Resume(SlotId id, LongCommands::Until until);
  void Complete(Execution* execution);
  void CompleteBatch();
  void ExpireQueue(CoordinatedSlot* slot, uint64_t now_us);

  // Requests that run on another node.
  bool TryGiveBack(PendingPtr* pending);
  bool TryRedirect(PendingPtr* pending);
  void EndHandOver(CoordinatedSlot* slot);
  static void PutBack(CoordinatedSlot* slot, PendingPtr pending);
  bool TryHandOver(CoordinatedSlot* slot, PendingPtr* pending);
  void PassOn(PendingPtr pending);

  // Requests that wait for a transaction or a long script.
  void Unpark(SlotId id);
  void WithdrawSteps(CoordinatedSlot* slot, PendingPtr withdrawal);
  bool IsAtLongWorkOfOthers(const CoordinatedSlot& slot, const Request& withdrawal) const;
  void ExpireHolds(uint64_t now_us);
  void RefuseWaiters(std::string_view error, uint64_t now_us, PendingQueue* waiters);
  void WatchScript(uint64_t now_us, LongCommands::OverstayingScript* script);
  bool MustGoBack(const LongCommands::OverstayingScript& script, uint64_t now_us) const;

  // Transactions in place.
  bool MayRunInPlace(CoordinatedSlot* slot, const PendingRequest& pending);
  void ApplyInPlace(Execution* execution, PendingRequest* reply);

  // Blocking commands.
  void Block(PendingPtr pending);
  void TouchBlocked(const Execution& applied);
  void WakeBlocked(CoordinatedSlot* slot);
  bool TryWake(CoordinatedSlot* slot, const Request& request, PendingQueue* put_off);
  bool TryWaitForReaders(CoordinatedSlot* slot, PendingPtr* write);
  void QueueReadersFirst(CoordinatedSlot* slot, PendingQueue* readers);
  void RunUnblocked(CoordinatedSlot* slot, PendingPtr pending, PendingQueue* put_off);
  bool IsLostEntry(NodeId entry) const;
  void RedirectBlocked(SlotId id);
  void RedirectAllBlocked();
  void ExpireBlocked(uint64_t now_us);
  void FinishBlocked(PendingPtr pending, std::string reply);

  ShardContext& context_;
  CatchUp& catch_up_;
  HintService& hints_;
  CoordinatedSlots slots_;
  TurnTime turn_;
  bool turn_begun_ = false;
  bool has_long_queue_ = false;

  Completions completions_;
  ReadQuorum reads_{&context_, &catch_up_, &turn_};
  CommitTracker commits_{&context_, &completions_};
  Replicator replicator_{&context_, &hints_};
  RequestRunner runner_{&context_, &catch_up_, &slots_, &turn_, &commits_, &replicator_, &completions_};
  SlotPrefetcher prefetcher_{&context_, &slots_, &commits_.deferred_acks()};
  RowLoader loader_{&context_, [this](SlotId id) { to_visit_.Insert(id); }};
  Guesser guesser_{&context_, &loader_};
  TurnShare share_{&context_.options};
  HeavyCommands heavy_{&context_};
  HeavyReads heavy_reads_{&context_.options};
  BlockedRequests blocked_{context_.options.spare_elements};
  std::map<SlotId, PendingQueue> parked_;   ///< until the hold on their slot ends
  SlotMap<storage::Transaction> in_place_;  ///< the changes of the transaction that runs in place
  std::vector<Execution> in_place_events_;  ///< one for each slot of in_place_, and spare ones

  std::vector<PendingPtr> arrived_;  ///< since the last turn
  /// The first batch_size_ are executed but not applied; at most one for each slot.
  std::array<ExecutionPtr, kBatchCommands> batch_;
  size_t batch_size_ = 0;
  PendingQueue redirected_;  ///< to be passed on at the end of the turn
  SlotSet to_visit_;         ///< slots whose queues are checked in this turn
  SlotSet busy_;             ///< slots with queued requests or waiting replies
  std::string disk_error_;
  HandOver hand_over_;
  std::function<void(PendingPtr)> pass_on_;
};

}  // namespace orrery::replication
