#include "server/follow/cut_over.h"

#include <algorithm>

namespace orrery::server::follow {

Status CheckCutOver(const std::vector<LinkStatus>& links, bool all_members_are_up) {
  if (std::ranges::none_of(links, &LinkStatus::has_changed_keys)) return Status::Ok();
  for (const LinkStatus& link : links) {
    if (link.state == LinkStatus::State::kHalted)
      return Status::Unavailable("A link has halted: " + link.error);
    if (link.state == LinkStatus::State::kSync || link.replication_id.empty())
      return Status::Unavailable("The full sync has not finished, so keys are missing or out of date");
  }
  if (!all_members_are_up) {
    return Status::Unavailable(
        "A member is down, and its last commands may count twice if it returns after the cut-over. Start it "
        "first, or remove it with CLUSTER FORGET");
  }
  if (std::ranges::all_of(links, &LinkStatus::is_verified)) return Status::Ok();
  return Status::Unavailable("The copy is not verified yet. Wait for follow_verified:1 in INFO replication");
}

}  // namespace orrery::server::follow
