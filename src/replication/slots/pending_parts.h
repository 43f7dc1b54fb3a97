#pragma once

#include <array>
#include <mutex>
#include <utility>
#include <vector>

#include "orrery/base/inlined_vector.h"
#include "orrery/base/slot.h"
#include "replication/slots/old_incarnations.h"

namespace orrery::replication {

/// The prepared events of transactions that this node may still bring to their slots. Like a hint, such a
/// part keeps its incarnation from being pruned.
///
/// All loops of a node share one object, because a part and its commit record belong to different slots.
class PendingParts {
  struct Group;

 public:
  using Part = std::pair<SlotId, causality::Dot>;

  /// Lists a part for as long as it lives.
  class Entry {
   public:
    Entry(PendingParts* parts, const Part& part);
    Entry(Entry&& other) noexcept
        : group_(std::exchange(other.group_, nullptr)), part_(std::move(other.part_)) {}
    ~Entry();

   private:
    Group* group_;
    Part part_;
  };
  using Entries = absl::InlinedVector<Entry, 1>;

  /// Whether a part is the next event of one of these incarnations in the slot.
  bool HoldsNext(SlotId slot, const OldIncarnations& incarnations) const;

 private:
  /// The parts of some slots, in no order. Loops rarely need the same group at the same time.
  struct Group {
    mutable std::mutex mutex;
    std::vector<Part> parts;
  };
  static constexpr size_t kGroups = 128;

  std::array<Group, kGroups> groups_;
};

}  // namespace orrery::replication
