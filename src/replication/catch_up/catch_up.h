#pragma once

#include <bitset>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "replication/catch_up/anti_entropy.h"
#include "replication/catch_up/merge_requester.h"
#include "replication/catch_up/merge_source.h"
#include "replication/catch_up/missing_events_sender.h"
#include "replication/catch_up/slot_repair.h"
#include "replication/context/heavy_share.h"
#include "replication/context/row_loader.h"
#include "replication/context/shard_context.h"
#include "replication/context/turn_share.h"
#include "replication/replica/merge_walk.h"

namespace orrery::replication {

/// Is told what catching up has changed or learned. Called from within CatchUp's functions.
class CatchUpListener {
 public:
  virtual ~CatchUpListener() = default;
  /// Our clock of the slot has advanced, in the pending batch, through events of other nodes or a merge.
  virtual void OnSlotAdvanced(SlotId slot) = 0;
  /// The slot has lost its rows and its clock here, in the pending batch. This replica no longer has what it
  /// has acknowledged.
  virtual void OnSlotReset(SlotId slot) = 0;
  /// A peer's image of the slot has been merged, in the pending batch.
  virtual void OnCopied(SlotId /*slot*/) {}
  /// The slot is about to change, so its paused command, if any, must end now.
  virtual void FinishCommand(SlotId /*slot*/) {}
  /// Whether commands of the slot are under way here. They may wait for any home.
  virtual bool HasCommands(SlotId /*slot*/) const { return false; }
  /// Returns the hints that this node keeps for the slot, in the order of each actor's counters.
  virtual std::vector<causality::EventPtr> HintsOf(SlotId /*slot*/) { return {}; }
  /// The peer has reported what it has committed.
  virtual void OnPeerClock(NodeId peer, SlotId slot, const causality::SlotClock& clock) = 0;
};

/// The replica's side of a home. Applies the events of other nodes in order. If a replica has fallen behind,
/// on this node or on a peer, brings it up to date: with events from a backlog or, if these are not enough,
/// with a merge. Anti-entropy finds the differences that no node has noticed (docs/internals/replication.md).
///
/// Only homes, and nodes that will become one, apply events. Messages go to the context's outbox, and no call
/// blocks. Owned by the Shard; used on its loop.
class CatchUp {
 public:
  static constexpr uint64_t kAskPatienceUs = 1'000'000;

  CatchUp(ShardContext* context, CatchUpListener* listener);

  /// Sends the events that the peer lacks, or tells it to merge. Does not repeat what is already on its way.
  void SendMissing(NodeId peer, SlotId slot, const causality::SlotClock& peer_clock) {
    sender_.Send(peer, slot, peer_clock, MissingEventsSender::Haste::kUrgent);
  }
  /// The same for a peer that does not wait for an answer. A long event gets time to arrive first.
  void SendOverdue(NodeId peer, SlotId slot, const causality::SlotClock& peer_clock);
  const MissingEventsSender& sender() const { return sender_; }
  const MergeSource& source() const { return source_; }
  void OnOwnEvent(const causality::EncodedEvent& event) { sender_.OnApplied(event); }
  void ForgetSent(NodeId peer, SlotId slot) { sender_.ForgetSent(peer, slot); }
  /// Asks the peer for events that this node lacks.
  void AskFor(NodeId peer, SlotId slot);

  /// Merges the slot from the peer, unless the slot is already being merged.
  void MergeFrom(NodeId peer, SlotId slot) {
    if (!merges_.contains(slot)) requester_.Want(slot, peer, MergeRequester::What::kDiffers);
  }

  void OnEvent(NodeId from, const EventMessage& message);
  void OnClock(NodeId from, const ClockMessage& message);
  void OnBehind(NodeId from, const BehindMessage& message);
  void OnMergeRequest(NodeId from, const MergeRequestMessage& message);
  void OnMergePart(NodeId from, const MergePartMessage& message);
  void OnMergeAsk(NodeId from, const MergeAskMessage& message) { source_.OnAsk(from, message); }
  void OnMergeTree(NodeId from, const MergeTreeMessage& message);
  void OnSummary(NodeId from, const SummaryMessage& message);
  /// A member has answered a repair's question about hints.
  void OnRepairHints(NodeId from, const ProbeReplyMessage& reply) { repair_.OnHints(from, reply.slot); }

