#include "replication/slots/pending_parts.h"

#include "orrery/base/marks.h"

namespace orrery::replication {

PendingParts::Entry::Entry(PendingParts* parts, const Part& part) : parts_(parts) {
  const std::lock_guard lock(parts_->mutex_);
  at_ = parts_->parts_.insert(part);
}

PendingParts::Entry::~Entry() {
  if (parts_ == nullptr) return;
  const std::lock_guard lock(parts_->mutex_);
  parts_->parts_.erase(at_);
}

bool PendingParts::HoldsNext(SlotId slot, const OldIncarnations& incarnations) const {
  if (ORRERY_MUTATION("incarnations-pruned-despite-records")) return false;
  const std::lock_guard lock(mutex_);
  for (auto part = parts_.lower_bound({slot, {}}); part != parts_.end() && part->first == slot; ++part) {
    const causality::Dot& dot = part->second;
    if (incarnations.Has(dot.actor) && dot.counter == incarnations.counters.Get(dot.actor) + 1) return true;
  }
  return false;
}

}  // namespace orrery::replication
