#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "replication/context/shard_context.h"
#include "replication/coordinator/completions.h"
#include "replication/coordinator/coordinated_slot.h"
#include "replication/coordinator/deferred_acks.h"
#include "replication/protocol/messages.h"
#include "replication/slots/slot_set.h"

namespace orrery::replication {

/// Holds each reply until W nodes have everything that its command wrote or may have read, and advances the
/// slot's commit point (docs/internals/replication.md). Our own copy counts only after the turn is committed.
///
/// Owned by the Coordinator; used on its loop.
class CommitTracker {
 public:
  CommitTracker(ShardContext* context, Completions* completions)
      : context_(*context), completions_(*completions) {}

  /// Starts to track a slot. None of its events is known to be on W nodes yet.
  void Open(CoordinatedSlot* slot) const;
  /// Starts over, because the slot was emptied.
  void Reset(CoordinatedSlot* slot) const;
  /// Starts over if the slot's W has grown.
  void OnPlacementsChanged(CoordinatedSlot* slot) const;
  /// Tracks the next event of an actor, which was just applied. Returns its sequence number.
  uint64_t Track(CoordinatedSlot* slot, const causality::Dot& dot) const;
  /// Tracks the events that other nodes or a merge have added to the slot.
  void TrackRemoteEvents(CoordinatedSlot* slot) const;
  /// Makes later replies wait for the copies of the events that were only presumed to be settled.
  void TrackPresumedEvents(CoordinatedSlot* slot) const;
  /// The counter up to which our own events are known to be on W nodes.
  uint64_t CommitPoint(const CoordinatedSlot& slot) const;

  /// Takes the reply of a command whose event, if any, is tracked. entry_is_home: another home forwarded it.
  void AddReply(CoordinatedSlot* slot, PendingPtr reply, bool entry_is_home);
  /// Takes a reply that waits only for this turn's commit.
  void AddEarlyReply(PendingPtr reply) { early_replies_.push_back(std::move(reply)); }
  bool HasReplies(const CoordinatedSlot& slot) const;
  /// Finishes the replies that have enough copies. REQUIRES: the slot has no uncommitted changes.
  void Release(CoordinatedSlot* slot);
  /// Marks the slot as due for Release after this turn's commit.
  void MarkDue(SlotId id) { due_.Insert(id); }
  /// Returns the due slots and clears the marks. The result is valid until the next call.
  const std::vector<SlotId>& TakeDue();
  /// Finishes the replies that waited only for this turn's commit. For a bound reply, its entry node does the
  /// rest.
  void ReleaseEarlyReplies();

  /// These end replies with an error: kUnknown for a write, kClusterDown for a read.
  void FailReplies(CoordinatedSlot* slot, const std::string& why);
  void FailExpiredReplies(CoordinatedSlot* slot, uint64_t now_us);
  void FailEarlyReplies(const std::string& why);
  /// Like FailReplies, but a failed disk does not count as ShardStats::cluster_down.
  void OnDiskError(CoordinatedSlot* slot, const std::string& why);

  /// Saves an acknowledgement that no reply waits for. False: the caller must count it now.
  bool DeferAck(NodeId from, const AckMessage& ack) {
    return ack.upto.actor == context_.self && deferred_acks_.Add(ack.slot, from, ack.upto.counter);
  }
  void CountDeferredAcks(CoordinatedSlot* slot);
  /// The slots whose deferred acknowledgements have waited long enough.
  std::vector<SlotId> SweepDeferredAcks(uint64_t now_us) { return deferred_acks_.Old(now_us); }
  const DeferredAcks& deferred_acks() const { return deferred_acks_; }

 private:
  bool NeedsNoCopies(const CoordinatedSlot& slot) const;
  uint64_t AssignSequence(CoordinatedSlot* slot, const causality::Dot& dot, uint64_t events = 1) const;
  uint64_t Settle(CoordinatedSlot* slot) const;
  bool WaivesMissingCopies(const CoordinatedSlot& slot, const Request& request) const;
  bool MayReplyEarly(const CoordinatedSlot& slot, const PendingRequest& reply) const;
  bool HasEnoughCopies(const CoordinatedSlot& slot, const PendingRequest& reply, uint64_t settled) const;
  void Finish(PendingPtr reply);
  void Fail(PendingPtr reply, const std::string& why);
  void FailAll(PendingQueue replies, const std::string& why);

  ShardContext& context_;
  Completions& completions_;
  DeferredAcks deferred_acks_;
  SlotSet due_;
  std::vector<SlotId> taken_;  ///< the result of TakeDue
  PendingQueue early_replies_;
};

}  // namespace orrery::replication