  /// Stored bytes of the slot cannot be read: takes the slot out of service and rebuilds it. If the status is
  /// not kCorruption, it is an error of the disk, which is only logged.
  void OnCorruption(SlotId slot, const Status& status);
  /// An event or a merge of the slot has failed, for whatever reason. If it had already changed something,
  /// this cannot be taken out of the batch again, so the slot counts as damaged.
  void OnHalfDone(SlotId slot, const Status& why);
  /// While this is true, this node must not coordinate the slot. A merging slot still answers probes. It
  /// takes events unless it is occupied.
  bool Merging(SlotId slot) const {
    return HasMergeOrRepair(slot) ||
           (context_.slots->IsUnfinished(slot) && context_.slots->At(slot).has_unfinished_merge());
  }
  /// A home that can run the slot's commands meanwhile: the source of the merge, or else the next
  /// coordinator. REQUIRES: Merging(slot).
  std::optional<NodeId> Ahead(SlotId slot) const;
  size_t merges() const { return requester_.size() + merges_.size(); }
  /// Whether the slot's merge has found no room, and waits for its next try.
  bool IsResting(SlotId slot) const { return requester_.IsResting(slot); }
  /// Whether events of other nodes wait for the slot.
  bool HasWaitingEvents(SlotId slot) const { return waiting_.contains(slot); }
  /// Whether slots are being merged or repaired, or have yet to apply the events that came meanwhile. Also
  /// true while events wait to be sent to a peer that is behind.
  bool is_busy() const { return is_advancing() || context_.room.lacking_slots() > 0; }
  /// The same, apart from the slots that lack room.
  bool is_advancing() const;

  void OnPeerUp(NodeId peer);
  void OnPeerDown(NodeId peer);
  /// Part of a frame from the peer has arrived.
  void OnPartOfFrame(NodeId peer) { requester_.OnPartOfFrame(peer); }
  void OnViewChanged();
  /// Call this about every tenth of a second.
  void Tick(uint64_t now_us);
  /// Takes the events that have waited for their slot or for the disk, if they can be applied now.
  /// A large one is first stored, a piece in each call. Call this once in each turn.
  void TakeWaitingEvents();
  /// Goes on with the long work of events, merges and images. Call this last in each turn, so that a slot
  /// that it finishes can give an image.
  void ApplyNextSlice();
  bool has_work() const {
    const bool has_slices = !context_.walked.empty() || !repair_.working().empty() ||
                            (!has_slice_failed_ && context_.slots->unfinished() > 0);
    if ((has_slices && !context_.rests.is_resting()) || source_.is_preparing()) return true;
    if (!waiting_answers_.empty() && HasAnswersToTake()) return true;
    return !has_slice_failed_ && !waiting_.empty() && HasEventsToTake();
  }
  /// Returns the most ticks that a slot has seen while it stores events ahead, puts off a heavy one, or joins
  /// the images of a repair.
  uint64_t TickLongWork();
  /// Queues the turn's acknowledgements. Call this after the last event of the turn and before the commit.
  void FlushAcks();
  /// Takes snapshots for the peers that merge from this node.
  void AfterCommit();
  /// Whether another node has sent a large value for the slot since the last call.
  bool TakeLargeValueFlag(SlotId slot) {
    if (large_values_.empty() || !large_values_.Contains(slot)) return false;
    large_values_.Erase(slot);
    return true;
  }

 private:
  /// One acknowledgement at the end of the turn. It covers all earlier events of the actor.
  struct Ack {
    NodeId peer;
    SlotId slot = 0;
    causality::Actor actor;
    bool operator==(const Ack&) const = default;
  };

  struct WaitingEvent {
    NodeId from;
    EventMessage message;
    RowLoader::Ticket rows = 0;
  };
  /// The source of a merge gets our clock only after the events that have arrived meanwhile.
  struct AfterMerge {
    std::optional<NodeId> source;  ///< none after a repair, which asks all homes
    size_t events = 0;             ///< that were in line at the last look
    size_t taken = 0;              ///< since then
  };
  struct WaitingEvents {
    std::deque<WaitingEvent> events;
    size_t bytes = 0;
    uint64_t working_ticks = 0;  ///< for which IsAtLongWork has held
    size_t arrived = 0;          ///< since events were last taken
    std::optional<AfterMerge> after_merge;
  };

