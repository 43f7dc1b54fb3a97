#include "replication/coordinator/preference_list.h"

#include <algorithm>

#include "orrery/base/marks.h"
#include "orrery/replication/zone_count.h"
#include "replication/coordinator/slot_quorum.h"

namespace orrery::replication {
namespace {

template <typename RankOfNode>
NodeId ServingHome(const ShardContext& context, SlotId slot, const RankOfNode& rank_of) {
  const auto serves = [&](NodeId home) {
    return context.InReach(home) && (context.InService(slot, home) || context.IsPatientWith(slot));
  };
  return FirstOfLowestRank(context.Homes(slot), serves, rank_of);
}

ZoneCount ZonesOf(const ShardContext& context, const Participants& participants) {
  ZoneCount zones(*context.view);
  zones.Add(context.self.node);
  for (const Participant& other : participants.others) zones.Add(other.node);
  return zones;
}

// Moves one node of each zone that the participants lack to the front.
void PreferMissingZones(ZoneCount zones, std::vector<NodeId>* fallbacks) {
  std::vector<NodeId> first, rest;
  for (const NodeId node : *fallbacks) (zones.Add(node) ? first : rest).push_back(node);
  first.append_range(rest);
  *fallbacks = std::move(first);
}

}  // namespace

const Participant* Participants::FindOther(NodeId node) const {
  const auto at =
      std::find_if(others.begin(), others.end(), [&](const Participant& t) { return t.node == node; });
  return at == others.end() ? nullptr : &*at;
}

bool Participants::HasLostNoneOf(const Participants& before) const {
  const auto is_kept = [this](const Participant& earlier) {
    const Participant* const now = FindOther(earlier.node);
    return now != nullptr && now->home == earlier.home && (earlier.pending || !now->pending);
  };
  return we_are_home == before.we_are_home && we_replace == before.we_replace &&
         std::ranges::all_of(before.others, is_kept);
}

Participants ChooseParticipants(const ShardContext& context, SlotId slot, const std::set<NodeId>& refused) {
  Participants participants;
  std::vector<NodeId> absent;
  for (NodeId home : context.Homes(slot)) {
    if (home == context.self.node) {
      participants.we_are_home = true;
    } else if (context.InReach(home)) {
      const bool in_service = context.InService(slot, home);
      participants.others.push_back({home, home, !in_service});
      participants.homes_in_reach += in_service ? 1 : 0;
    } else {
      absent.push_back(home);
    }
  }
  if (absent.empty()) return participants;
  auto next_absent = absent.begin();
  if (!participants.we_are_home) participants.we_replace = *next_absent++;
  std::vector<NodeId> fallbacks = context.Fallbacks(slot);
  std::erase_if(fallbacks, [&](NodeId node) {
    return node == context.self.node || !context.InReach(node) || refused.contains(node);
  });
  if (!SpansWriteZones(context, participants) && !ORRERY_MUTATION("fallbacks-chosen-without-regard-to-zones"))
    PreferMissingZones(ZonesOf(context, participants), &fallbacks);
  for (const NodeId node : fallbacks) {
    if (next_absent == absent.end()) break;
    participants.others.push_back({node, *next_absent++});
  }
  return participants;
}

bool SpansWriteZones(const ShardContext& context, const Participants& participants) {
  if (SlotQuorum::SpansWriteZones(*context.view, {})) return true;  // the usual case: one zone is enough
  absl::InlinedVector<NodeId, 4> others;
  for (const Participant& other : participants.others) others.push_back(other.node);
  return SlotQuorum::SpansWriteZones(*context.view, others);
}

NodeId CoordinatorInReach(const ShardContext& context, SlotId slot, const Roles& roles) {
  if (const NodeId home = ServingHome(context, slot, [&](NodeId node) { return roles.RankOf(node); }))
    return home;
  const auto homes = context.Homes(slot);
  // A home that is not in service yet is still better than a fallback.
  for (NodeId home : homes) {
    if (context.InReach(home)) return home;
  }
  for (NodeId node : context.Fallbacks(slot)) {
    if (context.InReach(node)) return node;
  }
  return {};
}

// The coordinator is certain if it wins with the worse of its two ranks, and no other home beats that with
// the better of its own.
bool MayChangeCoordinator(const ShardContext& context, SlotId slot) {
  const Roles& roles = context.view->roles;
  if (roles.pause == Pause::kNone) return false;
  const auto winner_if_favoured = [&](NodeId favoured) {
    return ServingHome(context, slot, [&](NodeId node) {
      const auto [rank, next] = roles.StandingOf(node);
      return node == favoured ? std::min(rank, next) : std::max(rank, next);
    });
  };
  const NodeId winner = winner_if_favoured({});
  return std::ranges::any_of(context.Homes(slot),
                             [&](NodeId home) { return winner_if_favoured(home) != winner; });
}

}  // namespace orrery::replication
