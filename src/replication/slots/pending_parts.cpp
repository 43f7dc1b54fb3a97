#include "replication/slots/pending_parts.h"

#include <algorithm>

#include "orrery/base/marks.h"

namespace orrery::replication {

PendingParts::Entry::Entry(PendingParts* parts, const Part& part)
    : group_(&parts->groups_[part.first % kGroups]), part_(part) {
  const std::lock_guard lock(group_->mutex);
  group_->parts.push_back(part);
}

PendingParts::Entry::~Entry() {
  if (group_ == nullptr) return;
  const std::lock_guard lock(group_->mutex);
  std::vector<Part>& parts = group_->parts;
  // From the back, because parts that stay for long gather at the front.
  *std::find(parts.rbegin(), parts.rend(), part_) = parts.back();
  parts.pop_back();
}

bool PendingParts::HoldsNext(SlotId slot, const OldIncarnations& incarnations) const {
  if (ORRERY_MUTATION("incarnations-pruned-despite-records")) return false;
  const Group& group = groups_[slot % kGroups];
  const std::lock_guard lock(group.mutex);
  return std::ranges::any_of(group.parts, [&](const Part& part) {
    const auto& [actor, counter] = part.second;
    return part.first == slot && incarnations.Has(actor) && counter == incarnations.counters.Get(actor) + 1;
  });
}

}  // namespace orrery::replication