  /// A merge from the arrival of its image to its last slice.
  struct Merge {
    NodeId source;
    causality::SlotClock clock;  ///< ours, when the walk began
    MergeWalk walk;
    uint64_t slices = 0;  ///< stored so far
  };

  // catch_up_merges.cpp
  void TakeImage(SlotId slot, MergeRequester::Fetched fetched);
  void WalkOn(SlotId slot, RowBudget budget);
  void FailMerge(SlotId slot, const Status& why);
  void CancelMerge(SlotId slot);
  void EndMerge(SlotId slot);

  // catch_up_slices.cpp
  bool MustPutOff(const causality::EncodedEvent& event) const;
  bool MayChangeALargeRow(const causality::EncodedEvent& event) const;
  bool NeedsStoringAhead(const causality::EncodedEvent& event) const;
  bool IsReady(SlotId slot, const WaitingEvents& waiting) const;
  bool IsAtLongWork(SlotId slot, const WaitingEvents& waiting) const;
  bool IsStoringAhead(SlotId slot, const WaitingEvents& waiting) const;
  bool HasEventsToTake() const;
  bool HasAnswersToTake() const;
  void TakeWaitingAnswers();
  void KeepInLine(WaitingEvent event);
  void PutFirstInLine(SlotId slot, std::vector<EarlyEvent> events);
  void CountWaiting(const causality::EncodedEvent& event, WaitingEvents* waiting);
  void RenewHeavyShare();
  void TakeWaitingEventsIn(SlotId first, size_t end);
  void TakeWaitingEvents(SlotId slot);
  void TellClock(SlotId slot, std::optional<NodeId> source);
  void TellClockAfterLine(SlotId slot, std::optional<NodeId> source);
  void CountAfterMerge(SlotId slot, WaitingEvents* waiting);
  bool Vacate(SlotId slot);
  void AfterSlice(SlotId slot, const Status& status);

  void TakeEvent(NodeId from, const EventMessage& message);
  void Apply(NodeId from, const EventMessage& message);
  bool TakeRoomFor(NodeId from, const causality::EventPtr& event);
  void OnNoRoom(NodeId from, SlotId slot);
  void AddAck(const Ack& ack);
  void OnGap(NodeId from, const EventMessage& message);
  void AskHomes(SlotId slot);
  void TellHomesOfHints();
  bool MustAnswerWait(SlotId slot) const;
  void TakeForRepair(SlotId slot, MergeRequester::Fetched fetched);
  /// False while the slices of a repair are written, or those of a merge from before the start.
  bool HasMergeOrRepair(SlotId slot) const {
    return requester_.Has(slot) || repair_.Has(slot) || merges_.contains(slot);
  }
  void Repair(SlotId slot);
  void OnRepaired(SlotId slot);
  void RepairAll();
  void Reask();

  ShardContext& context_;
  CatchUpListener& listener_;
  MissingEventsSender sender_;
  MergeRequester requester_;
  MergeSource source_;
  AntiEntropy anti_entropy_;
  SlotRepair repair_;
  RowLoader loader_{&context_};
  std::optional<SlotId> first_put_off_;  ///< the slot whose heavy event is next
  TurnShare share_{&context_.options};
  HeavyShare heavy_share_{&context_};
  std::vector<Ack> acks_;
  std::bitset<kSlotCount> acked_;  ///< at least the slots in acks_
  std::map<std::pair<NodeId, SlotId>, uint64_t> asked_us_;
  SlotSet large_values_;
  SlotSet hinted_;  ///< have got an event from a fallback since the last tick
  std::map<SlotId, WaitingEvents> waiting_;
  size_t waiting_bytes_ = 0;  ///< of all slots
  size_t waiting_events_ = 0;
  /// Each handles the latest answer of a merge's source, which has found the slot occupied.
  std::map<SlotId, std::function<void()>> waiting_answers_;
  std::map<SlotId, Merge> merges_;
  bool has_slice_failed_ = false;  ///< since the last tick
};

}  // namespace orrery::replication
