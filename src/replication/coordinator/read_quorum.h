#pragma once

#include <cstdint>
#include <vector>

#include "replication/catch_up/catch_up.h"
#include "replication/context/shard_context.h"
#include "replication/coordinator/coordinated_slot.h"
#include "replication/coordinator/turn_probes.h"
#include "replication/protocol/messages.h"

namespace orrery::replication {

/// Decides when the coordinator's rows are current enough for a command to run
/// (docs/internals/replication.md, quorum reads). A probe asks another node whether it has events that we
/// lack. A read waits for R - 1 answers, and for the events that they mention. After the participants change,
/// every command waits until the slot is ready: compared with at least one other home, if any is in reach.
///
/// Owned by the Coordinator; used on its loop.
class ReadQuorum {
 public:
  /// What the answer to a probe has revealed.
  enum class News : uint8_t {
    kNone,
    kCurrent,  ///< only that we lack nothing: commands may run
    kCopies,   ///< also what the node has: replies may leave, too
  };

  ReadQuorum(ShardContext* context, CatchUp* catch_up, const TurnTime* turn)
      : context_(*context), catch_up_(*catch_up), turn_(*turn) {}

  /// Decides which answers a new request must wait for.
  void Plan(CoordinatedSlot* slot, PendingRequest* pending);
  /// Whether the request has its answers. If the slot is not ready, schedules the probe that makes it so.
  bool Check(CoordinatedSlot* slot, const PendingRequest& pending) const;

  /// Sends the slot's scheduled probe, if there is one, or adds it to the turn probes.
  void SendProbes(CoordinatedSlot* slot);
  /// Call this at the end of each turn.
  void SendTurnProbes();
  /// Whether the slot's last probe should have been answered by now.
  bool IsOverdue(const CoordinatedSlot& slot, uint64_t now_us) const {
    return now_us > slot.read.probed_us + context_.options.probe_patience_us;
  }

  /// Schedules a probe in which all participants report what they have, and get what they lack.
  static void ScheduleFullProbe(CoordinatedSlot* slot);
  /// Like ScheduleFullProbe, and queued reads now wait for the new probe.
  static void ProbeAgain(CoordinatedSlot* slot);
  /// The slot must be compared with other homes again before any command runs.
  static void ResetReadiness(CoordinatedSlot* slot);
  /// The slot's clock was reset or its homes changed, so the peers' change counts no longer prove anything.
  static void ForgetChangeCounts(CoordinatedSlot* slot);

  News OnProbeReply(CoordinatedSlot* slot, NodeId from, const ProbeReplyMessage& reply);
  /// Records the change count of an answer. Call OnProbeReply next.
  void OnChangeCount(CoordinatedSlot* slot, NodeId from, const CountedReplyMessage& reply);
  /// Returns the slots that shared the turn probe. Call OnTurnAnswer for each.
  std::vector<TurnProbes::Asked> OnTurnProbeReply(NodeId from, const TurnProbeReplyMessage& reply);
  /// Returns whether the count proves that the slot is current. If the count has changed, probes the slot.
  bool OnTurnAnswer(CoordinatedSlot* slot, NodeId from, uint64_t probe_id, uint64_t count);
  void OnPeerDown(NodeId peer) { turn_probes_.Forget(peer); }

 private:
  bool HasEntryAnswered(const CoordinatedSlot& slot, const PendingRequest& pending);
  bool CheckReady(CoordinatedSlot* slot) const;
  bool JoinTurnProbe(const CoordinatedSlot& slot, const Participant& target, uint64_t probe_id);
  void SendProbe(SlotId id, const Participant& target, uint64_t probe_id);

  ShardContext& context_;
  CatchUp& catch_up_;
  const TurnTime& turn_;
  TurnProbes turn_probes_;
};

}  // namespace orrery::replication
