#pragma once

#include <optional>
#include <set>
#include <vector>

#include "orrery/base/inlined_vector.h"
#include "replication/context/shard_context.h"

namespace orrery::replication {

/// A node that gets a slot's events: a home in reach, or a fallback that replaces an absent home.
struct Participant {
  NodeId node;
  NodeId home;           ///< the home that it replaces, or the node itself
  bool pending = false;  ///< a home that is not in service yet: it stores events but answers no probes
  bool is_fallback() const { return node != home; }
  bool operator==(const Participant&) const = default;
};

/// The sloppy quorum of a slot (Dynamo, section 4.6): the homes in reach, then the fallbacks. The i-th
/// fallback in reach replaces the i-th absent home.
struct Participants {
  absl::InlinedVector<Participant, 2> others;
  /// If we are not a home: the absent home for which we keep our own events as hints.
  std::optional<NodeId> we_replace;
  uint32_t homes_in_reach = 0;  ///< other homes that are in service
  bool we_are_home = false;

  /// Returns nullptr if the node is not among `others`.
  const Participant* FindOther(NodeId node) const;
  bool IsHomeInService(NodeId other) const {
    const Participant* const found = FindOther(other);
    return found != nullptr && !found->pending && !found->is_fallback();
  }
  /// Whether the node that forwarded the request is a home in service, both in its view and in ours.
  bool IsEntryAHome(const Request& request) const {
    return request.entry_count != 0 && IsHomeInService(request.entry);
  }
  /// Whether we and all earlier participants have kept our parts, and no home has gone out of service.
  bool HasLostNoneOf(const Participants& before) const;
  size_t count() const { return others.size() + (we_are_home || we_replace ? 1 : 0); }
  bool operator==(const Participants&) const = default;
};

/// refused: fallbacks to skip, because they refused our hints.
Participants ChooseParticipants(const ShardContext& context, SlotId slot, const std::set<NodeId>& refused);
/// Whether this node and the participants are in as many zones as a write needs.
bool SpansWriteZones(const ShardContext& context, const Participants& participants);

/// The slot's coordinator in our view: the first home in reach with the lowest rank, or else the first
/// fallback in reach. Skips a home whose placement takes too long to enter service.
NodeId CoordinatorInReach(const ShardContext& context, SlotId slot, const Roles& roles);
inline NodeId CoordinatorInReach(const ShardContext& context, SlotId slot) {
  return CoordinatorInReach(context, slot, context.view->roles);
}
/// Whether the changes of rank that are under way can give the slot another coordinator.
bool MayChangeCoordinator(const ShardContext& context, SlotId slot);

}  // namespace orrery::replication
