#include "replication/context/shard_context.h"

#include <algorithm>

#include "orrery/base/marks.h"

namespace orrery::replication {
namespace {

// How long commands wait for the new owner of a placement. After that, another home runs them.
constexpr uint64_t kPendingPatienceUs = 1'000'000;

size_t Capped(uint8_t requested, uint8_t configured, size_t placements) {
  return std::clamp<size_t>(requested != 0 ? requested : configured, 1, std::max<size_t>(placements, 1));
}

}  // namespace

std::vector<NodeId> ShardContext::Fallbacks(SlotId slot) const {
  std::vector<NodeId> fallbacks = view->ring->Fallbacks(slot);
  // Without records, the owners are the homes of the founders' ring.
  const bool is_as_founded = view->founders == nullptr || view->founders == view->ring;
  if (is_as_founded && !placements.HasRecords(slot)) return fallbacks;
  const auto wanted = view->ring->Homes(slot);
  fallbacks.insert(fallbacks.begin(), wanted.begin(), wanted.end());
  std::erase_if(fallbacks, [&](NodeId node) { return IsHome(slot, node); });
  return fallbacks;
}

bool ShardContext::IsPatientWith(SlotId slot) const {
  const auto since = pending_since_us.find(slot);
  return since != pending_since_us.end() && clock->MonotonicUs() < since->second + kPendingPatienceUs;
}

size_t ShardContext::R(SlotId slot, uint8_t requested) const {
  return Capped(requested, view->read_quorum, placements.ReadPlacements(slot));
}

size_t ShardContext::W(SlotId slot, uint8_t requested) const {
  return Capped(requested, view->write_quorum, placements.PlacementCount(slot));
}

// The margin covers the time until the next try has begun.
void ShardContext::NoteLackOfRoom(SlotId slot) {
  constexpr uint64_t kMarginUs = 3'000'000;
  if (room.lacking_slots() == 0 && log)
    log("slot " + std::to_string(slot) + " cannot catch up until the disk has more room");
  room.NoteLack(slot, clock->MonotonicUs() + kMarginUs);
}

Response ShardContext::GiveBack(const Request& request) {
  if (view->Supports(kOrderedRetriesLevel) && !ORRERY_MUTATION("given-back-requests-overtaken"))
    given_back.Note(request.entry, request.slot, request.entry_request_id, PatientNowUs());
  return {Outcome::kNotHere, ""};
}

void ShardContext::TellPlacements(NodeId peer, SlotId slot) const {
  if (placements.HasRecords(slot)) outbox->SendDurable(peer, OwnershipMessage{placements.RecordsOf(slot)});
}

void ShardContext::PostToOtherLoops(NodeId from, const Message& message) const {
  for (size_t loop = 0; loop < options.loop_count; ++loop) {
    if (loop != options.loop_index) messenger->PostMessage(loop, from, message);
  }
}

}  // namespace orrery::replication
