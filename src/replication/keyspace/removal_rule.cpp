#include "replication/keyspace/removal_rule.h"

#include <algorithm>

#include "orrery/base/marks.h"
#include "replication/coordinator/preference_list.h"

namespace orrery::replication {

bool MayRemoveByExpiry(const ShardContext& context, SlotId slot) {
  // While a placement changes hands, this node cannot tell what every home has.
  if (context.placements.HasPending(slot)) return false;
  const ClusterView& view = *context.view;
  const auto in_reach = [&](NodeId node) { return context.InReach(node); };
  if (std::ranges::all_of(context.Homes(slot), in_reach)) return true;
  const auto present =
      static_cast<size_t>(std::ranges::count_if(view.members, in_reach, &membership::Member::id));
  // W absent members may be acknowledging writes among themselves.
  if (view.members.size() - present >= context.W(slot) && !ORRERY_MUTATION("purged-despite-another-quorum"))
    return false;
  // A home that others still reach may remove the same rows, and report them a second time.
  return std::ranges::all_of(context.Homes(slot), [&](NodeId home) {
    return in_reach(home) || view.OthersFindDown(home) + 1 >= present;
  });
}

void ReadFromAll(const ShardContext& context, Request* request) {
  request->traits.reads = true;
  request->read_quorum = static_cast<uint8_t>(ChooseParticipants(context, request->slot, {}).count());
}

}  // namespace orrery::replication
