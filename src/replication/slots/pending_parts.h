#pragma once

#include <mutex>
#include <set>
#include <utility>

#include "orrery/base/inlined_vector.h"
#include "orrery/base/slot.h"
#include "replication/slots/old_incarnations.h"

namespace orrery::replication {

/// The prepared events of transactions that this node may still bring to their slots. Like a hint, such a
/// part keeps its incarnation from being pruned.
///
/// All loops of a node share one object, because a part and its commit record belong to different slots.
class PendingParts {
 public:
  using Part = std::pair<SlotId, causality::Dot>;

  /// Lists a part for as long as it lives.
  class Entry {
   public:
    Entry(PendingParts* parts, const Part& part);
    Entry(Entry&& other) noexcept : parts_(std::exchange(other.parts_, nullptr)), at_(other.at_) {}
    ~Entry();

   private:
    PendingParts* parts_;
    std::multiset<Part>::iterator at_;
  };
  using Entries = absl::InlinedVector<Entry, 1>;

  /// Whether a part is the next event of one of these incarnations in the slot.
  bool HoldsNext(SlotId slot, const OldIncarnations& incarnations) const;

 private:
  mutable std::mutex mutex_;
  std::multiset<Part> parts_;
};

}  // namespace orrery::replication
