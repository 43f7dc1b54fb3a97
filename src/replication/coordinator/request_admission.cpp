#include "replication/coordinator/request_admission.h"

#include "orrery/base/marks.h"

namespace orrery::replication {

std::optional<Refusal> FindRefusal(const ShardContext& context, const HintService& hints,
                                   const CoordinatedSlot& slot, const Request& request) {
  constexpr Refusal kNoHome{Outcome::kClusterDown, kNoHomeInReach};
  constexpr Refusal kTooFewCopies{Outcome::kNoReplicas, ""};
  const Participants& participants = slot.participants;
  const causality::SlotClock& clock = context.slots->At(slot.id).clock();
  if (!participants.we_are_home) {
    if (participants.homes_in_reach > 0 || !request.traits.blind) return kNoHome;
    if (clock.Get(slot.run.ActorOf(context.self)) < slot.run.last_counter) {
      // We dropped our earlier events together with the placement, so the next one would follow a gap.
      ORRERY_MARK("coordinator that gave its placement away does not stand in");
      return kNoHome;
    }
  }
  if (clock.IsPruned(context.self)) {
    // Our disk and clock were set back to an incarnation that has been pruned, so peers would ignore our
    // events as duplicates. Their greetings name the later incarnation, and this node then restarts.
    ORRERY_MARK("coordinator whose incarnation is pruned makes nothing");
    return Refusal{Outcome::kClusterDown, "this node has to start anew"};
  }
  if (slot.run.retired_actors >= kActorsPerIncarnation)
    return Refusal{Outcome::kClusterDown, "this node must be restarted"};
  if (request.traits.writes && participants.we_replace && hints.full()) {
    ORRERY_MARK("coordinator that is no home has no room for hints");
    return kTooFewCopies;
  }
  if (request.traits.writes && participants.count() < context.W(slot.id, request.write_quorum))
    return kTooFewCopies;
  // Whatever its own W is, a write stays in memory until it has the slot's W copies.
  if (request.traits.writes && context.slots->is_backlog_overfull() &&
      participants.count() < context.W(slot.id))
    return kTooFewCopies;
  if (request.traits.writes && !SpansWriteZones(context, participants)) return kTooFewCopies;
  if (request.traits.reads && participants.count() < context.R(slot.id, request.read_quorum))
    return Refusal{Outcome::kClusterDown, kTooFewNodesToRead};
  return std::nullopt;
}

// A node whose disk has failed counts as down, but still forwards reads.
bool ShowsViewIsOld(const ShardContext& context, const Request& request) {
  return request.sent_ms != 0 && !context.InReach(request.entry) &&
         !context.view->HasDiskFailed(request.entry) && !ORRERY_MUTATION("requests-refused-with-an-old-view");
}

}  // namespace orrery::replication
