#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "replication/context/shard_context.h"
#include "replication/coordinator/coordinated_slot.h"
#include "replication/hints/hint_service.h"
#include "replication/slots/slot_set.h"

namespace orrery::replication {

/// Chooses the participants of a slot and sends them its events. Homes get the event itself. Fallbacks get it
/// as a hint for the home that they replace (Dynamo, section 4.6).
///
/// Owned by the Coordinator; used on its loop.
class Replicator {
 public:
  Replicator(ShardContext* context, HintService* hints)
      : context_(*context),
        hints_(*hints),
        presumes_from_us_(context->clock->MonotonicUs() + context->options.start_grace_us / 2) {}

  /// Sends an event that was just applied here.
  void Send(const CoordinatedSlot& slot, const causality::EventPtr& event);
  /// Chooses the participants again, and returns the old ones if they changed. A new fallback gets the events
  /// that are still in flight.
  std::optional<Participants> UpdateParticipants(CoordinatedSlot* slot);

  /// Whether W nodes are in reach only if the fallbacks are counted.
  bool ReliesOnFallbacks(const CoordinatedSlot& slot) const;
  /// Sends the fallbacks the unsettled events of other actors, including our earlier incarnations. Presumes
  /// that events missing from the backlog are on W nodes, because the slot could otherwise serve nothing
  /// until a home returns. REQUIRES: ReliesOnFallbacks.
  void HintRemoteEvents(CoordinatedSlot* slot);

  static void OnHintAccepted(CoordinatedSlot* slot, NodeId fallback, const HintAckMessage& ack);

  // Call UpdateParticipants after each of the next four.

  /// Skips the fallback for a while.
  void OnHintRefused(CoordinatedSlot* slot, NodeId fallback);
  /// Gives skipped fallbacks another chance if their pause is over and no other node has replaced them.
  /// Returns whether it did.
  bool RetryFallbacks(CoordinatedSlot* slot, uint64_t now_us);
  void ForgetRefusals(CoordinatedSlot* slot);
  /// The peer's copies no longer count, so its replacement will get those events, too.
  static void OnPeerDown(CoordinatedSlot* slot, NodeId peer);

  std::vector<SlotId> SlotsWithRefusals() const { return with_refusals_.slots(); }

 private:
  uint64_t HintsBegin(const CoordinatedSlot& slot, NodeId home, const causality::Actor& actor) const;
  uint64_t CommittedOf(const CoordinatedSlot& slot, const causality::Actor& actor) const;
  bool IsHintedLater(const CoordinatedSlot& slot, const causality::Actor& actor) const;
  void SendUnsettled(const CoordinatedSlot& slot, const Participant& fallback);
  void SendHints(const CoordinatedSlot& slot, const Participant& fallback, uint64_t already_sent,
                 const causality::Dot& upto);

  ShardContext& context_;
  HintService& hints_;
  const uint64_t presumes_from_us_;  ///< after a start, the other homes get this long to connect
  SlotSet with_refusals_;
};

}  // namespace orrery::replication
